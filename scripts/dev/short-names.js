// Makes a file of dist/ small. Operators send stack traces of the package, which has no source maps: so functions, classes and
// methods keep their names, and only variables, parameters, functions inside of others and private fields get short ones.
//
// esbuild renames no exported declaration of a file that it minifies alone. Each declaration that has a name to keep is therefore
// marked with `export`, and the mark is taken out of the result. `keepNames` of esbuild would set names while the program runs,
// once for each closure.

import { transform } from 'esbuild'

/** Stands in front of what esbuild must not see as what it is. */
const VEIL = 'VEIL9_'
const PRIVATE = 'VEIL9_PRIVATE_'
/** Stands in a function. All names that an `eval` there could reach stay. */
const KEEP = 'function VEIL9_SCOPE(){eval()}'
const DECLARATION = String.raw`(?=(?:async|function|class|var)\b)`

/** A name that stands alone. @param {string} name */
const whole = name => new RegExp(`(?<![\\w$.])${name.replaceAll('$', '\\$')}(?![\\w$])`, 'g')

/**
 * @param {string} code as esbuild bundles it: with minified syntax, but with its blanks
 * @param {string} map its source map
 * @returns {Promise<{ code: string, map: string }>}
 */
export async function shortNames(code, map) {
  const url = `data:application/json;base64,${Buffer.from(map).toString('base64')}`
  const small = await transform(`${mark(code)}\n//# sourceMappingURL=${url}`, {
    minify: true,
    // Then a trace's line and column say more.
    lineLimit: 120,
    legalComments: 'none',
    sourcemap: 'external',
    target: 'node20',
  })
  return unmark(small.code, small.map)
}

/** @param {string} code */
function mark(code) {
  const declared = nameClasses(code)
    // Each CommonJS module of a package is a function.
    .replaceAll(/^ {2}"[^"]*"\([\w$, ]*\) \{$/gm, start => `${start} ${KEEP}`)
    .replaceAll(new RegExp(`\\bexport ${DECLARATION}`, 'g'), `export ${VEIL}`)
    // Declarations begin at the start of a line. One `var` may declare much, and goes on up to the next such line.
    .replaceAll(/^(?:async function|function|class)\b|^var\b.*(?:\n(?:[ \])}].*)?)*/gm, it =>
      !it.startsWith('var') || FUNCTION.test(it) ? `export ${it}` : it,
    )
    // The same name cannot be exported twice.
    .replace(/^export \{\n[^}]*\};$/m, list =>
      list.replaceAll(
        /^ {2}([\w$]+)(?: as ([\w$]+))?/gm,
        (_, name, as = name) => `  ${name} as ${VEIL}${as}`,
      ),
    )
  const methods = new Set([...declared.matchAll(METHOD)].map(([, name]) => name))
  return declared.replaceAll(/#([\w$]+)/g, (it, name) => (methods.has(name) ? PRIVATE + name : it))
}

/** A function or class among the variables of a `var`. */
const FUNCTION = /^\S.* = (?:async\b|function\b|class\b|\(|[\w$]+ =>)/m
/** A private method, or a private field with a function. */
const METHOD =
  /^ +(?:(?:static|async|get|set) |\*)*#([\w$]+)(?:\(| = (?:async )?(?:\(|[\w$]+ =>))/gm

/**
 * esbuild writes a class that names itself as `var Log = class _Log { … }`, and would shorten the second name, which is the one in
 * traces. Without it the class has the first. While static fields are made, that variable is still empty.
 * @param {string} code
 */
function nameClasses(code) {
  const named =
    /^((?:var |[\])}])(?:.*, )?([\w$]+) = class) (?!extends\b)([\w$]+)(.*\{\n[^]*?^\})/gm
  return code.replaceAll(named, (_, start, name, inner, body) => {
    const fields = body.replaceAll(/^ {2}static [#\w$]+ = .*/gm, (/** @type {string} */ it) =>
      it.replaceAll(whole(inner), 'this'),
    )
    return start + fields.replaceAll(whole(inner), () => name)
  })
}

const MARKS = new RegExp(
  [
    `\\bexport ${DECLARATION}`,
    `([\\w$]+) as ${VEIL}\\1(?![\\w$])`,
    `(${PRIVATE})`,
    'function VEIL9_SCOPE\\(\\)\\{',
    'eval\\(\\)\\}',
    VEIL,
  ].join('|'),
  'g',
)

/**
 * Takes out the marks, and moves what the source map says of the rest of their lines.
 * @param {string} code
 * @param {string} map
 */
function unmark(code, map) {
  const parsed = JSON.parse(map)
  /** @type {string[]} */
  const mappings = parsed.mappings.split(';')
  const lines = code.split('\n').map((line, at) => {
    /** @type {{ readonly column: number, readonly length: number }[]} */
    const cuts = []
    const rest = line.replaceAll(MARKS, (it, exported, isPrivate, column) => {
      const left = exported ?? (isPrivate ? '#' : '')
      cuts.push({ column, length: it.length - left.length })
      return left
    })
    if (cuts.length) mappings[at] = moved(mappings[at] ?? '', cuts)
    return rest
  })
  return {
    code: lines.join('\n'),
    map: JSON.stringify({ ...parsed, mappings: mappings.join(';') }),
  }
}

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

/**
 * Each mapping of a line begins with its distance from the one before: a number in digits of five bits, the lowest first, whose
 * sixth bit says that another follows. The lowest bit of all is the sign, and distances have none.
 * @param {string} mappings of one line
 * @param {readonly { readonly column: number, readonly length: number }[]} cuts in their order
 */
function moved(mappings, cuts) {
  let [column, cut, next, last] = [0, 0, 0, 0]
  return mappings
    .split(',')
    .map(mapping => {
      let [digits, distance, digit] = [0, 0, 32]
      while (digit & 32) {
        digit = DIGITS.indexOf(mapping.charAt(digits))
        distance |= (digit & 31) << (5 * digits++)
      }
      column += distance >> 1
      for (; (cuts[next]?.column ?? Infinity) < column; next++) cut += cuts[next]?.length ?? 0
      const now = Math.max(last, column - cut)
      let [left, written] = [(now - last) << 1, '']
      last = now
      do {
        written += DIGITS.charAt((left & 31) | (left > 31 ? 32 : 0))
        left >>= 5
      } while (left)
      return written + mapping.slice(digits)
    })
    .join(',')
}
