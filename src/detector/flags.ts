// The flags that locate the masters, shared by all commands.

import { seconds } from '../base/duration.ts'
import { messageOf } from '../base/errors.ts'
import { flag } from '../base/flags.ts'
import { hidePassword, parseZooKeeperUrl } from '../zookeeper/url.ts'
import { DEFAULT_ZK_SESSION_TIMEOUT_MS, whyNoMasters } from './location.ts'

interface Group {
  readonly group?: string
}

/** The flag `--master` of all programs that look for a master. */
export const MASTER_OPTIONS = {
  help: 'Address of the master: host:port (default port 5050). For several masters, a comma-separated list of some or all of them; the leader is found through any live one. With ZooKeeper: zk://host:port/path. Also file:///path of a file that contains one of these.',
  example: '127.0.0.1:5050',
  validate: whyNoMasters,
  shown: hidePassword,
}

/** `--master`, required. */
export const masterFlag = (options: Group = {}) =>
  flag.string({ ...options, ...MASTER_OPTIONS, required: true })

export const zkSessionTimeoutFlag = (group: string) =>
  flag.duration({
    group,
    default: DEFAULT_ZK_SESSION_TIMEOUT_MS,
    min: seconds(1),
    help: 'ZooKeeper session timeout, after which an unresponsive process counts as dead. ZooKeeper limits it, by default to between 4secs and 40secs.',
  })

/** `--zk` and `--zk_session_timeout`. */
export const zkFlags = ({
  help,
  group,
  example = 'zk://10.0.0.1:2181,10.0.0.2:2181/mesos',
}: {
  readonly help: string
  readonly group: string
  readonly example?: string
}) => ({
  zk: flag.string({
    group,
    help: `${help} A password on the command line is visible to other users; use file:///path to hide it.`,
    example,
    validate: text => {
      try {
        parseZooKeeperUrl(text)
        return undefined
      } catch (error) {
        return messageOf(error)
      }
    },
    shown: hidePassword,
  }),
  zk_session_timeout: zkSessionTimeoutFlag(group),
})
