// The flags for the cluster secret and for the previous secret.

import { flag } from '../../base/flag.ts'
import { MIN_SECRET_LENGTH, secretProblem } from './secret-rule.ts'

/** Part of the flags of every command that connects to other processes. */
export const trustFlags = {
  cluster_secret: flag.string({
    group: 'Authentication',
    secret: true,
    help: 'Secret shared by all processes of the cluster. If set, processes must authenticate each other with it. Store it in a file that only its owner can read.',
    expected: `at least ${MIN_SECRET_LENGTH} characters, such as the output of 'openssl rand -hex 32'`,
    example: 'file:///etc/mesos/secret',
    validate: secretProblem,
  }),
}

/** Part of the flags of processes that others of the cluster connect to, or that stay connected for long. */
export const processTrustFlags = {
  ...trustFlags,
  old_cluster_secret: flag.string({
    group: 'Authentication',
    secret: true,
    help: 'Previous value of --cluster_secret, still accepted while the secret is rotated. See docs/operating/security.md.',
    expected: `at least ${MIN_SECRET_LENGTH} characters, the earlier value of --cluster_secret`,
    example: 'file:///etc/mesos/secret.old',
    validate: secretProblem,
  }),
}
