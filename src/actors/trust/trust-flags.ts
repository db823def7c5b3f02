// The flags by which commands get the secret that all processes of their cluster share, and the previous secret.

import { flag } from '../../base/flag.ts'
import { MIN_SECRET_LENGTH, secretProblem } from './secret-rule.ts'

/** Part of the flags of every command that connects to other processes. */
export const trustFlags = {
  cluster_secret: flag.string({
    group: 'Trust',
    secret: true,
    help: 'Secret that all processes of the cluster share. With it, each has to prove to the other that it knows it before either is heard. Best in a file that only its owner can read.',
    expected: `at least ${MIN_SECRET_LENGTH} characters, as 'openssl rand -hex 32' makes them`,
    example: 'file:///etc/mesos/secret',
    validate: secretProblem,
  }),
}

/** Part of the flags of processes that others of the cluster connect to, or that stay connected for long. */
export const processTrustFlags = {
  ...trustFlags,
  old_cluster_secret: flag.string({
    group: 'Trust',
    secret: true,
    help: 'The secret before --cluster_secret, while the cluster changes from one to the other: processes that know only the old one are believed as well. docs/operating/security.md has the steps.',
    expected: `at least ${MIN_SECRET_LENGTH} characters, the earlier value of --cluster_secret`,
    example: 'file:///etc/mesos/secret.old',
    validate: secretProblem,
  }),
}
