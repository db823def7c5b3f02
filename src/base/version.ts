// The version of the program, and of the interface that it serves over HTTP.

/** A test checks that package.json has the same version. */
export const VERSION = '0.2.0'

/** The version of Mesos whose HTTP API is served. Clients read it to decide which features to use. */
export const MESOS_VERSION = '1.12.0'

/** The response of `/version` and GET_VERSION. */
export interface VersionInfo {
  readonly version: string
  /** This program's own version. */
  readonly git_tag: string
  readonly build_date?: string
  /** Seconds since the epoch. */
  readonly build_time?: number
  readonly build_user?: string
  readonly git_sha?: string
}

/** `scripts/dev/build.js` puts the values here. Undefined when the sources run without that build. */
declare const BUILD: string | undefined

export const VERSION_INFO: VersionInfo = {
  version: MESOS_VERSION,
  git_tag: `mesos-ts-${VERSION}`,
  ...(typeof BUILD !== 'undefined' && JSON.parse(BUILD)),
}

/** What `--version` prints after the command's name: `0.2.0 (commit 1a2b3c4d)`. */
export const VERSION_TEXT = VERSION_INFO.git_sha
  ? `${VERSION} (commit ${VERSION_INFO.git_sha.slice(0, 8)})`
  : VERSION
