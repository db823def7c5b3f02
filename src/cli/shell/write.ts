// Writes large output to standard output or standard error, with backpressure.

/** Resolves when there is room for more. */
export async function write(stream: NodeJS.WriteStream, bytes: Uint8Array | string): Promise<void> {
  if (!stream.write(bytes)) await new Promise<void>(resolve => stream.once('drain', resolve))
}
