// The rest of adoption.test.ts: the linux launcher without namespaces, and many kills of an agent at random moments.

import { LINUX, POSIX, provesRest, WITHOUT_NAMESPACES } from './adoption-cases.ts'

const ROUNDS = Number(process.env['MESOS_TEST_ADOPTION_ROUNDS'] ?? 10)

for (const launcher of [POSIX, LINUX, WITHOUT_NAMESPACES]) provesRest(launcher, ROUNDS)
