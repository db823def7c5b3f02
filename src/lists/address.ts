/** `node-1:5051`. The port tells agents on the same machine apart. */
export function addressText(row: {
  readonly hostname?: string | undefined
  readonly port?: number | undefined
}): string {
  const { hostname = '', port } = row
  return port === undefined ? hostname : `${hostname}:${port}`
}
