// Detects archive formats by file name.

/** `gz` is a single compressed file. */
export type ArchiveFormat = 'tar' | 'zip' | 'gz'

const FORMATS: readonly (readonly [RegExp, ArchiveFormat])[] = [
  [/\.(tar|tgz|tbz2|txz|tar\.(gz|bz2|xz|zst))$/i, 'tar'],
  [/\.zip$/i, 'zip'],
  [/\.gz$/i, 'gz'],
]

/** `name` is the file's name in the sandbox. Undefined if the file is not an archive. */
export const archiveFormatOf = (name: string): ArchiveFormat | undefined =>
  FORMATS.find(([ending]) => ending.test(name))?.[1]
