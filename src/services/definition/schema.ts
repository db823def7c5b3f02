// The schema of an app definition, in the current and older forms. Rules across fields are checked
// elsewhere.

import * as v from 'valibot'
import {
  amount,
  fields,
  flag,
  limit,
  list,
  map,
  port,
  text,
  textOr,
  whole,
  word,
} from '../../base/lenient-json.ts'

const labels = map(text)
const protocol = word('tcp', 'udp', 'udp,tcp', 'tcp,udp')
const secret = fields({ secret: text })

const portMapping = fields({
  containerPort: port,
  hostPort: port,
  servicePort: port,
  protocol,
  name: text,
  labels,
  networkNames: list(text),
})

const volume = fields({
  containerPath: text,
  hostPath: text,
  mode: word('RO', 'RW'),
  secret: text,
  persistent: fields({
    name: text,
    type: word('root', 'path', 'mount'),
    size: whole(1, Number.MAX_SAFE_INTEGER),
    maxSize: whole(1, Number.MAX_SAFE_INTEGER),
    profileName: text,
    constraints: list(list(text)),
  }),
  external: fields({
    provider: text,
    name: text,
    size: whole(1, Number.MAX_SAFE_INTEGER),
    options: map(text),
    shared: flag,
  }),
})

const healthCheck = fields({
  protocol: word('HTTP', 'HTTPS', 'TCP', 'COMMAND', 'MESOS_HTTP', 'MESOS_HTTPS', 'MESOS_TCP'),
  path: text,
  portIndex: whole(),
  port,
  command: fields({ value: text, arguments: list(text) }),
  gracePeriodSeconds: amount(),
  intervalSeconds: amount(),
  timeoutSeconds: amount(),
  maxConsecutiveFailures: whole(),
  delaySeconds: amount(),
  ignoreHttp1xx: flag,
  ipProtocol: word('IPv4', 'IPv6'),
})

export const Definition = fields({
  id: text,
  cmd: text,
  args: list(text),
  instances: whole(),
  cpus: amount(),
  mem: amount(),
  disk: amount(),
  gpus: whole(),
  resourceLimits: fields({ cpus: limit, mem: limit }),
  user: text,
  env: map(textOr(text, secret)),
  secrets: map(fields({ source: text })),
  labels,
  fetch: list(fields({ uri: text, extract: flag, executable: flag, cache: flag, destPath: text })),
  uris: list(text),
  constraints: list(list(text)),
  acceptedResourceRoles: list(text),
  role: text,
  dependencies: list(text),
  healthChecks: list(healthCheck),
  check: fields({
    http: fields({ path: text, portIndex: whole(), port }),
    tcp: fields({ portIndex: whole(), port }),
    exec: fields({ command: fields({ shell: text }) }),
    intervalSeconds: amount(),
    timeoutSeconds: amount(),
    delaySeconds: amount(),
  }),
  readinessChecks: list(
    fields({
      name: text,
      protocol: word('HTTP', 'HTTPS'),
      path: text,
      portName: text,
      intervalSeconds: amount(),
      timeoutSeconds: amount(),
      httpStatusCodesForReady: list(whole(100, 999)),
      preserveLastResponse: flag,
    }),
  ),
  backoffSeconds: amount(),
  backoffFactor: amount(1),
  maxLaunchDelaySeconds: amount(),
  upgradeStrategy: fields({
    minimumHealthCapacity: amount(0, 1),
    maximumOverCapacity: amount(0, 1),
  }),
  killSelection: word('YOUNGEST_FIRST', 'OLDEST_FIRST'),
  taskKillGracePeriodSeconds: whole(),
  unreachableStrategy: textOr(
    word('disabled'),
    fields({ inactiveAfterSeconds: amount(), expungeAfterSeconds: amount() }),
  ),
  residency: fields({
    relaunchEscalationTimeoutSeconds: amount(),
    taskLostBehavior: word('WAIT_FOREVER', 'RELAUNCH_AFTER_TIMEOUT'),
  }),
  executor: text,
  executorResources: fields({ cpus: amount(), mem: amount(), disk: amount() }),
  requirePorts: flag,
  tty: flag,
  networks: list(
    fields({ mode: word('host', 'container', 'container/bridge'), name: text, labels }),
  ),
  ipAddress: fields({
    networkName: text,
    groups: list(text),
    labels,
    discovery: fields({ ports: list(fields({ number: port, name: text, protocol })) }),
  }),
  container: fields({
    type: word('DOCKER', 'MESOS'),
    docker: fields({
      image: text,
      network: word('HOST', 'BRIDGE', 'USER'),
      portMappings: list(portMapping),
      forcePullImage: flag,
      privileged: flag,
      parameters: list(fields({ key: text, value: text })),
      pullConfig: secret,
    }),
    /** Images of a format that is not supported. */
    appc: v.unknown(),
    linuxInfo: v.unknown(),
    portMappings: list(portMapping),
    volumes: list(volume),
  }),
  ports: list(port),
  portDefinitions: list(fields({ port, protocol, name: text, labels })),
})

export type AppInput = v.InferOutput<typeof Definition>
