// Finds the registry of an image from `--docker_registry` and the image's name. Pure.

import { UserError } from '../../../base/errors.ts'
import type { Reference } from '../spec/image-reference.ts'

export const DOCKER_HUB = 'https://registry-1.docker.io'
/** Names of Docker Hub in image names and files with credentials. */
const HUB_NAMES: ReadonlySet<string> = new Set([
  'docker.io',
  'index.docker.io',
  'registry-1.docker.io',
])

/** An image in a registry. */
export interface Remote {
  /** The URL up to `/v2/`. */
  readonly base: string
  /** Host, with the port if there is one. */
  readonly host: string
  /** The registry uses TLS. Then redirects to hosts without TLS are refused. */
  readonly isSecure: boolean
  readonly repository: string
  /** The image's tag or digest. */
  readonly version: string
}

/** Why a text is not the URL of a registry. Undefined if it is one. */
export function validateRegistryUrl(text: string): string | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (!url || !/^https?:$/.test(url.protocol)) return `'${text}' is not an http or https URL`
  if (url.username !== '' || url.password !== '') {
    return 'the URL must not contain credentials; use --docker_config'
  }
  return url.search === '' && url.hash === ''
    ? undefined
    : `'${text}' must not have a query or a fragment`
}

/** An image's name begins with a registry if its first part looks like a host. Other images are in the registry `--docker_registry`. */
export function resolveRemote({ name, tag, digest }: Reference, registry: string): Remote {
  const slash = name.indexOf('/')
  const first = slash === -1 ? '' : name.slice(0, slash)
  const isHost = /[.:]/.test(first) || first === 'localhost'
  const defaultUrl = new URL(registry)
  const url = isHost && first !== defaultUrl.host ? urlOf(first) : defaultUrl
  const path = isHost ? name.slice(slash + 1) : name
  const isOfficial = isHub(url.host) && !path.includes('/')
  return {
    base: `${url.origin}${url.pathname.replace(/\/+$/, '')}`,
    host: url.host,
    isSecure: url.protocol === 'https:',
    repository: isOfficial ? `library/${path}` : path,
    version: digest ?? tag ?? 'latest',
  }
}

export const isHub = (host: string): boolean => HUB_NAMES.has(host)

/** As with Docker, only registries on this host are used without TLS. */
function urlOf(host: string): URL {
  if (isHub(host)) return new URL(DOCKER_HUB)
  const isLocal = /^(?:localhost|127(?:\.\d{1,3}){3})(?::|$)/.test(host)
  const text = `${isLocal ? 'http' : 'https'}://${host}`
  if (URL.canParse(text)) return new URL(text)
  throw new UserError('invalid_value', `'${host}' is not a valid registry host`)
}
