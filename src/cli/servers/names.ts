// mesos-dns: service discovery for the cluster by DNS and HTTP, with the same names as Mesos-DNS.

import { parseAddress } from '../../actors/pid.ts'
import { httpFlags } from '../../actors/routes/http-flags.ts'
import { seconds } from '../../base/duration.ts'
import { UserError } from '../../base/errors.ts'
import type { Logger } from '../../base/log.ts'
import { defineFlags, type FlagValues, flag, printableFlags } from '../../base/flags.ts'
import { addressFlags, logFlags, whyNoIp } from '../../base/server-flags.ts'
import { VERSION } from '../../base/version.ts'
import { masterFlag } from '../../detector/flags.ts'
import type { DnsServiceOptions } from '../../discovery/dns-service.ts'
import { domainOf } from '../../discovery/records/labels.ts'
import { IP_SOURCES, type IpSource } from '../../discovery/records/task-records.ts'
import { callerFlags } from '../client/caller-flags.ts'
import type { DnsServer, Place } from '../names/dns-sockets.ts'
import type { Command } from '../shell/main.ts'
import { serve } from './server.ts'

const DNS_PORT = 53

const {
  port: _port,
  advertise_port: _advertise_port,
  ...where
} = addressFlags({
  server: 'server',
  port: DNS_PORT,
  portHelp: '',
  hostnameHelp: 'Name by which people and tools reach this process over HTTP.',
})

const flags = defineFlags({
  master: masterFlag({ group: 'Where' }),
  ...where,
  port: flag.integer({
    group: 'Where',
    default: DNS_PORT,
    min: 0,
    max: 65_535,
    help: 'Port for questions by DNS, over UDP and TCP. Ports below 1024 need rights. 0: any free one.',
  }),
  http_port: flag.integer({
    group: 'Where',
    default: 8_123,
    min: 0,
    max: 65_535,
    help: 'Port for questions by HTTP. 0: any free one.',
  }),
  domain: flag.string({
    group: 'Names',
    default: 'mesos',
    help: 'The end of all names.',
    validate: text =>
      text !== '' && text === domainOf(text)
        ? undefined
        : `'${text}' is not a domain in lower case`,
  }),
  ttl: flag.integer({
    group: 'Names',
    default: 1,
    min: 0,
    max: 86_400,
    help: 'Seconds for which clients may remember an answer. Names are right within a second only if this is short.',
  }),
  ip_sources: flag.list({
    group: 'Names',
    default: ['autoip', 'host'],
    help: 'Where addresses of tasks come from; the first source that has one counts. host: the agent. netinfo: the container. autoip: the container if it has a network of its own and its ports are not mapped to the agent, otherwise the agent.',
    validate: names => {
      const unknown = names.find(name => !IP_SOURCES.includes(name as IpSource))
      return unknown === undefined ? undefined : `'${unknown}' is none of ${IP_SOURCES.join(', ')}`
    },
  }),
  enforce_rfc952: flag.boolean({
    group: 'Names',
    help: 'Cut labels to 24 characters, and begin them with a letter.',
  }),
  resolvers: flag.list({
    group: 'Other names',
    help: 'DNS servers that are asked about all other names, in this order; the next one if one fails or is slow. A port may follow the address.',
    defaultText: 'none: such questions are refused',
    example: '10.0.0.2,10.0.0.3:5353',
    validate: list => {
      const wrong = list.find(each => !placeOf(each))
      return wrong === undefined ? undefined : `'${wrong}' is no address of a DNS server`
    },
  }),
  timeout: flag.integer({
    group: 'Other names',
    default: 5,
    min: 1,
    max: 60,
    help: 'Seconds to wait for each of them.',
  }),
  haproxy: flag.path({
    group: 'HAProxy',
    help: 'File to which the configuration of HAProxy for all apps of Marathon is written whenever something changes.',
    example: '/etc/haproxy/haproxy.cfg',
  }),
  reload: flag.string({
    group: 'HAProxy',
    help: 'Command for /bin/sh after each new configuration, at most once a second.',
    example: 'systemctl reload haproxy',
  }),
  marathon: flag.string({
    group: 'HAProxy',
    help: 'Address of Marathon.',
    defaultText: 'that of the framework with this name',
    example: '10.0.0.1:8080',
    validate: text => (parseAddress(text) ? undefined : `'${text}' is not host:port`),
  }),
  haproxy_groups: flag.list({
    group: 'HAProxy',
    default: ['*'],
    help: 'Only apps whose label HAPROXY_GROUP has one of these. * stands for all apps.',
  }),
  haproxy_certs: flag.list({
    group: 'HAProxy',
    help: 'Files with certificates. With them, virtual hosts are served at port 443, too.',
    example: '/etc/ssl/example.org.pem',
    validate: files =>
      files.every(file => /^[\w./-]+$/.test(file))
        ? undefined
        : 'such a path cannot be written there',
  }),
  haproxy_head: flag.string({
    group: 'HAProxy',
    help: 'Sections global and defaults, instead of the usual ones.',
    example: 'file:///etc/haproxy/head.cfg',
  }),
  ...callerFlags,
  ...httpFlags,
  ...logFlags,
})

export const namesCommand: Command<typeof flags> = {
  name: 'mesos-dns',
  summary:
    'Finds running services by name: web.marathon.mesos, by DNS and HTTP, as Mesos-DNS does.',
  flags,
  check: ({ haproxy, reload }) =>
    reload !== undefined && haproxy === undefined ? ["Flag '--reload' needs '--haproxy'."] : [],
  examples: [
    'mesos-dns --master=127.0.0.1:5050 --port=8053',
    'mesos-dns --master=zk://10.0.0.1:2181/mesos --ip=10.0.0.1 --resolvers=10.0.0.2',
  ],
  run: async (values, { warnings }) => {
    const process = {
      ...values,
      port: values.http_port,
      advertise_port: undefined,
      old_cluster_secret: undefined,
    }
    return serve('dns', process, warnings, async ({ runtime, log, hostname }) => {
      const [{ Names: DnsService }, { listenForQuestions }, { followMasters }] = await Promise.all([
        import('../../discovery/dns-service.ts'),
        import('../names/dns-sockets.ts'),
        import('../names/master-feed.ts'),
      ])
      const own = parseAddress(runtime.address)!.host
      const options = await optionsOf(values, [own])
      const changed = await proxyOf(values, log)
      const server = await new Promise<DnsServer>((resolve, reject) => {
        const names = new Names({
          ...options,
          ...(changed && { changed }),
          open: inlets => {
            const ip = values.ip ?? '0.0.0.0'
            listenForQuestions({ ip, port: values.port }, inlets.query).then(resolve, reject)
            void followMasters({ master: values.master, caller: values, log, inlets })
          },
        })
        runtime.delegate = 'names'
        runtime.spawn(names, 'names')
      })
      log.info({ port: server.port, domain: values.domain, hostname }, 'answers questions by DNS')
      return async () => server.close()
    })
  },
}

/** Keeps HAProxy's configuration up to date if `--haproxy` is given. Without `--marathon`, returns the callback that learns Marathon's address. */
async function proxyOf(
  values: FlagValues<typeof flags>,
  log: Logger,
): Promise<DnsServiceOptions['changed']> {
  const { haproxy: path, reload, marathon, haproxy_groups: groups, haproxy_head: head } = values
  if (path === undefined) return undefined
  const { defaultAccount, ProxyFile } = await import('../names/proxy-file.ts')
  const account = head === undefined ? await defaultAccount(path) : undefined
  const proxy = { head, account, groups, certificates: values.haproxy_certs ?? [] }
  const file = new ProxyFile({ path, reload, proxy, caller: values, log })
  if (marathon !== undefined) {
    file.follow(marathon)
    return undefined
  }
  return pages => {
    const found = pages.flatMap(page => /^http:\/\/([^/]+)/.exec(page)?.[1] ?? [])
    // Any framework can register under this name, with any text as its address.
    const address = found.find(each => URL.canParse(`http://${each}`))
    if (address !== undefined) file.follow(address)
  }
}

async function optionsOf(
  values: FlagValues<typeof flags>,
  ips: readonly string[],
): Promise<Omit<DnsServiceOptions, 'open'>> {
  const { resolvers = [], timeout, domain, ttl } = values
  const places = resolvers.flatMap(each => placeOf(each) ?? [])
  const isOwn = places.some(({ ip, port }) => port === values.port && ips.includes(ip))
  if (isOwn) {
    throw new UserError(
      'invalid_value',
      "One of '--resolvers' is this server: it would ask itself.",
    )
  }
  const { forwardTo } = await import('../names/resolvers.ts')
  return {
    naming: {
      domain,
      rule: values.enforce_rfc952 ? 'rfc952' : 'rfc1123',
      sources: values.ip_sources as readonly IpSource[],
    },
    ttl,
    ips,
    ...(places.length > 0 && { forward: forwardTo(places, seconds(timeout)) }),
    version: VERSION,
    config: printableFlags(flags, values),
  }
}

function placeOf(text: string): Place | undefined {
  if (whyNoIp(text) === undefined) return { ip: text, port: DNS_PORT }
  const parsed = parseAddress(text)
  if (!parsed || whyNoIp(parsed.host) !== undefined || parsed.port === 0) return undefined
  return { ip: parsed.host, port: parsed.port }
}
