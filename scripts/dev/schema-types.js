// Emits declarations for modules of valibot schemas, such as src/messages, as plain structural
// types: `{ task_id: TaskID; state: TaskState }`. The compiler would emit the types of the schemas,
// up to megabytes each.

import { dirname, join, relative } from 'node:path'
import ts from 'typescript'
import { Failure, root } from './run.js'

/** @typedef {ts.TypeAliasDeclaration | ts.InterfaceDeclaration | ts.FunctionDeclaration | ts.VariableDeclaration} Declaration */

const MESSAGES = join(root, 'src/messages')
/** This module's interfaces are emitted by name, with their type arguments: `Call<…, …>`. */
const PROTOCOL = join(root, 'src/actors/protocol.ts')

export class SchemaTypes {
  /** @type {ts.Program} */
  #program
  /** @type {ts.TypeChecker} */
  #checker
  /** Exports of modules, by module and name. @type {Map<string, Map<string, Declaration>>} */
  #modules = new Map()
  /** Where the type of each name is, by `#key`. @type {Map<string, { module: string, name: string }>} */
  #named = new Map()
  /** Numbers of types, for `#key`. @type {Map<ts.Type, number>} */
  #numbers = new Map()
  /** The emitted text of requested types and their dependencies, by module and name. @type {Map<string, Map<string, string>>} */
  #written = new Map()
  /** Names of other modules that a module's text uses. @type {Map<string, Map<string, string>>} */
  #imports = new Map()

  /** @param {ts.Program} program */
  constructor(program) {
    this.#program = program
    this.#checker = program.getTypeChecker()
    for (const file of program.getSourceFiles()) {
      if (dirname(file.fileName) === MESSAGES) this.read(file)
    }
  }

  /**
   * Registers a module of schemas.
   * @param {ts.SourceFile} file
   */
  read(file) {
    const module = file.fileName
    /** @type {Map<string, Declaration>} */
    const declarations = new Map()
    this.#modules.set(module, declarations)
    /** @type {readonly ts.Node[]} */
    const statements = file.statements.flatMap(it => [
      it,
      ...(ts.isVariableStatement(it) ? it.declarationList.declarations : []),
    ])
    for (const statement of statements) {
      const isType = ts.isTypeAliasDeclaration(statement) || ts.isInterfaceDeclaration(statement)
      const isValue = ts.isFunctionDeclaration(statement) || ts.isVariableDeclaration(statement)
      if (!(isType || isValue) || !isExported(statement)) continue
      const name = statement.name?.getText(file) ?? ''
      // A schema and its type have one name. Users of the package need only the type.
      if (isType || !declarations.has(name)) declarations.set(name, statement)
      if (!isType || statement.typeParameters) continue
      const type = this.#checker.getTypeAtLocation(statement.name)
      // An alias of a primitive says less than `string`.
      if (type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Union)) {
        const key = this.#key(type)
        if (!this.#named.has(key)) this.#named.set(key, { module, name })
      }
    }
  }

  /** @param {string} module */
  has(module) {
    return this.#modules.has(module)
  }

  /**
   * Writes these names of a module, and all that they need.
   * @param {string} module
   * @param {readonly string[]} names
   */
  request(module, names) {
    const written = this.#written.get(module) ?? new Map()
    this.#written.set(module, written)
    for (const name of names) {
      const declaration = this.#modules.get(module)?.get(name)
      if (written.has(name)) continue
      if (!declaration) throw new Failure(`${module} exports no ${name} that could be declared.`)
      if (ts.isTypeAliasDeclaration(declaration) && declaration.typeParameters) {
        throw new Failure(
          `${module}: ${name} has type parameters. Export an alias of the instantiated type.`,
        )
      }
      // A placeholder, because the type may be recursive.
      written.set(name, '')
      written.set(name, this.#declaration(module, declaration))
    }
  }

  /** The text of each module with requested names. @returns {Map<string, string>} */
  texts() {
    return new Map(
      [...this.#written].map(([module, written]) => {
        const imports = [...(this.#imports.get(module) ?? [])].map(([name, from]) => {
          const path = relative(dirname(module), from).replace(/\.ts$/, '.js')
          return `import type { ${name} } from '${from.startsWith('/') ? `./${path}` : from}'\n`
        })
        return [module, `${imports.join('')}${[...written.values()].join('')}`]
      }),
    )
  }

  /**
   * @param {string} module
   * @param {Declaration} declaration
   */
  #declaration(module, declaration) {
    const checker = this.#checker
    const name = /** @type {ts.Identifier} */ (declaration.name)
    const doc = this.#comment(checker.getSymbolAtLocation(name), '')
    const type = checker.getTypeAtLocation(name)
    if (ts.isVariableDeclaration(declaration))
      return `${doc}export declare const ${name.text}: ${this.#type(module, type, '')}\n`
    if (!ts.isFunctionDeclaration(declaration))
      return `${doc}export type ${name.text} = ${this.#structure(module, type, '')}\n`
    const signature = checker.getSignatureFromDeclaration(declaration)
    const parameters = (signature?.parameters ?? []).map(
      it => `${it.name}: ${this.#type(module, checker.getTypeOfSymbol(it), '')}`,
    )
    const result = signature ? this.#type(module, signature.getReturnType(), '') : 'void'
    return `${doc}export declare function ${name.text}(${parameters.join(', ')}): ${result}\n`
  }

  /**
   * Emits a type by its name, if it has one.
   * @param {string} module the module being emitted
   * @param {ts.Type} type
   * @param {string} indent
   * @returns {string}
   */
  #type(module, type, indent) {
    const named = this.#named.get(this.#key(type))
    if (!named) return this.#structure(module, type, indent)
    this.request(named.module, [named.name])
    return this.#imported(module, named.name, named.module)
  }

  /**
   * @param {string} module the module being emitted
   * @param {string} name
   * @param {string} from
   */
  #imported(module, name, from) {
    if (from === module) return name
    const imports = this.#imports.get(module) ?? new Map()
    this.#imports.set(module, imports.set(name, from))
    return name
  }

  /**
   * Emits the structure of a type.
   * @param {string} module
   * @param {ts.Type} type
   * @param {string} indent
   * @returns {string}
   */
  #structure(module, type, indent) {
    const checker = this.#checker
    if (type.isUnion()) {
      const members = type.types.map(it =>
        it.flags & ts.TypeFlags.BooleanLiteral ? 'boolean' : this.#type(module, it, indent),
      )
      return [...new Set(members)].join(' | ')
    }
    const output = this.#outputOf(type)
    if (output) {
      this.#imported(module, 'GenericSchema', 'valibot')
      return `GenericSchema<${this.#type(module, output, indent)}>`
    }
    if (type.isIntersection())
      return type.types.map(it => this.#type(module, it, indent)).join(' & ')
    if (!(type.flags & ts.TypeFlags.Object)) return checker.typeToString(type)
    const file = type.symbol.declarations?.[0]?.getSourceFile()
    const isNamed = (type.symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) !== 0
    const generic = () => {
      const given = checker.getTypeArguments(/** @type {ts.TypeReference} */ (type))
      return `${type.symbol.name}<${given.map(it => this.#type(module, it, indent)).join(', ')}>`
    }
    if (checker.isArrayType(type)) return generic()
    if (isNamed && file?.fileName === PROTOCOL) {
      this.#imported(module, type.symbol.name, PROTOCOL)
      return generic()
    }
    // Such as Uint8Array.
    if (isNamed && file && this.#program.isSourceFileDefaultLibrary(file)) return type.symbol.name
    return this.#object(module, type, indent)
  }

  /**
   * The output type of a schema; undefined for other types.
   * @param {ts.Type} type
   */
  #outputOf(type) {
    const types = type.getProperty('~types')
    const known = types && this.#checker.getNonNullableType(this.#checker.getTypeOfSymbol(types))
    const output = known?.getProperty('output')
    return output && this.#checker.getTypeOfSymbol(output)
  }

  /**
   * @param {string} module
   * @param {ts.Type} type
   * @param {string} indent
   */
  #object(module, type, indent) {
    const checker = this.#checker
    const inner = `${indent}  `
    const lines = checker
      .getIndexInfosOfType(type)
      .map(
        it => `[key: ${checker.typeToString(it.keyType)}]: ${this.#type(module, it.type, inner)}`,
      )
    for (const property of checker.getPropertiesOfType(type)) {
      const value = checker.getTypeOfSymbol(property)
      const isOptional = (property.flags & ts.SymbolFlags.Optional) !== 0
      const text = this.#type(module, isOptional ? checker.getNonNullableType(value) : value, inner)
      const rest = isOptional ? `?: ${text} | undefined` : `: ${text}`
      lines.push(`${this.#comment(property, inner)}${property.name}${rest}`)
    }
    if (lines.length === 0) return '{}'
    return `{\n${lines.map(line => `${inner}${line}\n`).join('')}${indent}}`
  }

  /**
   * @param {ts.Symbol | undefined} symbol
   * @param {string} indent
   */
  #comment(symbol, indent) {
    const text = ts.displayPartsToString(symbol?.getDocumentationComment(this.#checker))
    if (text === '') return ''
    if (!text.includes('\n')) return `/** ${text} */\n${indent}`
    const lines = text.split('\n').map(line => `${indent} * ${line}`.trimEnd())
    return `/**\n${lines.join('\n')}\n${indent} */\n${indent}`
  }

  /**
   * A key that is equal for equal types. The compiler keeps two unions of the same members apart if one has a name.
   * @param {ts.Type} type
   */
  #key(type) {
    /** @param {ts.Type} it */
    const number = it => {
      const known = this.#numbers.get(it) ?? this.#numbers.size
      this.#numbers.set(it, known)
      return known
    }
    if (!type.isUnion()) return String(number(type))
    return type.types
      .map(number)
      .toSorted((a, b) => a - b)
      .join('|')
  }
}

/** @param {ts.Declaration} declaration */
const isExported = declaration =>
  (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Export) !== 0
