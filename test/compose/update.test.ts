// The order in which instances are replaced, and what `update_config` asks of the scheduler.

import t from 'tap'
import { appIn, sentences, service } from './files.ts'

const VOLUMES = 'volumes: {data: {driver_opts: {size: 1g}}, far: {driver: nfs}}'
const convert = (keys: string, present = 1) =>
  service(`image: x, ${keys}`, VOLUMES, { instancesOf: () => present })
const strategy = (keys: string, present = 1) =>
  Object.values(appIn(convert(keys, present)).upgradeStrategy!)

const [START_FIRST, STOP_FIRST, ONE_IN_PLACE] = [
  [1, 1],
  [0, 0],
  [1, 0],
]

t.test('a service that writes to shared storage stops first, unless the file says not', async t => {
  for (const mount of ['/srv/db:/db', '/dev/shm/db:/db', '/devel:/db', 'far:/db']) {
    t.strictSame(strategy(`volumes: ["${mount}"]`), STOP_FIRST, mount)
  }
  for (const mount of ['/srv/db:/db:ro', '/run/docker.sock:/s', '/dev/fuse:/f', '/sys:/host']) {
    t.strictSame(strategy(`volumes: ["${mount}"]`), START_FIRST, mount)
  }
  const keys = 'volumes: ["/srv/db:/db"], deploy: {update_config: {order: start-first}}'
  t.strictSame(strategy(keys), START_FIRST)
})

t.test('a service with a named volume is replaced in place', async t => {
  const update = (config: string) => `volumes: ["data:/db"], deploy: {update_config: {${config}}}`
  t.strictSame(strategy(update(''), 4), ONE_IN_PLACE)
  t.strictSame(strategy(update('parallelism: 2'), 4), [0.5, 0])
  t.strictSame(strategy(update('order: start-first')), ONE_IN_PLACE)
  t.match(sentences(convert(update('order: start-first'))), [/cannot start the new instance first/])
})

t.test('a global service does not depend on the number of agents', async t => {
  const global = (config: string) => `deploy: {mode: global, update_config: {${config}}}`
  for (const config of ['', 'order: stop-first', 'parallelism: 0', 'parallelism: 2']) {
    t.strictSame(appIn(convert(global(config), 5)), appIn(convert(global(config), 1)), config)
  }
  t.equal(appIn(convert(global(''), 0)).instances, 0, 'a stopped one stays stopped')
  t.strictSame(strategy(global('order: stop-first'), 5), ONE_IN_PLACE)
  t.strictSame(strategy(global('parallelism: 0'), 5), STOP_FIRST)
  t.match(sentences(convert(global('parallelism: 2'))), [/one agent at a time/])
})

t.test('failure_action, max_failure_ratio and monitor become labels', async t => {
  const labels = (config: string, more = '') =>
    appIn(convert(`deploy: {replicas: 100, update_config: {${config}}}${more}`)).labels
  const limit = (count: string) => ({ MARATHON_DEPLOYMENT_MAX_FAILURES: count })
  t.strictSame(labels('failure_action: rollback'), limit('0'))
  t.strictSame(labels('failure_action: rollback, max_failure_ratio: 0.29'), limit('29'))
  t.strictSame(labels('failure_action: pause, max_failure_ratio: 0.29'), undefined)
  t.strictSame(labels('monitor: 1500ms'), { MARATHON_MIN_READY_SECONDS: '2' })
  const own = ', labels: {MARATHON_DEPLOYMENT_MAX_FAILURES: 7}'
  t.strictSame(labels('failure_action: rollback', own), limit('7'))
})
