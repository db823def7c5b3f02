// The token by which the agents of one work directory identify their containers.

import { cpSync } from 'node:fs'
import t from 'tap'
import { runtimeToken } from '../../../../src/agent/containers/guard/runtime-token.ts'

t.test('a copy of a work directory with a runtime directory of its own has its own token', t => {
  const dir = t.testdir({ one: {} })
  const first = runtimeToken(`${dir}/one`, '/run/one')
  t.equal(runtimeToken(`${dir}/one`, '/run/one'), first)
  cpSync(`${dir}/one`, `${dir}/copy`, { recursive: true })
  const copy = runtimeToken(`${dir}/copy`, '/run/copy')
  t.not(copy, first)
  t.equal(runtimeToken(`${dir}/copy`, '/run/copy'), copy)
  t.equal(runtimeToken(`${dir}/one`, '/run/one'), first)
  t.end()
})

t.test('the token of a released agent stays', t => {
  const token = 'a'.repeat(24)
  const dir = t.testdir({ meta: { runtime_token: `${token}\n` } })
  t.equal(runtimeToken(dir, '/run/one'), token)
  t.end()
})
