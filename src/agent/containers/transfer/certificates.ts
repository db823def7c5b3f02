// The certificates that servers are checked against: those of this host, as for curl, and those that Docker has for a registry.

import { readdir, readFile, stat } from 'node:fs/promises'
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { Environment } from './proxies.ts'

/** Where systems keep all certificates in one file: Debian and Alpine, Fedora and RHEL, openSUSE, others. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
/** Matches the hashed file names by which OpenSSL finds certificates in a directory. */
const HASHED = /\/[\da-f]{8}\.\d+$/

/** One certificate in a file that may have many. */
const CERTIFICATE = /-----BEGIN ((?:X509 |TRUSTED )?CERTIFICATE)-----[^-]+-----END \1-----/g

interface CachedContext {
  readonly stamp: string
  readonly context: SecureContext
}

export class Certificates {
  readonly #env: Environment
  readonly #registries: string
  /** Cached TLS contexts by registry; '' for all other servers. Reading the host's certificates blocks the process for some 50 ms. */
  readonly #cache = new Map<string, CachedContext>()

  /** `registries` is Docker's directory, with a directory for each registry. */
  constructor(env: Environment, registries = '/etc/docker/certs.d') {
    this.#env = env
    this.#registries = registries
  }

  /**
   * The TLS context for a server. Changed files are read again, so a new certificate needs no restart. `registry` is a host, with its port
   * if one is given.
   */
  async for(registry?: string): Promise<SecureContext> {
    const { NODE_EXTRA_CA_CERTS: extra } = this.#env
    const own = registry === undefined ? [] : await filesIn(`${this.#registries}/${registry}`)
    const store = await this.#store()
    const more = [...(extra ? await present([extra]) : []), ...own]
    const stamp = (await Promise.all([...store, ...more].map(stampOf))).join(' ')
    const key = own.length === 0 ? '' : registry!
    const cached = this.#cache.get(key)
    if (cached?.stamp === stamp) return cached.context
    const context = await contextOf(store, more)
    this.#cache.set(key, { stamp, context })
    return context
  }

  /** Files and directories with trusted certificate authorities: those that environment variables name, or else the host's. */
  async #store(): Promise<string[]> {
    const { CURL_CA_BUNDLE, SSL_CERT_FILE, SSL_CERT_DIR = '' } = this.#env
    const named = [CURL_CA_BUNDLE, SSL_CERT_FILE, ...SSL_CERT_DIR.split(':')]
    const given = [...new Set(named.flatMap(path => (path ? [path] : [])))]
    return given.length > 0 ? given : (await present(BUNDLES)).slice(0, 1)
  }
}

/** Empty if there is no such directory. */
async function filesIn(directory: string): Promise<string[]> {
  const names = await readdir(directory).catch(() => [])
  return names.toSorted((a, b) => (a < b ? -1 : 1)).map(name => `${directory}/${name}`)
}

async function present(paths: readonly string[]): Promise<string[]> {
  const found = await Promise.all(paths.map(path => stat(path).catch(() => undefined)))
  return paths.filter((_, i) => found[i]?.isFile())
}

async function stampOf(path: string): Promise<string> {
  const { ino, size, mtimeMs } = await readable(path, stat(path))
  return `${path}:${ino}:${size}:${mtimeMs}`
}

/** Builds a TLS context. `more` follows Docker's layout: authorities are `*.crt`, and a client certificate is `*.cert`, beside its `*.key`. */
async function contextOf(
  store: readonly string[],
  more: readonly string[],
): Promise<SecureContext> {
  const having = (ending: string): Promise<string[]> =>
    textsOf(more.filter(path => path.endsWith(ending)))
  const own = { cert: await having('.cert'), key: await having('.key') }
  const authorities = more.filter(path => !/\.(cert|key)$/.test(path))
  const texts = await textsOf([...store, ...authorities])
  // The same authority is often in several files, and each copy would be read.
  const ca = new Set([
    ...(store.length === 0 ? rootCertificates : []),
    ...texts.flatMap(text => text.match(CERTIFICATE) ?? []),
  ])
  return createSecureContext({ ca: [...ca], ...(own.cert.length > 0 && own) })
}

/** The contents of files, and of the certificates in directories. */
async function textsOf(paths: readonly string[]): Promise<string[]> {
  const texts = paths.map(async path => {
    if (!(await readable(path, stat(path))).isDirectory()) {
      return [await readable(path, readFile(path, 'utf8'))]
    }
    const hashed = (await filesIn(path)).filter(file => HASHED.test(file))
    // A link may still point to a certificate that was removed.
    return Promise.all(hashed.map(file => readFile(file, 'utf8').catch(() => '')))
  })
  return (await Promise.all(texts)).flat()
}

async function readable<T>(path: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    const why = `the agent cannot read the certificates in ${path}: ${messageOf(error)}`
    throw new UserError('invalid_value', why, { cause: error })
  }
}
