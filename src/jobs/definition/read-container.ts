// The container of a job. Pure.

import type { Fields } from './fields.ts'
import type { Container, NetworkInfo, Pair, Volume } from './job.ts'

const FIELDS = 'type network networkName networkInfos forcePullImage parameters volumes'.split(' ')

/** Without an image there is no container, as in Chronos. */
export function readContainer(fields: Fields | undefined): Container | undefined {
  if (!fields) return undefined
  if (fields.text('image') === '') {
    // Marks the other fields as known. Their values do not matter.
    for (const name of FIELDS) fields.has(name)
    return undefined
  }
  return {
    type: fields.choice('type', ['DOCKER', 'MESOS'], 'DOCKER'),
    image: fields.text('image'),
    network: fields.choice('network', ['HOST', 'BRIDGE', 'USER'], 'HOST'),
    ...fields.optional('networkName'),
    networkInfos: fields.each('networkInfos', readNetwork),
    forcePullImage: fields.flag('forcePullImage'),
    parameters: readPairs(fields, 'parameters'),
    volumes: fields.each('volumes', readVolume),
  }
}

const readPairs = (fields: Fields, name: string): Pair[] =>
  fields.each(name, pair => ({ key: pair.text('key'), value: pair.text('value') }))

const readNetwork = (fields: Fields): NetworkInfo => ({
  ...fields.optional('name'),
  labels: readPairs(fields, 'labels'),
  portMappings: fields.each('portMappings', port => ({
    hostPort: port.count('hostPort'),
    containerPort: port.count('containerPort'),
    ...port.optional('protocol'),
  })),
})

function readVolume(fields: Fields): Volume {
  const external = fields.object('external')
  return {
    containerPath: fields.text('containerPath'),
    ...fields.optional('hostPath'),
    mode: fields.choice('mode', ['RW', 'RO'], 'RW'),
    ...(external && {
      external: {
        name: external.text('name'),
        provider: external.text('provider'),
        options: readPairs(external, 'options'),
      },
    }),
  }
}
