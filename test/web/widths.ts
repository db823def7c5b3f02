// Every view at phone and desktop widths: nothing is clipped, scrolls sideways or overlaps.

import type { Page } from 'playwright-core'
import type { Test } from 'tap'
import { agent, agentId, cluster, framework, frameworkId, offer, task } from './fixtures.ts'
import type { FakeMaster } from './fake-master.ts'

const host = 'ip-10-12-133-144.eu-west-1.compute.internal'
const running = task('TASK_RUNNING', 1_795_337_480, {
  name: 'checkout-service-with-a-rather-long-name-that-somebody-chose',
})
const state = cluster({
  slaves: [agent(0, { hostname: host, used_resources: { cpus: 7.25, mem: 12_345 } }), agent(1)],
  frameworks: [
    framework(0, {
      name: 'nightly reports of the whole company',
      roles: ['research/vision', 'batch/reports'],
      tasks: [running, task('TASK_STAGING', 1_795_337_480, { id: 't2', name: 'short' })],
      completed_tasks: [task('TASK_FAILED', 1_795_337_480, { id: 't3' })],
      offers: [offer(0), offer(1)],
    }),
  ],
})
const start = { nanoseconds: 1_795_337_480e9 }
const held = { agent_id: agentId(0), hostname: host, role: 'research/vision', static: false }
const quota = { guarantee: { cpus: 4, mem: 4096 }, limit: { cpus: 20 }, consumed: { cpus: 10 } }
const amounts = { cpus: 10, mem: 3072, disk: 400_000 }
const others = {
  '/roles': {
    roles: [
      { name: 'research/vision', weight: 2, quota, allocated: amounts, offered: amounts },
      { name: 'web', weight: 1, quota: { guarantee: {}, limit: {}, consumed: {} }, allocated: {} },
    ].map(role => ({ offered: {}, reserved: {}, frameworks: ['F'], ...role })),
  },
  '/holdings': {
    holdings: [
      { ...held, amounts, in_use: true, frameworks: [{ id: 'F', name: 'shop' }] },
      { ...held, amounts: { disk: 1024 }, volume: 'main-data-of-the-shop', in_use: false },
    ],
    giving_back: [],
  },
  '/maintenance/schedule': {
    windows: [{ machine_ids: [{ hostname: host }], unavailability: { start } }],
  },
  '/maintenance/status': {},
  '/replicated-log/members': {
    members: [`${host}:5050`, '10.0.0.2:5050'],
    quorum: 2,
    standings: [{ member: `${host}:5050`, standing: 'stranger', end: 1_234_567 }],
  },
}

const views = [
  ...['#/', '#/frameworks', `#/frameworks/${frameworkId(0)}`, '#/agents', `#/agents/${agentId(0)}`],
  ...['#/offers', '#/roles', '#/roles/web', '#/reservations', '#/maintenance', '#/masters'],
  ...[`#/tasks/${frameworkId(0)}/t1`, `#/tasks/${frameworkId(0)}/t1/browse`],
]

/** Runs in the page. */
const FAULTS = `(() => {
  const seen = [...document.querySelectorAll('body *')].filter(one => one.checkVisibility())
  const wide = seen.filter(one => one.matches('html, nav, .table-scroll') && one.scrollWidth > one.clientWidth)
  const over = seen.filter(one => one.matches('tr')).flatMap(row => {
    const cells = [...row.cells].map(cell => cell.getBoundingClientRect()).filter(cell => cell.width > 0)
    return cells.filter((a, i) => cells.slice(i + 1).some(b =>
      a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1))
  })
  const page = document.documentElement
  return [
    ...(page.scrollWidth > innerWidth ? ['the page is too wide'] : []),
    ...wide.map(one => one.className + ' scrolls: ' + one.scrollWidth + ' > ' + one.clientWidth),
    ...(over.length > 0 ? [over.length + ' cells lie over others'] : []),
  ]
})()`

export async function fitsEveryWidth(t: Test, page: Page, master: FakeMaster): Promise<void> {
  master.state = state
  for (const [path, answer] of Object.entries(others)) master.others.set(path, answer)
  master.why = [
    { code: 'refused', reason: 'declined for 5 s', role: '*', agents: 1, remedy: 'call REVIVE' },
  ]
  master.files.set(`/frameworks/${frameworkId(0)}/executors/t1/runs/latest/stdout`, 'hello')
  const widths = [1400, 360]
  for (const hash of views) {
    await page.evaluate(`location.hash = '${hash}'`)
    await page.locator('main :is(td, pre):visible').first().waitFor()
    for (const width of widths) {
      await page.setViewportSize({ width, height: 900 })
      t.strictSame(await page.evaluate(FAULTS), [], `${hash} at ${width} px`)
    }
    widths.reverse()
  }
}
