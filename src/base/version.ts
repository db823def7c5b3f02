// The version of the program, and of the interface that it serves over HTTP.

/** A test checks that package.json has the same version. */
export const VERSION = '0.1.0'

/** The version of Mesos whose HTTP API is served. Clients read it to find out what they may ask for. */
export const MESOS_VERSION = '1.12.0'

/** The answer of `/version` and GET_VERSION. */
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

/** `scripts/dev/build.js` puts the values here. They are missing in a program that runs without being built. */
declare const BUILD: string | undefined

export const VERSION_INFO: VersionInfo = {
  version: MESOS_VERSION,
  git_tag: `mesos-ts-${VERSION}`,
  ...(typeof BUILD !== 'undefined' && JSON.parse(BUILD)),
}
