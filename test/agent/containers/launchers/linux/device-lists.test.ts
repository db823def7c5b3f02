// Device allow lists: the files of cgroups v1, and the BPF program of v2.

import childProcess from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import t from 'tap'
import {
  DeviceFiles,
  DevicePrograms,
} from '../../../../../src/agent/containers/launchers/linux/device-lists.ts'
import { deviceProgram } from '../../../../../src/agent/containers/launchers/linux/device-program.ts'
import type { Cgroups } from '../../../../../src/agent/containers/spec/cgroups.ts'
import { replace } from '../../../fake-host.ts'

/** The sections of an ELF file by their names, as elf(5) describes them. */
function sectionsOf(file: Buffer) {
  const [first, size] = [Number(file.readBigUInt64LE(40)), file.readUInt16LE(58)]
  const all = Array.from({ length: file.readUInt16LE(60) }, (_, index) => {
    const header = file.subarray(first + index * size)
    const [flags, at, length, align, entry] = [8, 24, 32, 48, 56].map(offset =>
      Number(header.readBigUInt64LE(offset)),
    )
    const [name, type, link, info] = [0, 4, 40, 44].map(offset => header.readUInt32LE(offset))
    const content = file.subarray(at, at! + length!)
    return { name: name!, at: at!, content, facts: { type, flags, link, info, align, entry } }
  })
  const names = all[file.readUInt16LE(62)]!.content.toString('latin1')
  const nameAt = (at: number): string => names.slice(at).split('\0')[0]!
  return { nameAt, sections: new Map(all.map(section => [nameAt(section.name), section])) }
}

/** Runs the program of an object file as the kernel would (RFC 9669), for a question such as `c 1:3 rw`. */
function allows(file: Buffer, question: string): boolean {
  const program = sectionsOf(file).sections.get('cgroup/dev')!.content
  const [kind, major, minor, access] = question.split(/[ :]/) as [string, string, string, string]
  const bits = access.split('').reduce((sum, letter) => sum + 2 ** 'mrw'.indexOf(letter), 0)
  const context = [(bits << 16) | (kind === 'b' ? 1 : 2), Number(major), Number(minor)]
  const registers = new Map<number, number>()
  const read = (register: number): number => {
    if (!registers.has(register)) throw new Error(`register ${register} has no value`)
    return registers.get(register)!
  }
  for (let at = 0; ; at += 8) {
    const [code, to, from] = [program.readUInt8(at), program[at + 1]! & 15, program[at + 1]! >> 4]
    const [offset, value] = [program.readInt16LE(at + 2), program.readInt32LE(at + 4)]
    if (code === 0x95) return read(0) === 1
    if (code === 0x55 && offset >= 0) at += read(to) === value ? 0 : 8 * offset
    else if (code === 0x61 && from === 1) registers.set(to, context[offset / 4]!)
    else if (code === 0xbf) registers.set(to, read(from))
    else if (code === 0xb7) registers.set(to, value)
    else if (code === 0x57) registers.set(to, read(to) & value)
    else if (code === 0x77) registers.set(to, read(to) >>> value)
    else throw new Error(`instruction ${code} is refused`)
  }
}

t.test('the BPF program allows exactly the listed devices', async t => {
  const cases: [entries: string[], allowed: string[], refused: string[]][] = [
    [[], [], ['c 1:3 r']],
    [['c 1:3 rwm'], ['c 1:3 r', 'c 1:3 rwm'], ['b 1:3 r', 'c 2:3 r', 'c 1:4 r', 'c 3:1 r']],
    [['b 259:10 r'], ['b 259:10 r'], ['b 259:10 w', 'b 259:10 rw', 'b 259:10 m', 'c 259:10 r']],
    [['c 136:* rw'], ['c 136:0 w', 'c 136:77 rw'], ['c 137:0 r', 'c 136:0 m']],
    [['c *:5 w'], ['c 1:5 w', 'c 9:5 w'], ['c 1:6 w', 'c 1:5 r']],
    [['a *:* m'], ['b 8:0 m', 'c 1:3 m'], ['b 8:0 r', 'c 1:3 w']],
    [
      ['c *:* m', 'c 1:3 r', 'b 8:* w'],
      ['c 5:5 m', 'c 1:3 r', 'b 8:1 w'],
      ['c 1:3 w', 'b 8:1 m'],
    ],
    [['xc 1:3 r', 'c 1:3 rx', 'c 1 r'], [], ['c 1:3 r']],
  ]
  for (const [entries, allowed, refused] of cases) {
    const file = deviceProgram(entries)
    const answers = [...allowed, ...refused].filter(question => allows(file, question))
    t.strictSame(answers, allowed, entries.join())
  }
})

t.test('the program is in an object file that bpftool can load', async t => {
  const file = deviceProgram(['c 1:3 rwm'])
  t.equal(file.toString('latin1', 0, 7), '\x7fELF\x02\x01\x01')
  const [relocatable, bpf] = [1, 247]
  t.strictSame(
    [16, 18, 20, 52].map(at => file.readUInt16LE(at)),
    [relocatable, bpf, 1, 64],
  )
  const { sections, nameAt } = sectionsOf(file)
  const plain = { flags: 0, link: 0, info: 0, align: 8, entry: 0 }
  t.strictSame(Object.fromEntries([...sections].map(([name, { facts }]) => [name, facts])), {
    '': { ...plain, type: 0, align: 0 },
    '.strtab': { ...plain, type: 3 },
    '.symtab': { ...plain, type: 2, link: 1, info: 1, entry: 24 },
    'cgroup/dev': { ...plain, type: 1, flags: 6 },
    license: { ...plain, type: 1, flags: 3 },
  })
  t.ok([...sections.values()].every(({ at }) => at % 8 === 0))
  t.equal(String(sections.get('license')!.content), 'GPL\0')
  const symbol = sections.get('.symtab')!.content.subarray(24)
  t.strictSame(
    [nameAt(symbol.readUInt32LE(0)), symbol[4], symbol.readUInt16LE(6), symbol.length],
    ['mesos_devices', 0x12, 3, 24],
  )
  t.equal(Number(symbol.readBigUInt64LE(16)), sections.get('cgroup/dev')!.content.length)
})

t.test('v2: the new device program is attached before the old one is detached', async t => {
  const top = t.testdir({ a: {} })
  const calls: string[] = []
  const loaded: { readonly path: string; readonly file: Buffer }[] = []
  let shown = ''
  replace(t, childProcess, 'execFileSync', (tool: string, words: string[], options: object) => {
    t.strictSame(options, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
    if (words[1] === 'load') loaded.push({ path: words[2]!, file: readFileSync(words[2]!) })
    const line = [tool, ...words].join(' ').replace(/\S*\/program /, 'FILE ')
    calls.push(line.replace(/\/sys\/fs\/bpf\/mesos-devices-\w{6} /, 'PIN '))
    return words[0] === '--json' ? shown : ''
  })
  const lists = new DevicePrograms({
    bpftool: 'bpftool',
    groupOf: id => `/groups/${id}`,
    recordOf: id => `${top}/${id}/devices`,
  })
  const attaching = [
    'bpftool prog load FILE PIN type cgroup/dev',
    'bpftool cgroup attach /groups/a device pinned PIN multi',
  ]
  t.strictSame(lists.controllers, [])
  lists.begin('a', ['c 1:3 rwm', 'c 1:5 r'])
  t.strictSame(calls.splice(0), attaching)
  shown = '[{"id":7,"attach_type":"cgroup_device"},{"id":8,"attach_type":"cgroup_inet_egress"}]'
  lists.change('a', ['c 195:0 rw'], ['c 1:5 r'])
  const show = 'bpftool --json cgroup show /groups/a'
  const detach = 'bpftool cgroup detach /groups/a device id 7'
  t.strictSame(calls.splice(0), [show, ...attaching, detach])
  t.strictSame(lists.allowed('a'), ['c 1:3 rwm', 'c 195:0 rw'])
  const answers = ['c 1:3 w', 'c 1:5 r', 'c 195:0 w'].map(it => allows(loaded[1]!.file, it))
  t.strictSame(answers, [true, false, true])
  shown = ''
  lists.change('a', [], [])
  t.strictSame(calls.splice(0), [show, ...attaching])
  lists.begin('trial', [])
  t.strictSame(readdirSync(top), ['a'], 'the trial at the start has no records')
  for (const { path } of loaded) t.notOk(existsSync(dirname(path)))
})

t.test('v1: all devices are denied first, and then some are allowed', async t => {
  const written: string[] = []
  const of = (id: string, controller: string) => ({
    write: (file: string, value: string) => written.push(`${id} ${controller} ${file} ${value}`),
    read: () => 'c 1:3 rwm\nc 1:5 r\n',
  })
  const lists = new DeviceFiles({ of } as unknown as Cgroups)
  await lists.begin('a', ['c 1:3 rwm'])
  await lists.change('a', ['c 1:5 r'], ['c 1:7 r'])
  t.strictSame(written, [
    'a devices devices.deny a',
    'a devices devices.allow c 1:3 rwm',
    'a devices devices.allow c 1:5 r',
    'a devices devices.deny c 1:7 r',
  ])
  t.strictSame(
    [lists.controllers, await lists.allowed('a')],
    [['devices'], ['c 1:3 rwm', 'c 1:5 r']],
  )
})
