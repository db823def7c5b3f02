// A list of devices as a program for the kernel. Cgroups v1 have files for such lists; v2 ask a BPF program (cgroup/dev) whether a
// process may open a device or make its file. bpftool(8) loads programs from object files, which a compiler would make; this program is so
// short that it is put together here.
//
// The kernel gives the program the kind of device, the requested access, and the numbers of the device. The program compares them with
// one entry after the other.

/** `c 1:3 rwm`, as the devices controller of v1 reads it; `a` and `*` stand for all. */
const ENTRY = /^([abc]) (\d+|\*):(\d+|\*) ([rwm]+)$/

const KINDS: Readonly<Record<string, number>> = { b: 1, c: 2 }
const ACCESS: Readonly<Record<string, number>> = { m: 1, r: 2, w: 4 }

/** Instructions of BPF (RFC 9669): the opcodes that are used. */
const LOAD = 0x61
const MOVE = 0xbf
const SET = 0xb7
const AND = 0x57
const SHIFT_RIGHT = 0x77
const UNLESS_EQUAL = 0x55
const EXIT = 0x95

/** Registers: the return value, the kernel's request, the four parts of the request, and a scratch register. */
const [RESULT, REQUEST, KIND, REQUESTED, MAJOR, MINOR, SCRATCH] = [0, 1, 2, 3, 4, 5, 6] as const

type Instruction = readonly [code: number, to: number, from: number, offset: number, value: number]

const returning = (value: 0 | 1): readonly Instruction[] => [
  [SET, RESULT, 0, 0, value],
  [EXIT, 0, 0, 0, 0],
]

function instructions(entries: readonly string[]): Instruction[] {
  return [
    [LOAD, KIND, REQUEST, 0, 0],
    [LOAD, MAJOR, REQUEST, 4, 0],
    [LOAD, MINOR, REQUEST, 8, 0],
    [MOVE, REQUESTED, KIND, 0, 0],
    [SHIFT_RIGHT, REQUESTED, 0, 0, 16],
    [AND, KIND, 0, 0, 0xffff],
    ...entries.flatMap(entryInstructions),
    ...returning(0),
  ]
}

/** Instructions that allow the access if it matches the entry, and otherwise jump to the next entry. */
function entryInstructions(entry: string): Instruction[] {
  const [, kind = '', major, minor, access = ''] = ENTRY.exec(entry) ?? []
  const allowed = access.split('').reduce((bits, letter) => bits | ACCESS[letter]!, 0)
  const compared: (readonly [register: number, value: string | number | undefined])[] = [
    [KIND, KINDS[kind]],
    [MAJOR, major],
    [MINOR, minor],
  ]
  const specified = compared.filter(([, value]) => value !== undefined && value !== '*')
  const rest: Instruction[] = [
    [MOVE, SCRATCH, REQUESTED, 0, 0],
    [AND, SCRATCH, 0, 0, ~allowed],
  ]
  const checks = [...specified, [SCRATCH, 0] as const]
  const yes = returning(1)
  return [
    ...rest,
    ...checks.map(([register, value], index): Instruction => {
      const toNext = checks.length - 1 - index + yes.length
      return [UNLESS_EQUAL, register, 0, toNext, Number(value)]
    }),
    ...yes,
  ]
}

function encoded([code, to, from, offset, value]: Instruction): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeUInt8(code, 0)
  bytes.writeUInt8((from << 4) | to, 1)
  bytes.writeInt16LE(offset, 2)
  bytes.writeInt32LE(value, 4)
  return bytes
}

/** Name of the program, which `bpftool cgroup show` prints. */
const NAME = 'mesos_devices'
const NAMES = ['', '.strtab', '.symtab', 'cgroup/dev', 'license', NAME]
const nameAt = (name: string): number =>
  NAMES.slice(0, NAMES.indexOf(name)).reduce((sum, each) => sum + each.length + 1, 0)

const HEADER_BYTES = 64
const SYMBOL_BYTES = 24

/** An object file (ELF, for hosts of type BPF) with a program that allows these entries only. */
export function deviceProgram(entries: readonly string[]): Buffer {
  const program = Buffer.concat(instructions(entries).map(encoded))
  const symbols = Buffer.alloc(2 * SYMBOL_BYTES)
  symbols.writeUInt32LE(nameAt(NAME), SYMBOL_BYTES)
  // A global function in the third section.
  symbols.writeUInt8(0x12, SYMBOL_BYTES + 4)
  symbols.writeUInt16LE(3, SYMBOL_BYTES + 6)
  symbols.writeBigUInt64LE(BigInt(program.length), SYMBOL_BYTES + 16)
  // Name, type, flags, content, and for the symbol table: the section with the symbols' names, and the index of the first global symbol.
  const sections: (readonly [string, number, number, Buffer, number, number])[] = [
    ['.strtab', 3, 0, Buffer.from(`${NAMES.join('\0')}\0`), 0, 0],
    ['.symtab', 2, 0, symbols, 1, 1],
    ['cgroup/dev', 1, 6, program, 0, 0],
    ['license', 1, 3, Buffer.from('GPL\0'), 0, 0],
  ]
  const contents: Buffer[] = []
  const headers = [Buffer.alloc(HEADER_BYTES)]
  let at = HEADER_BYTES
  for (const [name, type, flags, content, link, info] of sections) {
    const padded = Buffer.concat([content, Buffer.alloc(-content.length & 7)])
    const header = Buffer.alloc(HEADER_BYTES)
    header.writeUInt32LE(nameAt(name), 0)
    header.writeUInt32LE(type, 4)
    for (const [offset, value] of [
      [8, flags],
      [24, at],
      [32, content.length],
      [48, 8],
    ] as const) {
      header.writeBigUInt64LE(BigInt(value), offset)
    }
    header.writeUInt32LE(link, 40)
    header.writeUInt32LE(info, 44)
    if (type === 2) header.writeBigUInt64LE(BigInt(SYMBOL_BYTES), 56)
    headers.push(header)
    contents.push(padded)
    at += padded.length
  }
  const file = Buffer.alloc(HEADER_BYTES)
  // 64 bits, little-endian, an object file for BPF.
  file.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1])
  file.writeUInt16LE(1, 16)
  file.writeUInt16LE(247, 18)
  file.writeUInt32LE(1, 20)
  file.writeBigUInt64LE(BigInt(at), 40)
  file.writeUInt16LE(HEADER_BYTES, 52)
  file.writeUInt16LE(HEADER_BYTES, 58)
  file.writeUInt16LE(headers.length, 60)
  file.writeUInt16LE(1, 62)
  return Buffer.concat([file, ...contents, ...headers])
}
