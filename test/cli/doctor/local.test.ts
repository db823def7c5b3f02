// Findings about the local machine.

import fs from 'node:fs'
import os from 'node:os'
import t from 'tap'
import { isLocal, inodeFindings, systemdFindings } from '../../../src/cli/doctor/local.ts'
import { replaceBuiltin } from '../daemons.ts'

const lines = (found: readonly { where: string; what: string }[]) =>
  found.map(({ where, what }) => `${where}: ${what}`)

t.test('local addresses, free inodes and systemd settings are checked', async t => {
  replaceBuiltin(t, os, 'networkInterfaces', () => ({
    none: undefined,
    eth0: [{ address: '192.0.2.9' }, { address: '192.0.2.1' }],
  }))
  t.strictSame(['192.0.2.1:1', '192.0.2.2:1', 'nonsense'].map(isLocal), [true, false, false])
  let room = { files: 0, ffree: 0 }
  replaceBuiltin(t, fs, 'statfsSync', () => room)
  const disk = (files: number, ffree: number) => {
    room = { files, ffree }
    return lines(inodeFindings('a', { address: 'a', flags: { work_dir: '/w' } }))
  }
  t.strictSame(
    [disk(0, -1), disk(100, 5), disk(100, 4)],
    [[], [], ['a: the disk with /w has only 4 free inodes']],
  )
  const setting = `MESOS_WORK_DIR="${t.testdir()}/none"`
  const count = (text: string) =>
    systemdFindings('master', [], t.testdir({ 'mesos-master': text })).length
  t.strictSame([`#${setting}`, `${setting} x`, setting].map(count), [1, 1, 2])
})

t.test('a missing local daemon and its work_dir are reported', async t => {
  t.strictSame(['127.0.0.1:1', 'localhost:1', '[::1]:1', '192.0.2.1:1', 'x:1'].map(isLocal), [
    true,
    true,
    true,
    false,
    false,
  ])
  const dir = t.testdir()
  const disk = (work_dir?: string) =>
    inodeFindings('a', { address: '', ...(work_dir !== undefined && { flags: { work_dir } }) })
  t.strictSame(disk(), [])
  t.match(disk(`${dir}/none`), [
    { level: 'note', where: 'a', what: /^cannot inspect its --work_dir: ENOENT/ },
  ])
  const services = (running: readonly string[]) => systemdFindings('agent', running, dir)
  t.strictSame(services([]), [], 'it has no service')
  t.testdir({ 'mesos-agent': {} })
  t.match(services([]), [{ level: 'wrong' }, { level: 'note', what: /mesos-agent cannot be read/ }])
  const settings = (text: string) => t.testdir({ 'mesos-agent': text })
  settings('MESOS_MASTER=x\n')
  const missing = {
    level: 'wrong',
    where: 'this machine',
    what: `${dir}/mesos-agent exists, but no agent on this machine is in the cluster`,
    todo: "Check 'systemctl status mesos-agent' and 'journalctl -u mesos-agent'.",
  }
  t.strictSame(services(['192.0.2.1:1']), [missing])
  t.strictSame(services(['192.0.2.1:1', '127.0.0.1:1']), [])
  settings(`MESOS_WORK_DIR="${dir}"\n`)
  t.strictSame(services([]), [missing])
  settings(`A=b\nMESOS_WORK_DIR=${dir}/none\n`)
  t.strictSame(services([]), [
    missing,
    {
      level: 'wrong',
      where: 'this machine',
      what: `${dir}/none, the work_dir in ${dir}/mesos-agent, does not exist`,
      todo: `If its disk is not mounted, mount it: a new directory has none of the data. Otherwise create it: mkdir -p ${dir}/none`,
    },
  ])
})
