import { spawnSync } from 'node:child_process'
import t from 'tap'
import { UserError } from '../../../src/base/errors.ts'
import { LogLines } from '../../../src/base/log.ts'
import { createLogger, type LoggerOptions, PipeDestination } from '../../../src/base/logger.ts'

// The text log uses local time. This is 2024-11-23T05:53:02.123456Z.
process.env['TZ'] = 'UTC'
const NOW = 1_732_341_182_123.456

function make(options: Partial<LoggerOptions> = {}) {
  const lines: string[] = []
  const destination = { write: (line: string) => void lines.push(line) }
  const log = createLogger({
    level: 'info',
    format: 'text',
    name: 'mesos-master',
    destination,
    now: () => NOW,
    ...options,
  })
  return { log, lines }
}

t.test('a text record is one line in the format of glog', async t => {
  const { log, lines } = make()
  log
    .child({ actor: 'master' })
    .info({ agent_id: 'S1', pid: 'slave(1)@1.2.3.4:5051' }, 'registered')
  log.warn('disk is filling up')
  log.debug('below the level')
  log.child({ actor: 'a' }).child({ n: 1 }).error({ m: 2 }, 'both bindings')
  t.same(lines, [
    'I1123 05:53:02.123456 master: registered agent_id=S1 pid=slave(1)@1.2.3.4:5051\n',
    'W1123 05:53:02.123456 mesos-master: disk is filling up\n',
    'E1123 05:53:02.123456 a: both bindings n=1 m=2\n',
  ])
})

t.test('fields of all types are printed', async t => {
  const { log, lines } = make()
  const circle: Record<string, unknown> = {}
  circle['self'] = circle
  log.info(
    {
      number: 1.5,
      yes: true,
      nothing: null,
      absent: undefined,
      big: 3n,
      blank: 'two words',
      empty: '',
      quote: 'a"b',
      id: { value: 'F-0000' },
      object: { a: [1] },
      bytes: new Uint8Array(3),
      circle,
      long: 'x'.repeat(3_000),
    },
    'all',
  )
  t.equal(
    lines
      .join('')
      .replace(/^.*?: /, '')
      .replace(/x{2000}…/, '<cut>'),
    'all number=1.5 yes=true nothing=null big=3 blank="two words" empty="" quote="a\\"b" ' +
      'id=F-0000 object={"a":[1]} bytes=<3 bytes> circle=<object> long=<cut>\n',
  )
})

t.test('untrusted text cannot forge a record', async t => {
  const { log, lines } = make()
  log.info({ name: 'x\nE1123 forged', esc: '\u001b[2J\u009b' }, 'hello\nI1123 forged')
  t.equal(lines.join('').split('\n').length, 2)
  t.notMatch(lines[0], /\p{Cc}(?!$)/u)
  t.match(lines[0], 'hello\\nI1123 forged name="x\\nE1123 forged" esc="\\u001b[2J\\u009b"')
})

t.test('a record of an error has its stack; that of a UserError has its hint', async t => {
  const { log, lines } = make()
  const bug = new Error('boom', { cause: new TypeError('because') })
  const user = new UserError('path_missing', 'no /x', { hint: 'Create it.' })
  log.error({ err: bug }, 'failed')
  log.error(bug, 'the error alone')
  log.error({ error: user }, 'refused')
  t.match(lines[0], /: failed err=boom\n {4}Error: boom\n {8}at /)
  t.match(lines[0], /\n {4}caused by\n {4}TypeError: because\n {8}at /)
  t.match(lines[1], /: the error alone err=boom\n {4}Error: boom\n/)
  t.equal(lines[2]?.replace(/^.*?: /, ''), 'refused error="no /x"\n    Create it.\n')
})

t.test('a field of several lines is below its record, and cannot fake a record', async t => {
  const field = { id: 'x', last_events: new LogLines(['one', 'two\nE1123 forged']) }
  const { log, lines } = make()
  log.error(field, 'failed')
  t.equal(
    lines[0]?.replace(/^.*?: /, ''),
    'failed id=x\n    last_events:\n      one\n      two\\nE1123 forged\n',
  )
  const json = make({ format: 'json' })
  json.log.error(field, 'failed')
  t.match(JSON.parse(json.lines[0]!), { id: 'x', last_events: ['one', 'two\nE1123 forged'] })
})

t.test("the format json is pino's", async t => {
  const { log, lines } = make({ format: 'json' })
  const child = log.child({ actor: 'master' })
  child.info({ agent_id: { value: 'S1' } }, 'registered')
  child.debug('below the level')
  child.error({ err: new Error('boom'), other: new TypeError('odd') }, 'failed')
  log.warn('plain')
  const [first, second, third, ...rest] = lines.map(line => JSON.parse(line) as object)
  t.same(rest, [])
  t.same(first, {
    level: 30,
    time: Math.floor(NOW),
    name: 'mesos-master',
    actor: 'master',
    agent_id: { value: 'S1' },
    msg: 'registered',
  })
  t.match(second, {
    level: 50,
    err: { type: 'Error', message: 'boom', stack: /at / },
    other: { type: 'TypeError', message: 'odd' },
  })
  t.match(third, { level: 40, msg: 'plain' })
  t.equal(child.level, 'info')
})

t.test('the level silent drops all records', async t => {
  for (const format of ['text', 'json'] as const) {
    const { log, lines } = make({ format, level: 'silent' })
    log.error({ a: 1 }, 'nobody hears')
    t.same(lines, [])
  }
})

t.test('the last records before a crash are written', async t => {
  if (process.argv[2] === 'die') {
    const log = createLogger({ level: 'info', format: 'text', name: 'dying' })
    for (let i = 0; i < 1_000; i++) log.info({ i, filler: 'x'.repeat(100) }, 'last words')
    process.kill(process.pid, 'SIGKILL')
  }
  const child = spawnSync(process.execPath, [...process.execArgv, process.argv[1]!, 'die'])
  t.equal(child.signal, 'SIGKILL')
  t.equal(String(child.stderr).match(/dying: last words i=\d+/g)?.length, 1_000)
})

t.test('the level changes for a log and all its children', async t => {
  for (const format of ['text', 'json'] as const) {
    const { log, lines } = make({ format, level: 'warn' })
    const child = log.child({ actor: 'a' })
    child.info('before')
    log.setLevel!('debug')
    t.equal(child.level, 'debug')
    child.debug('during')
    child.setLevel!('error')
    log.warn('after')
    child.child({ n: 1 }).error('always')
    t.equal(lines.length, 2, format)
    t.match(lines[0], 'during')
    t.match(lines[1], 'always')
  }
})

t.test('a blocked reader is waited for once, and its lost lines are counted', async t => {
  let room = 10
  let waits = 0
  let read = ''
  const pipe = new PipeDestination(
    bytes => {
      if (room === 0) throw Object.assign(new Error('full'), { code: 'EAGAIN' })
      const taken = Buffer.from(bytes).subarray(0, room)
      read += taken.toString()
      room -= taken.length
      return taken.length
    },
    () => void waits++,
  )
  pipe.write('first\n')
  pipe.write('second is cut in two\n')
  t.equal(waits, 199)
  for (let i = 0; i < 50; i++) pipe.write(`${i}\n`)
  t.equal(waits, 199, 'no more waits')
  room = 10_000
  pipe.write('again\n')
  t.equal(read, 'first\nseco\n(51 lines were lost: standard error was not read)\nagain\n')
  room = 3
  pipe.write('all\n')
  room = 10_000
  pipe.write('well\n')
  t.match(read, /all\n\(1 lines were lost: standard error was not read\)\nwell\n$/)
})

t.test('ambiguous values are quoted', async t => {
  const { log, lines } = make()
  const text = (fields: object) => {
    log.info(fields, 'm')
    return lines.pop()!.replace(/^.*?: m/, '')
  }
  t.equal(text({ a: 'x=y' }), ' a="x=y"\n')
  t.equal(text({ a: 'x\ty' }), ' a="x\\ty"\n')
  t.equal(text({ a: 'x\u007f' }), ' a="x\\u007f"\n')
  t.equal(text({ a: { value: 'two words' } }), ' a="two words"\n')
  t.equal(text({ a: { value: 1 } }), ' a={"value":1}\n')
  t.equal(text({ a: { value: 'x', more: 1 } }), ' a={"value":"x","more":1}\n')
  t.equal(text({ a: { name: 'x' } }), ' a={"name":"x"}\n')
  t.equal(text({ a: {} }), ' a={}\n')
  t.equal(text({ a: { toJSON: () => undefined } }), ' a=\n')
  t.equal(text({ a: 'x'.repeat(2_000) }), ` a=${'x'.repeat(2_000)}\n`)
  t.equal(text({ a: 'x'.repeat(2_001) }), ` a=${'x'.repeat(2_000)}…\n`)
})

t.test('all parts of the time have two digits, and the microseconds six', async t => {
  const now = Date.UTC(2024, 0, 2, 3, 4, 5) + 6.007
  const { log, lines } = make({ level: 'debug', now: () => now })
  log.debug('early')
  t.strictSame(lines, ['D0102 03:04:05.006007 mesos-master: early\n'])
})

t.test('only errors among the causes are shown, and the hint of each', async t => {
  const { log, lines } = make()
  const below = new UserError('path_missing', 'no /x', { hint: 'Create it.\nThen go on.' })
  const bug = new Error('boom', { cause: below })
  bug.stack = 'Error: boom'
  log.error({ bug }, 'failed')
  const odd = new Error('odd', { cause: 'a text' })
  delete odd.stack
  log.error({ odd }, 'failed')
  log.error({ plain: new UserError('timeout') }, 'failed')
  t.strictSame(
    lines.map(line => line.replace(/^.*?: /, '')),
    [
      'failed bug=boom\n    Error: boom\n    caused by\n    Create it.\n    Then go on.\n',
      'failed odd=odd\n    odd\n',
      'failed plain="The request timed out."\n',
    ],
  )
})

t.test('the files get each line with its level, and the tail gets all of them', async t => {
  for (const format of ['text', 'json'] as const) {
    const tail: string[] = []
    const files: [string, string][] = []
    const { log, lines } = make({
      format,
      tail: { write: line => void tail.push(line) },
      files: { write: (line, level) => void files.push([line, level]) },
    })
    for (const level of ['debug', 'error', 'info', 'warn'] as const) log[level]({ n: 1 }, 'm')
    t.equal(lines.length, 3)
    t.strictSame(tail, lines)
    t.strictSame(
      files,
      lines.map((line, at) => [line, ['error', 'info', 'warn'][at]]),
    )
    const only: string[] = []
    make({ format, tail: { write: line => void only.push(line) } }).log.info('m')
    t.equal(only.length, 1)
  }
})

t.test('a line that a full disk refuses is left out, and the next one is written', async t => {
  let isFull = true
  let read = ''
  const pipe = new PipeDestination(
    bytes => {
      if (isFull) throw Object.assign(new Error('no space'), { code: 'ENOSPC' })
      read += Buffer.from(bytes).toString()
      return bytes.length
    },
    () => t.fail('waiting does not help'),
  )
  pipe.write('one\n')
  isFull = false
  pipe.write('two\n')
  t.equal(read, 'two\n')
})

t.test('a reader that is slow for less than a second gets everything', async t => {
  let waits = 0
  let read = ''
  const pipe = new PipeDestination(
    bytes => {
      if (waits < 150) throw Object.assign(new Error('full'), { code: 'EAGAIN' })
      read += Buffer.from(bytes).toString()
      return bytes.length
    },
    () => void waits++,
  )
  pipe.write('one\n')
  pipe.write('two\n')
  t.equal(read, 'one\ntwo\n')
})
