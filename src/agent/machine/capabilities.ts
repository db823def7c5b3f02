// Capabilities of Linux.

import { readFileSync } from 'node:fs'

/** All capabilities, in the order of their bits. They have Mesos' names: without `CAP_`. */
export const CAPABILITIES: readonly string[] = [
  'CHOWN',
  'DAC_OVERRIDE',
  'DAC_READ_SEARCH',
  'FOWNER',
  'FSETID',
  'KILL',
  'SETGID',
  'SETUID',
  'SETPCAP',
  'LINUX_IMMUTABLE',
  'NET_BIND_SERVICE',
  'NET_BROADCAST',
  'NET_ADMIN',
  'NET_RAW',
  'IPC_LOCK',
  'IPC_OWNER',
  'SYS_MODULE',
  'SYS_RAWIO',
  'SYS_CHROOT',
  'SYS_PTRACE',
  'SYS_PACCT',
  'SYS_ADMIN',
  'SYS_BOOT',
  'SYS_NICE',
  'SYS_RESOURCE',
  'SYS_TIME',
  'SYS_TTY_CONFIG',
  'MKNOD',
  'LEASE',
  'AUDIT_WRITE',
  'AUDIT_CONTROL',
  'SETFCAP',
  'MAC_OVERRIDE',
  'MAC_ADMIN',
  'SYSLOG',
  'WAKE_ALARM',
  'BLOCK_SUSPEND',
  'AUDIT_READ',
  'PERFMON',
  'BPF',
  'CHECKPOINT_RESTORE',
]

/** The capabilities that this process can give to others: its bounding set. */
export function ownCapabilities(): ReadonlySet<string> {
  const status = readFileSync('/proc/self/status', 'utf8')
  return capabilitiesIn(/^CapBnd:\s*([0-9a-f]+)$/m.exec(status)?.[1] ?? '0')
}

/** The capabilities in a hexadecimal mask of /proc/<pid>/status. */
function capabilitiesIn(mask: string): Set<string> {
  const bits = BigInt(`0x${mask}`)
  return new Set(CAPABILITIES.filter((_, bit) => (bits >> BigInt(bit)) & 1n))
}
