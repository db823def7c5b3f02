// Regular expressions from untrusted sources. JavaScript's engine would let a hostile pattern block the process: it backtracks through up to 2ⁿ
// paths. Here all paths are followed at the same time (Thompson, "Regular Expression Search Algorithm", CACM 1968), so a match takes at most the
// length of the text times the size of the program. That size is limited.

import { type Test, word } from './characters.ts'
import { type Expression, parse, type Place } from './syntax.ts'

export interface PatternLimits {
  /** In bytes. A step of a program counts as `STEP_BYTES`. */
  readonly maxMemory: number
  /** In steps: about one for each character of the pattern, times its repetitions. */
  readonly maxSize: number
}

const STEP_BYTES = 16

/** `next`: the step after this one. */
type Step =
  | { readonly type: 'one'; readonly test: Test; readonly next: number }
  | { readonly type: 'place'; readonly place: Place; readonly next: number }
  | { readonly type: 'either'; next: readonly number[] }
  | { readonly type: 'done' }

const DONE = 0

export class Pattern {
  readonly #steps: readonly Step[]
  readonly #first: number

  /** Throws an `Error` that says what is wrong with the pattern. */
  constructor(pattern: string, { maxMemory, maxSize }: PatternLimits) {
    const steps: Step[] = [{ type: 'done' }]
    // A pattern is not read at all if it has more characters than its program may have bytes.
    if (pattern.length > maxMemory) {
      throw new Error(
        `Failed to construct regex from a pattern of ${pattern.length} characters: pattern too large`,
      )
    }
    try {
      this.#first = compile(parse(pattern), DONE, steps, maxMemory / STEP_BYTES)
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      throw new Error(`Failed to construct regex from pattern '${pattern}': ${error.message}`, {
        cause: error,
      })
    }
    if (steps.length > maxSize) {
      throw new Error(
        `Regex '${pattern}' is too complex: program size of ${steps.length} is larger than ` +
          `maximum of ${maxSize} allowed`,
      )
    }
    this.#steps = steps
  }

  /** The size of the program, as `maxMemory` counts it. */
  get bytes(): number {
    return this.#steps.length * STEP_BYTES
  }

  /** Whether the pattern matches the whole text. */
  matches(text: string): boolean {
    let now = new Set<number>()
    let before: string | undefined
    let waiting: readonly number[] = [this.#first]
    for (const char of text) {
      for (const step of waiting) this.#follow(step, before, char, now)
      waiting = Array.from(now, at => this.#steps[at]!).flatMap(step =>
        step.type === 'one' && step.test(char) ? step.next : [],
      )
      before = char
      now = new Set()
    }
    for (const step of waiting) this.#follow(step, before, undefined, now)
    return now.has(DONE)
  }

  /** Adds a step to `reached`, and all steps that are reachable from it without consuming a character. */
  #follow(
    first: number,
    before: string | undefined,
    after: string | undefined,
    reached: Set<number>,
  ): void {
    const open = [first]
    for (let at = open.pop(); at !== undefined; at = open.pop()) {
      if (reached.has(at)) continue
      reached.add(at)
      const step = this.#steps[at]!
      if (step.type === 'either') open.push(...step.next)
      else if (step.type === 'place' && isAt(step.place, before, after)) open.push(step.next)
    }
  }
}

function isAt(place: Place, before: string | undefined, after: string | undefined): boolean {
  const edge = (): boolean =>
    (before !== undefined && word(before)) !== (after !== undefined && word(after))
  switch (place) {
    case 'text begins':
      return before === undefined
    case 'text ends':
      return after === undefined
    case 'line begins':
      return before === undefined || before === '\n'
    case 'line ends':
      return after === undefined || after === '\n'
    case 'word edge':
      return edge()
    case 'no word edge':
      return !edge()
  }
}

/** Adds the steps of an expression that continues at step `next`. Returns the index of its first step. */
function compile(of: Expression, next: number, steps: Step[], most: number): number {
  const add = (step: Step): number => {
    if (steps.length >= most) throw new SyntaxError('pattern too large - compile failed')
    return steps.push(step) - 1
  }
  switch (of.type) {
    case 'one':
      return add({ type: 'one', test: of.test, next })
    case 'place':
      return add({ type: 'place', place: of.place, next })
    case 'all':
      return of.of.reduceRight((then, part) => compile(part, then, steps, most), next)
    case 'either':
      return add({ type: 'either', next: of.of.map(part => compile(part, next, steps, most)) })
    case 'repeated': {
      let first = next
      if (of.max === Infinity) {
        const again: Step = { type: 'either', next: [] }
        first = add(again)
        again.next = [compile(of.of, first, steps, most), next]
      } else {
        for (let i = of.min; i < of.max; i++) {
          first = add({ type: 'either', next: [compile(of.of, first, steps, most), next] })
        }
      }
      for (let i = 0; i < of.min; i++) {
        const before = steps.length
        first = compile(of.of, first, steps, most)
        // An empty expression adds no steps however often it is repeated, so the limit on steps would never stop `((((){1000}){1000}){1000}){1000}`.
        if (steps.length === before) break
      }
      return first
    }
  }
}
