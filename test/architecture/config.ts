// The house rules as data, and nothing but data: which folder stands on which floor, which files touch the world,
// what is forbidden elsewhere and what to use in its place. docs/internals/architecture.md says why.

/** A room: its folder, its floor (imports go down only), and rooms of the same floor that it may enter. */
export interface Room {
  readonly folder: string
  readonly floor: number
  readonly alsoImports?: readonly string[]
}

export const ROOMS: readonly Room[] = [
  // What the package exports: nothing here may import it.
  { folder: 'src/package', floor: 7 },
  // The commands wire everything together, the dashboard included.
  {
    folder: 'src/cli',
    floor: 6,
    alsoImports: ['src/web', 'src/services', 'src/compose', 'src/jobs'],
  },
  { folder: 'src/compose', floor: 6, alsoImports: ['src/services'] },
  { folder: 'src/services', floor: 6 },
  { folder: 'src/jobs', floor: 6 },
  { folder: 'src/web', floor: 6 },
  // The demo starts whole clusters.
  { folder: 'examples', floor: 6, alsoImports: ['src/cli'] },
  { folder: 'src/master', floor: 5 },
  { folder: 'src/agent', floor: 5 },
  { folder: 'src/framework', floor: 5 },
  { folder: 'src/naming', floor: 5 },
  { folder: 'src/log', floor: 4 },
  { folder: 'src/failover', floor: 4, alsoImports: ['src/log'] },
  { folder: 'src/detector', floor: 4 },
  { folder: 'src/resources', floor: 3 },
  { folder: 'src/lists', floor: 3 },
  { folder: 'src/messages', floor: 2 },
  { folder: 'src/zookeeper', floor: 2 },
  { folder: 'src/actors', floor: 1 },
  { folder: 'src/base', floor: 0 },
]

/** The simulator stands beside the floors: it may import any of them, and only these may import it. */
export const SIMULATOR = 'src/sim'
export const SIMULATOR_USERS: readonly string[] = [
  'src/sim/',
  'src/package/sim.ts',
  'examples/demo/virtual/',
  'test/',
  'bench/',
]

/** The only folders that may touch the world, and what for. */
export const WORLD: Readonly<Record<string, string>> = {
  'src/base/output/': 'writes the log to the process’ output',
  'src/actors/system/': 'the clock, entropy, sockets and files of a real process',
  'src/log/disk/': 'files of the replicated log',
  'src/log/inspect/': 'reads the files of a log that another process may be writing',
  'src/framework/process/': 'the process of a framework: its command line, signals and parent',
  'src/agent/machine/': 'the operating system: disk, processes, programs',
  'src/agent/gc/': 'removes old sandboxes',
  'src/agent/executors/checks/': 'asks tasks over the network, and by programs',
  'src/agent/containers/launchers/': 'processes, control groups, mounts',
  'src/agent/containers/guard/': 'processes, and the records of containers',
  'src/agent/containers/docker/': 'records and control groups of Docker containers',
  'src/agent/containers/fetcher/': 'downloads, their cache, and programs that fill sandboxes',
  'src/agent/containers/transfer/': 'asks web and FTP servers, and reads certificates',
  'src/agent/containers/images/': 'image files, registries, and root file systems',
  'src/agent/containers/logger/': 'FIFOs and files with the output of containers',
  'src/agent/containers/networks/': 'network namespaces, their records, and CNI plugins',
  'src/sim/': 'waits for the end of a turn before virtual time moves',
  'src/cli/': 'commands connect the real world with the actors',
  'src/web/': 'the page runs in a browser, and its files are read from dist',
  'examples/': 'programs of users',
}

/** A thing that reads or changes the world behind the reader's back. */
export interface Forbidden {
  readonly name: string
  /** Matched against code without comments and without the contents of strings. */
  readonly pattern: RegExp
  readonly instead: string
}

const CLOCK = 'take a Clock (src/actors/clock.ts) and call its now()'
const DELAY = "use the actor's delay(), or a Clock's"
const CHANCE = 'take a Random (src/base/random.ts)'

export const FORBIDDEN_GLOBALS: readonly Forbidden[] = [
  { name: 'Date.now', pattern: /\bDate\s*\.\s*now\b/, instead: CLOCK },
  { name: 'new Date()', pattern: /\bnew\s+Date\s*(\(\s*\)|(?!\s*\())/, instead: CLOCK },
  { name: 'performance', pattern: /(?<![.\w])performance\s*\./, instead: CLOCK },
  { name: 'process.hrtime', pattern: /\bprocess\s*\.\s*hrtime\b/, instead: CLOCK },
  { name: 'Math.random', pattern: /\bMath\s*\.\s*random\b/, instead: CHANCE },
  {
    name: 'crypto.randomUUID',
    pattern: /\brandomUUID\b/,
    instead: `${CHANCE} and call its uuid()`,
  },
  { name: 'crypto.randomBytes', pattern: /\brandomBytes\b|\bgetRandomValues\b/, instead: CHANCE },
  { name: 'setTimeout', pattern: /(?<!\.)\bsetTimeout\b/, instead: DELAY },
  { name: 'setInterval', pattern: /(?<!\.)\bsetInterval\b/, instead: DELAY },
  { name: 'setImmediate', pattern: /(?<!\.)\bsetImmediate\b/, instead: DELAY },
]

/** Node's modules that reach the world, without their `node:` prefix; what begins so is meant too (`fs/promises`). */
export const FORBIDDEN_MODULES: Readonly<Record<string, string>> = {
  fs: 'take a Storage or a FileSystem',
  child_process: 'take Processes',
  net: 'take a Transport',
  tls: 'take a Transport',
  dgram: 'take a Transport',
  dns: 'take a Transport',
  http: 'declare a route on the actor',
  https: 'declare a route on the actor',
  timers: DELAY,
  perf_hooks: CLOCK,
}

/** Files that nobody imports because a tool or the shell starts them. */
export const ENTRY_POINTS: readonly RegExp[] = [
  /^src\/cli\/bin\/[^/]+\.ts$/,
  /^src\/package\/[^/]+\.ts$/,
  /^src\/cli\/start\.ts$/,
  /^src\/web\/page\/main\.tsx$/,
  /^src\/web\/page\/terminal\/main\.ts$/,
  /^src\/web\/page\/schedulers\/(services|jobs)\/main\.tsx$/,
  /^examples\/[^/]+\/(main|executor)\.ts$/,
  /^bench\/main\.ts$/,
  /\.test\.tsx?$/,
  /^test\/(sim|chaos)\/main\.ts$/,
  /^test\/chaos\/agent\/executor\.ts$/,
  /^test\/types\//,
]

/** Packages used without an import: by a command, by the compiler, or (the last) in source that a test builds. */
export const TOOLS: readonly string[] = [
  '@dcos/mesos-client',
  '@biomejs/biome',
  '@stryker-mutator/instrumenter',
  '@types/node',
  '@types/node-zookeeper-client',
  '@types/ws',
  '@types/yauzl',
  'dts-bundle-generator',
  'oxlint',
  'oxlint-tsgolint',
  'typescript',
  'mesos-framework',
  'preact-render-to-string',
]
