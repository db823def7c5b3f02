// Builds the package's type declarations: dist/package/types.d.ts with the exports of all entry
// points, and a file for each entry point that re-exports its part. So a class is the same type in
// every entry point.
//
// The types of messages are inferred from schemas. tsc would emit the schemas' types, up to
// megabytes each; schema-types.js emits the plain result: `{ task_id: TaskID; state: TaskState; …
// }`.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import ts from 'typescript'
import { capture, Failure, root } from './run.js'
import { SchemaTypes } from './schema-types.js'

/** The declarations of single modules, before they are bundled. */
const TEMP_DIR = 'build/declarations'

/**
 * @param {Record<string, string>} entries from the output's path in dist/, without its extension, to the source
 * @returns {Promise<string[]>} the files written
 */
export async function buildDeclarations(entries) {
  const sources = Object.values(entries).map(source => join(root, source))
  const program = ts.createProgram(sources, compilerOptions())
  /** @type {Map<string, ts.Symbol>} */
  const symbols = new Map()
  const names = sources.map(source => exportsOf(program, source, symbols))
  rmSync(join(root, TEMP_DIR), { recursive: true, force: true })
  writeModules(program, sources)
  const modules = Object.values(entries).map(
    source => `export * from './${withExtension(source, '.js')}'\n`,
  )
  write(`${TEMP_DIR}/all.d.ts`, modules.join(''))
  const folder = dirname(`dist/${Object.keys(entries)[0]}`)
  await bundle(`${folder}/types.d.ts`)
  return [
    `${folder}/types.d.ts`,
    ...Object.keys(entries).map((name, at) => {
      write(`dist/${name}.d.ts`, `export {\n  ${names[at]?.join(',\n  ')},\n} from './types.js'\n`)
      return `dist/${name}.d.ts`
    }),
  ]
}

/**
 * The names that an entry point exports. A name must mean the same in all entry points.
 * @param {ts.Program} program
 * @param {string} source
 * @param {Map<string, ts.Symbol>} symbols what each name of the package stands for
 */
function exportsOf(program, source, symbols) {
  const checker = program.getTypeChecker()
  const file = program.getSourceFile(source)
  const module = file && checker.getSymbolAtLocation(file)
  if (!module) throw new Failure(`${source} exports nothing.`)
  return checker.getExportsOfModule(module).map(symbol => {
    const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
    const other = symbols.get(symbol.name) ?? target
    if (other !== target)
      throw new Failure(`${source}: another entry point exports another ${symbol.name}.`)
    symbols.set(symbol.name, target)
    return symbol.name
  })
}

/** @returns {ts.CompilerOptions} */
function compilerOptions() {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), path => ts.sys.readFile(path))
  const host = { ...ts.sys, readDirectory: () => [] }
  return {
    ...ts.parseJsonConfigFileContent(config, host, root).options,
    noEmit: false,
    declaration: true,
    emitDeclarationOnly: true,
    rewriteRelativeImportExtensions: true,
    // `npm run check` checks the types.
    noCheck: true,
    rootDir: root,
    outDir: join(root, TEMP_DIR),
  }
}

/**
 * Matches declarations that use the types of schemas. Modules with classes are still left to the
 * compiler.
 */
const USES_SCHEMAS =
  /^import (type )?\* as v from 'valibot'(?![^]*^export declare (abstract )?class )/m

/**
 * Writes the declarations of these modules, and of all that they need, to TEMP_DIR.
 * @param {ts.Program} program
 * @param {readonly string[]} sources
 */
function writeModules(program, sources) {
  const schemas = new SchemaTypes(program)
  /** @type {Set<string>} */
  const seen = new Set()
  /** @param {string} source @param {string} text */
  const save = (source, text) =>
    write(`${TEMP_DIR}/${withExtension(relative(root, source), '.d.ts')}`, text)
  /** @param {string} source @param {readonly string[]} names those that are imported */
  const visit = (source, names) => {
    if (schemas.has(source)) return schemas.request(source, names)
    if (seen.has(source)) return
    seen.add(source)
    const file = program.getSourceFile(source)
    if (!file) throw new Failure(`${source} is imported, but is not a source file.`)
    let text = ''
    program.emit(file, (_, emitted) => (text = emitted), undefined, true)
    if (USES_SCHEMAS.test(text)) {
      schemas.read(file)
      return schemas.request(source, names)
    }
    save(source, text)
    for (const it of importsOf(text, source)) visit(it.module, it.names)
  }
  for (const source of sources) visit(source, [])
  for (const [source, text] of schemas.texts()) save(source, text)
}

/**
 * Puts what `all.d.ts` exports into one file, and what that needs.
 * @param {string} output
 */
async function bundle(output) {
  const options = {
    module: 'nodenext',
    target: 'es2023',
    lib: ['es2023'],
    strict: true,
    types: ['node'],
    skipLibCheck: true,
  }
  write(`${TEMP_DIR}/tsconfig.json`, JSON.stringify({ compilerOptions: options }))
  const { status, output: log } = await capture('node_modules/.bin/dts-bundle-generator', [
    `--project=${TEMP_DIR}/tsconfig.json`,
    `--out-file=${output}`,
    // Tests check the declarations as users see them.
    '--no-check',
    '--no-banner',
    '--export-referenced-types=false',
    `${TEMP_DIR}/all.d.ts`,
  ])
  if (status !== 0)
    throw new Failure(`${log}\nThe declarations of the package could not be bundled, see above.`)
  const text = readFileSync(join(root, output), 'utf8')
  const compatible = text
    // An error where the compiler's target is ES5, its default before version 6.
    .replace(/^\s*#private;\n/gm, '')
    // Has no parameter before version 5.7.
    .replaceAll('Uint8Array<ArrayBuffer>', 'Uint8Array')
  // TypeScript 6 does not include Node's types by default, and a framework needs `process`.
  write(output, `/// <reference types="node" />\n\n${compatible}`)
}

/**
 * What a module's declarations import from other modules of this repository.
 * @param {string} text
 * @param {string} source the module's source
 */
function importsOf(text, source) {
  const file = ts.createSourceFile('module.d.ts', text, ts.ScriptTarget.Latest, true)
  /** @type {{ module: string, names: string[] }[]} */
  const imports = []
  /** @param {ts.Expression | ts.TypeNode | undefined} specifier @param {string[]} names */
  const add = (specifier, names) => {
    const path = specifier && ts.isStringLiteral(specifier) ? specifier.text : ''
    if (!path.startsWith('.')) return
    imports.push({ module: join(dirname(source), path.replace(/\.js$/, '.ts')), names })
  }
  /** @param {ts.Node} node */
  const visit = node => {
    if (ts.isImportDeclaration(node)) {
      const bindings = node.importClause?.namedBindings
      add(
        node.moduleSpecifier,
        namesIn(bindings && ts.isNamedImports(bindings) ? bindings : undefined),
      )
    } else if (ts.isExportDeclaration(node)) {
      const clause = node.exportClause
      add(node.moduleSpecifier, namesIn(clause && ts.isNamedExports(clause) ? clause : undefined))
    } else if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) {
      const { qualifier } = node
      add(node.argument.literal, qualifier ? [qualifier.getText(file).replace(/\..*/, '')] : [])
    }
    ts.forEachChild(node, visit)
  }
  visit(file)
  return imports
}

/** @param {ts.NamedImports | ts.NamedExports | undefined} bindings */
const namesIn = bindings =>
  (bindings?.elements ?? []).map(({ name, propertyName }) => (propertyName ?? name).text)

/**
 * @param {string} source
 * @param {string} extension
 */
const withExtension = (source, extension) => source.replace(/\.ts$/, extension)

/**
 * @param {string} path
 * @param {string} text
 */
function write(path, text) {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
