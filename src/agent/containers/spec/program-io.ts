// Input and output of an interactive program.

/** Size of a terminal, in characters. */
export interface WindowSize {
  readonly rows: number
  readonly columns: number
}

/** The kernel stores a terminal's rows and columns in 16 bits each. */
export const MAX_WINDOW = 65_535

export interface Output {
  readonly stream: 'STDOUT' | 'STDERR'
  readonly data: Uint8Array
}

export interface Input {
  /** Resolves when there is room for more. Data that the program does not read is dropped. */
  write(data: Uint8Array): Promise<void>
  /** Tells the program that its input has ended. A terminal is sent ^D, as a user would type it. */
  end(): void
  /** Does nothing if the program has no terminal. */
  resize(size: WindowSize): Promise<void>
  /** Detaches the writer. The program gets no end of input. */
  close(): void
}

/**
 * The output of a program, for one reader. Nothing is lost: the program has to wait while the reader does not read. Ends when the program
 * and all processes that it started have ended.
 */
export type Outputs = AsyncIterable<Output>
