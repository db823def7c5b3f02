// Service keys that map directly to options of `docker create`.

import type { Draft } from './draft.ts'
import type { Field, Reader } from './fields.ts'

type Form = 'text' | 'list' | 'pairs' | 'hosts'

/** Key, option, form of the value. */
const OPTIONS: readonly (readonly [key: string, option: string, form: Form])[] = [
  ['cap_add', 'cap-add', 'list'],
  ['cap_drop', 'cap-drop', 'list'],
  ['cgroup', 'cgroupns', 'text'],
  ['cgroup_parent', 'cgroup-parent', 'text'],
  ['cpuset', 'cpuset-cpus', 'text'],
  ['device_cgroup_rules', 'device-cgroup-rule', 'list'],
  ['devices', 'device', 'list'],
  ['dns', 'dns', 'list'],
  ['dns_opt', 'dns-option', 'list'],
  ['dns_search', 'dns-search', 'list'],
  ['domainname', 'domainname', 'text'],
  ['extra_hosts', 'add-host', 'hosts'],
  ['group_add', 'group-add', 'list'],
  ['hostname', 'hostname', 'text'],
  ['init', 'init', 'text'],
  ['ipc', 'ipc', 'text'],
  ['mac_address', 'mac-address', 'text'],
  ['mem_swappiness', 'memory-swappiness', 'text'],
  ['memswap_limit', 'memory-swap', 'text'],
  ['oom_kill_disable', 'oom-kill-disable', 'text'],
  ['pid', 'pid', 'text'],
  ['pids_limit', 'pids-limit', 'text'],
  ['platform', 'platform', 'text'],
  ['read_only', 'read-only', 'text'],
  ['runtime', 'runtime', 'text'],
  ['security_opt', 'security-opt', 'list'],
  ['shm_size', 'shm-size', 'text'],
  ['stdin_open', 'interactive', 'text'],
  ['stop_signal', 'stop-signal', 'text'],
  ['storage_opt', 'storage-opt', 'pairs'],
  ['sysctls', 'sysctl', 'pairs'],
  ['tmpfs', 'tmpfs', 'list'],
  ['userns_mode', 'userns', 'text'],
  ['uts', 'uts', 'text'],
  ['working_dir', 'workdir', 'text'],
]

export function dockerOptions(
  draft: Draft,
  reader: Reader,
): Record<string, (field: Field) => void> {
  const put = ({ line, path }: Field, key: string, value: string): void => {
    if (/^(service|container):/.test(value)) {
      const message =
        'cannot share a namespace with another container, which may run on a different agent'
      reader.notes.error({ line, path }, message)
    } else draft.options.push({ line, path, key, value })
  }
  const readers = OPTIONS.map(([key, option, form]) => {
    const read = (field: Field): void => {
      if (form === 'text') {
        const value = reader.text(field)
        if (value !== undefined) put(field, option, value)
      } else if (form === 'list') {
        for (const value of reader.texts(field)) put(field, option, value)
      } else {
        const separator = form === 'hosts' ? /[=:]/ : /=/
        const between = form === 'hosts' ? ':' : '='
        for (const [name, { text }] of reader.pairs(field, separator)) {
          put(field, option, `${name}${between}${text ?? ''}`)
        }
      }
    }
    return [key, read] as const
  })
  const ulimits = (field: Field): void => {
    for (const [name, limit] of reader.map(field)) {
      if (limit.node.kind !== 'map') {
        put(limit, 'ulimit', `${name}=${reader.text(limit) ?? ''}`)
        continue
      }
      let [soft, hard] = ['', '']
      reader.each(limit, {
        soft: at => (soft = reader.text(at) ?? ''),
        hard: at => (hard = reader.text(at) ?? ''),
      })
      put(limit, 'ulimit', `${name}=${soft}:${hard || soft}`)
    }
  }
  return { ...Object.fromEntries(readers), ulimits }
}
