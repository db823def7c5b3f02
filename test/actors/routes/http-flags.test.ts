import t from 'tap'
import { authenticationFlags, httpFlags } from '../../../src/actors/routes/http-flags.ts'
import { processTrustFlags } from '../../../src/actors/trust/trust-flags.ts'
import { parseFlags } from '../../../src/base/flags.ts'

const FLAGS = { ...processTrustFlags, ...httpFlags, ...authenticationFlags }
const parsed = (...argv: string[]) => parseFlags(FLAGS, { argv, env: {}, readFile: () => '' })

t.test(
  'a short secret is rejected without being shown, and so is a URL given as a host',
  async t => {
    for (const name of ['cluster_secret', 'old_cluster_secret']) {
      const result = parsed(`--${name}=sesame`)
      t.match(result, { ok: false, errors: [new RegExp(name)] })
      t.notMatch(JSON.stringify(result), /sesame/)
    }
    t.notOk(parsed('--allowed_hosts=http://proxy/').ok)
    t.match(parsed('--allowed_hosts=proxy', '--authenticate_http'), {
      values: {
        allowed_hosts: ['proxy'],
        authenticate_http_readwrite: true,
        http_authenticators: 'basic',
      },
    })
  },
)
