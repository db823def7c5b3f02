import t from 'tap'
import { AgentConstraints } from '../../../src/master/allocator/agent-constraints.ts'
import { Pattern } from '../../../src/base/pattern/pattern.ts'

const limits = { maxMemory: 4096, maxSize: 100 }
const matches = (pattern: string, text: string) => new Pattern(pattern, limits).matches(text)
const problem = (make: () => unknown): string => {
  try {
    make()
    return 'none'
  } catch (error) {
    return (error as Error).message
  }
}

t.test('regular expressions use RE2 syntax and must match the entire text', async t => {
  const cases: [string, string[], string[]][] = [
    ['r[0-9]', ['r1'], ['r', 'r12', 'ar1']],
    ['a|bc|', ['a', 'bc', ''], ['b']],
    ['a{2,3}b*c+d?', ['aac', 'aaabbcd'], ['ac', 'aaaac', 'aabd']],
    ['a{2}b{1,}', ['aab', 'aabbb'], ['ab', 'aa']],
    ['(?i)node-(?P<n>\\d+)', ['NODE-12'], ['node-']],
    ['(?i:a)b', ['Ab'], ['AB']],
    ['(a(?i)b)c', ['aBc'], ['aBC', 'ABc']],
    ['(a*)*?', ['', 'aaaa'], ['b']],
    ['^(?:x|y)$', ['x', 'y'], ['xy']],
    ['\\Qa.b\\E+', ['a.b', 'a.bb'], ['axb']],
    ['[[:alpha:]_-]+', ['a_-b'], ['a1']],
    ['[^a-c\\d]', ['d', '😀'], ['a', '5']],
    ['[]a^]+', [']a^'], ['b']],
    ['[[:^digit:]b]', ['a'], ['1']],
    ['[[:a]', ['[', ':', 'a'], ['b']],
    ['[[:a:b]]', [':]', 'b]'], ['b']],
    ['[[:blank:]a-]]', ['-]', '\t]'], ['b]']],
    ['\\pL\\P{Greek}', ['éa'], ['éα', '1a']],
    ['\\w+\\b.\\B\\W', ['ab !'], ['abc']],
    ['.', ['x', '😀'], ['\n', 'xy']],
    ['(?s).(?m)$\n^a', ['\n\na'], ['xa']],
    ['\\x41\\x{42}\\103\\.\\t', ['ABC.\t'], ['ABC']],
    ['a{,2}', ['a{,2}'], ['aa']],
    ['(?i-i)a', ['a'], ['A']],
    ['(?s-s:.)', ['a'], ['\n']],
    ['(?m)a$\n^b', ['a\nb'], ['ab']],
    ['a\\zb|\\Ac', ['c'], ['ab']],
    ['a{0}b{0,1}', ['', 'b'], ['a', 'bb']],
  ]
  for (const [pattern, yes, no] of cases) {
    for (const text of yes) t.ok(matches(pattern, text), `${pattern} ${JSON.stringify(text)}`)
    for (const text of no) t.notOk(matches(pattern, text), `${pattern} ${JSON.stringify(text)}`)
  }
})

t.test('invalid expressions are reported with the error texts of RE2', async t => {
  const cases: [string, string][] = [
    ['(', 'missing ): ('],
    ['(?i', 'missing ): (?i'],
    ['a)', 'unexpected ): a)'],
    ['[a', 'missing ]: [a'],
    ['[z-a]', 'invalid character class range: z-a'],
    ['[[:no:]]', 'invalid character class range: [:no:]'],
    ['[[:no one:]]', 'invalid character class range: [:no one:]'],
    ['[[:alpha:x:]]', 'invalid character class range: [:alpha:x:]'],
    ['[[:hasOwnProperty:]]', 'invalid character class range: [:hasOwnProperty:]'],
    ['\\p{No such}', 'invalid character class range: \\p{No such}'],
    ['*', 'no argument for repetition operator: *'],
    ['a**', 'bad repetition operator: **'],
    ['a{1001}', 'invalid repetition size: {1001}'],
    ['(?=a)', 'invalid perl operator: (?='],
    ['(?P<a', 'invalid named capture group: (?P<a'],
    ['(a)\\1', 'invalid escape sequence: \\1'],
    ['\\xg0', 'invalid escape sequence: \\xg0'],
    ['\\', 'trailing \\'],
    ['(?P<a>b', 'missing ): (?P<a>b'],
    ['(?P<a-b>c)', 'invalid named capture group: (?P<a-b>c)'],
    ['(?i--s)', 'invalid perl operator: (?i--'],
    ['a{2,1}', 'invalid repetition size: {2,1}'],
    ['a{1,1001}', 'invalid repetition size: {1,1001}'],
    ['a{2}{3}', 'bad repetition operator: {2}{3}'],
    ['(a{1,30}){1,30}', 'pattern too large - compile failed'],
  ]
  for (const [pattern, why] of cases) {
    t.equal(
      problem(() => new Pattern(pattern, limits)),
      `Failed to construct regex from pattern '${pattern}': ${why}`,
    )
  }
  t.match(
    problem(() => new Pattern('a'.repeat(100), limits)),
    /is too complex: program size of 101 is larger than maximum of 100 allowed$/,
  )
  t.match(
    problem(() => new Pattern('('.repeat(5_000), limits)),
    /5000 characters: pattern too large/,
  )
})

t.test('a hostile expression cannot block the master', async t => {
  // A search that tries one way after the other would not end before the sun does.
  t.notOk(matches('(a*)*b', 'a'.repeat(1_000)))
  t.notOk(matches('(a?){30}a{30}', 'a'.repeat(29)))
  t.ok(matches('((((){1000}){1000}){1000}){1000}a', 'a'))
})

t.test('constraints choose agents by attributes, host name, region and zone', async t => {
  const agent = {
    hostname: 'n1.test',
    attributes: [
      { name: 'rack', type: 'TEXT' as const, text: { value: 'r1' } },
      { name: 'level', type: 'SCALAR' as const, scalar: { value: 10 } },
    ],
    domain: { fault_domain: { region: { name: 'eu' }, zone: { name: 'eu-1' } } },
  }
  const rack = { attribute_name: 'rack' }
  const level = { attribute_name: 'level' }
  const none = { attribute_name: 'none' }
  const takes = (...groups: (readonly [object, object])[][]): boolean => {
    const role_constraints = {
      a: {
        groups: groups.map(group => ({
          attribute_constraints: group.map(([selector, predicate]) => ({ selector, predicate })),
        })),
      },
    }
    return !new AgentConstraints({ role_constraints }, limits).excludes('a', agent)
  }
  const yes: [object, object][] = [
    [rack, { exists: {} }],
    [none, { not_exists: {} }],
    [rack, { text_equals: { value: 'r1' } }],
    [rack, { text_not_equals: { value: 'r2' } }],
    [rack, { text_matches: { regex: 'r.' } }],
    [rack, { text_not_matches: { regex: 'r' } }],
    [none, { text_not_equals: { value: 'x' } }],
    [none, { text_not_matches: { regex: '.*' } }],
    [{ pseudoattribute_type: 'HOSTNAME' }, { text_matches: { regex: 'n\\d\\.test' } }],
    [{ pseudoattribute_type: 'REGION' }, { text_equals: { value: 'eu' } }],
    [{ pseudoattribute_type: 'ZONE' }, { text_equals: { value: 'eu-1' } }],
    // What is said of text holds for each attribute that is none.
    [level, { text_equals: { value: 'x' } }],
    [level, { text_not_equals: { value: 'x' } }],
    [level, { text_matches: { regex: 'x' } }],
    [level, { text_not_matches: { regex: 'x' } }],
  ]
  const no: [object, object][] = [
    [rack, { not_exists: {} }],
    [none, { exists: {} }],
    [none, { text_equals: { value: 'x' } }],
    [none, { text_matches: { regex: '.*' } }],
    [rack, { text_equals: { value: 'r' } }],
    [rack, { text_not_equals: { value: 'r1' } }],
    [rack, { text_matches: { regex: 'r' } }],
    [rack, { text_not_matches: { regex: 'r1' } }],
  ]
  for (const constraint of yes) t.ok(takes([constraint]), JSON.stringify(constraint))
  for (const constraint of no) t.notOk(takes([constraint]), JSON.stringify(constraint))
  t.notOk(takes([yes[0]!, no[0]!]), 'all constraints of a group')
  t.ok(takes([no[0]!], [yes[0]!]), 'of one group')
  t.notOk(new AgentConstraints({}, limits).excludes('a', agent))
})

t.test('empty constraints and constraints without a selector are rejected', async t => {
  const why = (role_constraints: object) =>
    problem(() => new AgentConstraints({ role_constraints } as never, limits))
  const one = (selector: object, predicate: object) => ({
    a: { groups: [{ attribute_constraints: [{ selector, predicate }] }] },
  })
  t.match(why({ a: {} }), /has an empty 'RoleConstraints::groups' for role a$/)
  t.match(why({ a: { groups: [{}] } }), /for role a.*contains an empty RoleConstraints::Group$/)
  t.match(why(one({}, { exists: {} })), /^A role a has an invalid .*Exactly one of/)
  t.match(why(one({ attribute_name: 'x' }, {})), /Unknown predicate type$/)
  t.match(why(one({ attribute_name: 'x' }, { text_matches: { regex: '(' } })), /missing \): \($/)
})

t.test('constraints are evaluated once per agent and role', async t => {
  const groups = [
    {
      attribute_constraints: [
        {
          selector: { pseudoattribute_type: 'HOSTNAME' as const },
          predicate: { text_equals: { value: 'h' } },
        },
      ],
    },
  ]
  const constraints = new AgentConstraints(
    { role_constraints: { a: { groups }, b: { groups } } },
    limits,
  )
  let compared = 0
  const agent = {
    get hostname() {
      compared++
      return 'h'
    },
  }
  for (const role of ['a', 'b', 'a', 'b', 'c']) t.notOk(constraints.excludes(role, agent))
  t.equal(compared, 2)
})

t.test('constraints are per role, and are reevaluated when agent attributes change', async t => {
  const of = (value: string) => ({
    groups: [
      {
        attribute_constraints: [
          { selector: { attribute_name: 'rack' }, predicate: { text_equals: { value } } },
        ],
      },
    ],
  })
  const constraints = new AgentConstraints({ role_constraints: { a: of('1'), b: of('2') } }, limits)
  const agent = (rack: string) => ({
    hostname: 'h',
    attributes: [{ name: 'rack', type: 'TEXT' as const, text: { value: rack } }],
  })
  const one = agent('1')
  const excluded = (traits: typeof one) => ['a', 'b', 'c'].map(r => constraints.excludes(r, traits))
  t.same(excluded(one), [false, true, false])
  t.same(excluded(one), [false, true, false], 'asked again')
  t.same(excluded(agent('2')), [true, false, false])
})
