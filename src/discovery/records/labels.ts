// Converts task and framework names to DNS labels. The rules must match Mesos-DNS, because clients
// have these names in their configuration.

import { createHash } from 'node:crypto'

/** `rfc952`: the stricter, older rule (`--enforce_rfc952`): 24 characters, and a letter first. */
export type LabelRule = 'rfc1123' | 'rfc952'

const MAX_LENGTH = { rfc1123: 63, rfc952: 24 } as const
const INVALID_PREFIX = { rfc1123: /^-+/, rfc952: /^[-\d]+/ } as const

/**
 * Dots and underscores become minus signs; other characters that a host name cannot have are left out. If truncation leaves minus signs at the end,
 * they are replaced by the characters that follow the cut.
 */
export function labelOf(name: string, rule: LabelRule = 'rfc1123'): string {
  const clean = name
    .replace(/[^A-Za-z0-9._-]/g, '')
    .replace(/[._]/g, '-')
    .toLowerCase()
    .replace(INVALID_PREFIX[rule], '')
  const maxLength = Math.min(MAX_LENGTH[rule], clean.length)
  const head = trimTrailingHyphens(clean.slice(0, maxLength))
  const rest = clean.slice(maxLength).replace(/^-+/, '')
  return trimTrailingHyphens(head + rest.slice(0, maxLength - head.length))
}

/** As `labelOf`, but dots divide labels: frameworks may have names such as `marathon.prod`. */
export function domainOf(name: string, rule: LabelRule = 'rfc1123'): string {
  return name
    .split('.')
    .map(part => labelOf(part, rule))
    .filter(label => label !== '')
    .join('.')
}

function trimTrailingHyphens(label: string): string {
  let end = label.length
  while (end > 0 && label[end - 1] === '-') end--
  return label.slice(0, end)
}

/** The z-base-32 alphabet, which avoids easily confused characters. */
const ALPHABET = 'ybndrfg8ejkmcpqxot1uwisza345h769'
const HASH_LENGTH = 5

/** A hash of the task id, which distinguishes the task's own DNS name from those of other tasks with the same name. */
export function hashOf(taskId: string): string {
  const bits = createHash('sha1').update(taskId).digest().readUInt32BE(0)
  return Array.from({ length: HASH_LENGTH }, (_, i) => ALPHABET[(bits >>> (27 - 5 * i)) & 31]).join(
    '',
  )
}

/** `s1` for the agent `…-S1`. */
export function agentSuffix(agentId: string): string {
  return labelOf(agentId.slice(agentId.lastIndexOf('-') + 1))
}

/** Joins a label with what follows it, and shortens the label if both are too long for DNS. */
export function longLabel(before: string, label: string, after: string): string {
  const room = MAX_LENGTH.rfc1123 - before.length - after.length
  return before + trimTrailingHyphens(label.slice(0, Math.max(0, room))) + after
}
