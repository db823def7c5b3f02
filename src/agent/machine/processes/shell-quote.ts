// Quoting for /bin/sh.

/** Quotes a word, so that the shell interprets none of its characters. */
export const shellQuote = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`
