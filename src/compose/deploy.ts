// `deploy`: replicas, resources, restart policy and placement.

import { ON_EVERY_AGENT } from '../services/model/app.ts'
import type { Amounts, Draft } from './draft.ts'
import type { Field, Reader } from './fields.ts'
import { readUpdate } from './update.ts'

export function readDeploy(field: Field, draft: Draft, reader: Reader): void {
  const { notes } = reader
  const ignored = (what: string) => (at: Field) => notes.warn(at, what)
  reader.each(field, {
    replicas: at => (draft.instances = reader.integer(at)),
    mode: at => {
      if (reader.oneOf(at, 'replicated', 'global') === 'global')
        draft.labels[ON_EVERY_AGENT] = 'true'
    },
    labels: at => Object.assign(draft.labels, readStringMap(at, reader)),
    resources: at =>
      reader.each(at, {
        limits: of => readAmounts(of, draft.limits, draft, reader),
        reservations: of => readAmounts(of, draft.requests, draft, reader),
      }),
    restart_policy: at =>
      reader.each(at, {
        condition: of => {
          const found = reader.oneOf(of, 'any', 'on-failure', 'none')
          if (found !== undefined) noteRestart(of, found, reader)
        },
        delay: of => (draft.backoffSeconds = reader.seconds(of)),
        max_attempts: ignored(
          'has no effect: instances are restarted indefinitely, with exponential backoff',
        ),
        window: ignored(
          'has no effect: instances are restarted indefinitely, with exponential backoff',
        ),
      }),
    update_config: at => readUpdate(at, draft, reader),
    rollback_config: ignored("has no effect: a rollback uses 'update_config'"),
    placement: at => readPlacement(at, draft, reader),
    endpoint_mode: ignored('has no effect: each instance has its own address'),
  })
}

export function readStringMap(field: Field, reader: Reader): Record<string, string> {
  return Object.fromEntries([...reader.pairs(field)].map(([name, { text }]) => [name, text ?? '']))
}

/** Reports restart policies other than `always`, the only one that services have. */
export function noteRestart(at: Field, condition: string, reader: Reader): void {
  if (condition === 'on-failure') {
    reader.notes.warn(
      at,
      "is treated as 'always': an instance that exits is replaced, whatever its exit status",
    )
  } else if (condition === 'none' || condition === 'no') {
    reader.notes.error(
      at,
      'is not supported: services are always restarted. Run a one-off command as a job of mesos-chronos',
    )
  }
}

function readAmounts(field: Field, amounts: Amounts, draft: Draft, reader: Reader): void {
  reader.each(field, {
    cpus: at => (amounts.cpus = reader.number(at)),
    memory: at => (amounts.mem = reader.mebibytes(at)),
    pids: at => {
      const value = reader.text(at)
      if (value !== undefined) draft.options.push({ ...at, key: 'pids-limit', value })
    },
    devices: at =>
      reader.notes.error(
        at,
        "is not supported; for GPUs add 'x-marathon: {gpus: 1}' to the service",
      ),
    generic_resources: at =>
      reader.notes.error(
        at,
        "is not supported; for GPUs add 'x-marathon: {gpus: 1}' to the service",
      ),
  })
}

const escapeRegExp = (text: string): string =>
  text.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)

function readPlacement(field: Field, draft: Draft, reader: Reader): void {
  const { notes } = reader
  const attribute = (source: string): string | undefined => {
    if (source === 'node.hostname') return 'hostname'
    return /^(?:node|engine)\.labels\.([\w.-]+)$/.exec(source)?.[1]
  }
  reader.each(field, {
    constraints: at => {
      for (const each of reader.list(at)) {
        const text = reader.text(each) ?? ''
        const [, source = '', operator = '', value = ''] =
          /^\s*([\w.-]+)\s*([=!]=)\s*(\S.*)$/.exec(text) ?? []
        const name = attribute(source)
        if (name === undefined) {
          notes.error(
            each,
            "must use 'node.hostname' or 'node.labels.NAME', an attribute of the agents (--attributes)",
          )
        } else if (operator === '==') draft.constraints.push([name, 'IS', value.trim()])
        else draft.constraints.push([name, 'UNLIKE', escapeRegExp(value.trim())])
      }
    },
    preferences: at => {
      for (const each of reader.list(at)) {
        reader.each(each, {
          spread: of => {
            const name = attribute(reader.text(of) ?? '')
            if (name === undefined)
              notes.error(of, "must be 'node.labels.NAME', an attribute of the agents")
            else draft.constraints.push([name, 'GROUP_BY'])
          },
        })
      }
    },
    max_replicas_per_node: at => {
      const max = reader.integer(at)
      if (max !== undefined) draft.constraints.push(['hostname', 'MAX_PER', String(max)])
    },
  })
}
