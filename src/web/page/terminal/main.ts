// A terminal in the container of a task, as a page of its own: `terminal.html#/tasks/FRAMEWORK/TASK`.

import { FitAddon } from '@xterm/addon-fit'
import { Terminal } from '@xterm/xterm'
import { addressText } from '../../../lists/address.ts'
import { whyNot } from '../act.ts'
import { browserWorld } from '../browser.ts'
import { parseRoute, taskHref } from '../routes.ts'
import type { TaskAnswer } from '../task-page.tsx'
import { bytesOf, linesOf } from './lines.ts'
import { Neighbours } from './neighbours.ts'
import { DARK, LIGHT } from './themes.ts'
import { Typing } from './typing.ts'

const NARROW_PX = 600
/**
 * Displayed output is acknowledged in steps of this size. The master sends at most 128 KiB ahead,
 * so Ctrl-C takes effect quickly even if a program floods the terminal.
 */
const TELL_AFTER = 32 * 1024

const element = (id: string): HTMLElement => document.getElementById(id)!
const [link, said, button, screen] = ['task', 'status', 'open', 'screen'].map(element)

const route = parseRoute(location.hash)
const { frameworkId, taskId } = route.page === 'task' ? route : { frameworkId: '', taskId: '' }
const neighbours = new Neighbours()

const dark = matchMedia('(prefers-color-scheme: dark)')
const theme = () => (dark.matches ? DARK : LIGHT)
const terminal = new Terminal({
  theme: theme(),
  fontFamily: getComputedStyle(document.documentElement).getPropertyValue('--mono'),
  fontSize: innerWidth < NARROW_PX ? 12 : 14,
  cursorBlink: true,
  scrollback: 5_000,
  // Programs choose colours without knowing the background.
  minimumContrastRatio: 4.5,
})
const fit = new FitAddon()

/** The ID of the open terminal. */
let open: string | undefined
let isUsed = false

const typing = new Typing(
  async (text, facts) => {
    if (open === undefined) return undefined
    const query = new URLSearchParams({ terminal: open })
    for (const [name, value] of Object.entries(facts)) query.set(name, String(value))
    try {
      const reply = await browserWorld.post(`terminal/input?${query}`, 'text/plain', text)
      if (reply.status === 204 || open === undefined) return undefined
      return whyNot(reply, (await reply.text()).trim())
    } catch {
      return 'The master is not responding. Your input may have been lost.'
    }
  },
  why => say(why),
)

function say(text: string, isOver = false): void {
  said!.textContent = text
  said!.classList.toggle('over', isOver)
}

/** Runs a shell until it exits. Returns why it exited or failed to start. */
async function run(): Promise<string> {
  if (!(await neighbours.hasRoom())) {
    return 'This browser already has four terminals open on this master. Close one first.'
  }
  const { rows, cols } = terminal
  const wanted = { framework: frameworkId, task: taskId, rows: `${rows}`, columns: `${cols}` }
  const response = await fetch('terminal', {
    method: 'POST',
    headers: { 'X-Requested-With': 'mesos' },
    body: new URLSearchParams(wanted),
    redirect: 'manual',
  })
  const { status, headers, body } = response
  if (status !== 200 || !body) {
    const challenge = headers.get('WWW-Authenticate') ?? ''
    return whyNot({ status, challenge }, (await response.text()).trim())
  }
  let shown = 0
  let told = 0
  for await (const { terminal: name, data, end } of linesOf(body)) {
    if (name !== undefined) begin(name)
    if (data !== undefined) {
      await new Promise<void>(resolve => terminal.write(bytesOf(data), resolve))
      shown += data.length
    }
    if (shown - told >= TELL_AFTER) {
      told = shown
      typing.tell({ shown })
    }
    if (end !== undefined) return end
  }
  return LOST
}

const LOST = 'The connection to the master was lost, which closed the shell.'

function begin(name: string): void {
  open = name
  neighbours.isOpen = true
  say('')
  terminal.focus()
  // The window may have been resized while the shell was starting.
  typing.tell({ rows: terminal.rows, columns: terminal.cols, shown: 0 })
}

async function start(): Promise<void> {
  button!.hidden = true
  isUsed = false
  say('Opening a shell…')
  terminal.reset()
  const why = await run().catch(() => (open === undefined ? 'The master is not responding.' : LOST))
  open = undefined
  neighbours.isOpen = false
  say(why, true)
  button!.textContent = 'Open another shell'
  button!.hidden = false
  button!.focus()
}

/** Shows the task's name and host. The shell does not wait for this. */
async function describe(): Promise<void> {
  link!.textContent = taskId
  link!.setAttribute('href', `./${taskHref(frameworkId, taskId)}`)
  document.title = `${taskId} · Terminal · Mesos`
  const query = new URLSearchParams({ framework: frameworkId, task: taskId })
  const reply = await browserWorld.get(`task?${query}`)
  if (reply.status !== 200) return
  const { task, ...host } = (await reply.json()) as TaskAnswer
  const name = task.name || taskId
  const address = addressText(host)
  link!.textContent = address === '' ? name : `${name} on ${address}`
  document.title = `${name} · Terminal · Mesos`
}

screen!.textContent = ''
terminal.loadAddon(fit)
terminal.open(screen!)
fit.fit()
terminal.onData(text => {
  if (open === undefined) return
  isUsed = true
  typing.type(text)
})
terminal.onResize(({ rows, cols }) => open !== undefined && typing.tell({ rows, columns: cols }))
new ResizeObserver(() => fit.fit()).observe(screen!)
dark.addEventListener('change', () => (terminal.options.theme = theme()))
button!.addEventListener('click', () => void start())
// Ctrl-W deletes a word in a shell, and closes the window in a browser.
addEventListener('beforeunload', event => {
  if (open !== undefined && isUsed) event.preventDefault()
})
addEventListener('hashchange', () => location.reload())

void describe().catch(() => {})
// A link from another site must not start a shell by itself.
if (document.referrer.startsWith(`${location.origin}/`)) void start()
else {
  say('')
  button!.hidden = false
}
