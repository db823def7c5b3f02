// Validation of quotas and weights, independently of the cluster state.

import t from 'tap'
import {
  validateQuotaConfig,
  validateQuotaRequest,
  validateWeight,
} from '../../../src/master/validation/quota.ts'
import type { QuotaRequest } from '../../../src/messages/quota.ts'
import { parseResources } from '../../../src/resources/parse.ts'

const amounts = (all: Readonly<Record<string, number>>) =>
  Object.fromEntries(Object.entries(all).map(([name, value]) => [name, { value }]))

t.test('guarantees and limits are validated', async t => {
  const why = (
    guarantees?: Readonly<Record<string, number>>,
    limits?: Readonly<Record<string, number>>,
    more: object = {},
  ) =>
    validateQuotaConfig({
      role: 'eng',
      ...(guarantees && { guarantees: amounts(guarantees) }),
      ...(limits && { limits: amounts(limits) }),
      ...more,
    })
  const exabyte = 1024 ** 4
  for (const fine of [
    why(),
    why({ cpus: 4, mem: 0 }, { cpus: 4 }),
    why({ cpus: 1e12, mem: exabyte }, { disk: exabyte }),
    why({ cpus: 1 }, {}, { lend: false }),
  ]) {
    t.equal(fine, undefined)
  }
  t.equal(why({}, {}, { role: 'a/b' }), "Updating quota on nested role 'a/b' is not supported yet")
  t.match(why({}, {}, { role: '-a' }), /^Invalid QuotaConfig: Invalid 'QuotaConfig.role': Role/)
  const invalid = "Invalid QuotaConfig: Invalid 'QuotaConfig."
  t.equal(
    why({ cpus: 1e12 + 1 }),
    `${invalid}guarantees': {'cpus': 1000000000001} is invalid: values greater than 1 trillion (1000000000000) are not supported`,
  )
  t.match(
    why({}, { disk: exabyte + 1 }),
    /'QuotaConfig.limits'.* greater than 1 exabyte \(1099511627776\)/,
  )
  t.match(why({}, { mem: exabyte + 1 }), /greater than 1 exabyte/)
  t.match(
    why({}, { cpus: Number.POSITIVE_INFINITY }),
    /not supported; leave out 'cpus' for no limit$/,
  )
  t.match(why({ cpus: 1, mem: -1 }), /Invalid guarantee configuration {'mem': -1}: Negative/)
  t.match(why({}, { cpus: 1, mem: -1 }), /Invalid limit configuration {'mem': -1}: Negative/)
  t.equal(
    why({ cpus: 1, mem: 3 }, { cpus: 1, mem: 2 }),
    "Invalid QuotaConfig: 'QuotaConfig.guarantees' { cpus: 1, mem: 3 } is not contained within the 'QuotaConfig.limits' { cpus: 1, mem: 2 }",
  )
  for (const ports of [why({ ports: 1 }), why({}, { ports: 1 })])
    t.match(ports, /Ports have no quota/)
  t.match(why({}, { cpus: 1 }, { lend: false }), /none are set$/)
  t.equal(why({}, { cpus: 1 }, { lend: true }), undefined)
})

t.test('legacy quota requests are validated', async t => {
  const [cpus, mem] = parseResources('cpus:1;mem:2').list()
  const why = (guarantee?: object[], role: string | undefined = 'eng') =>
    validateQuotaRequest({ ...(role && { role }), guarantee } as QuotaRequest)
  t.equal(why([cpus!, mem!]), undefined)
  t.equal(why([{ ...cpus, role: '*' }]), undefined)
  t.match(why([{ ...cpus, scalar: { value: -1 } }]), /^QuotaInfo with invalid resource: /)
  t.equal(why([cpus!], ''), 'QuotaInfo must specify a role')
  t.match(why([cpus!], '-x'), /^QuotaInfo with invalid role: /)
  t.equal(why([]), "QuotaInfo with empty 'guarantee'")
  t.equal(why(undefined), "QuotaInfo with empty 'guarantee'")
  const reserved = 'QuotaInfo must not contain any ReservationInfo'
  t.equal(why([cpus!, { ...mem, reservations: [{ type: 'DYNAMIC', role: 'a' }] }]), reserved)
  t.equal(why([{ ...cpus, role: 'a' }]), reserved)
  t.equal(why([{ ...cpus, revocable: {} }]), 'QuotaInfo must not contain RevocableInfo')
  const [ports] = parseResources('ports:[1-2]').list()
  t.equal(why([ports!]), 'QuotaInfo must not include non-scalar resources')
  t.equal(why([cpus!, mem!, cpus!]), "QuotaInfo contains duplicate resource name 'cpus'")
})

t.test('weights are validated', async t => {
  t.equal(validateWeight({ role: ' eng/dev ', weight: 0.1 }), undefined)
  t.match(validateWeight({ role: ' /x ', weight: 1 }), /^: Invalid role '\/x': /)
  for (const weight of [0, -1, Number.NaN]) {
    t.equal(
      validateWeight({ role: 'x', weight }),
      ` for role 'x': Invalid weight '${weight}': Weights must be positive`,
    )
  }
})
