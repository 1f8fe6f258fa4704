// The documented exports of a checkout's public entry points and the members of their types, as the compiler sees them.
// A name is a path: `Options.tls.ca`, `connect.(0).context` for a member of the first argument, `connect.().close` of the result.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'
import { documentedNames, readUserDocs } from './documented-names.ts'

/** What one entry point, command or chart offers. */
export interface Offer {
  /** The names that the user docs show, with the types in their signatures. */
  names(): readonly string[]
  /** Whether a name exists, documented or not. */
  has(name: string): boolean
}

/** Step of a path → the types that it leads to; several for a union or an overload. */
type Members = ReadonlyMap<string, readonly ts.Type[]>

const longestPath = 4
const condition = '@kubewire/source'

/** Entry point, such as `dns-core/testing` → its exports. */
export function readExports(checkout: string): ReadonlyMap<string, Offer> {
  const entries = publicEntries(checkout)
  const program = ts.createProgram([...entries.values()], {
    module: ts.ModuleKind.NodeNext,
    customConditions: [condition],
    lib: ['lib.esnext.d.ts'],
    types: [],
  })
  const checker = program.getTypeChecker()
  const modules = [...entries].map(([entry, path]) => [entry, exportedSymbolsOf(program, path)] as const)
  const pages = readUserDocs(checkout)
  const shown = modules.flatMap(([entry, symbols]) =>
    documentedNames(pages, entry, [...symbols.keys()]).flatMap((name) => symbols.get(name) ?? []),
  )
  const promised = withSignatureTypes(checker, shown)
  const promisedExports = modules.flatMap(([, symbols]) => [...symbols.values()].filter((one) => promised.has(one)))
  const exported = new Set(promisedExports.flatMap((symbol) => typesOf(checker, symbol)))
  const exportedSymbols = new Set([...exported].map((type) => type.aliasSymbol ?? type.symbol).filter(Boolean))
  // The members of an exported type are listed once, under its own name.
  const isListedElsewhere = (type: ts.Type): boolean => exportedSymbols.has(type.aliasSymbol ?? type.symbol)

  const pathsBelow = (members: Members, depth: number): readonly string[] =>
    [...members].flatMap(([step, types]) => {
      if (depth === longestPath) return [step]
      const isSkipped = (type: ts.Type): boolean => isListedElsewhere(type) && !(depth === 1 && types.includes(type))
      const parts = types.flatMap((type) => objectTypes(checker, type, isSkipped))
      const below = pathsBelow(membersOf(checker, parts), depth + 1)
      return below.length === 0 ? [step] : below.map((path) => `${step}.${path}`)
    })
  const hasPath = (members: Members, [step = '', ...rest]: readonly string[]): boolean => {
    const parts = members.get(step)?.flatMap((type) => objectTypes(checker, type, () => false))
    return parts !== undefined && (rest.length === 0 || hasPath(membersOf(checker, parts), rest))
  }
  return new Map(
    modules.map(([entry, symbols]) => {
      const membersIn = (some: readonly (readonly [string, ts.Symbol])[]): Members =>
        new Map(some.map(([name, symbol]) => [name, typesOf(checker, symbol)]))
      const [all, documented] = [
        membersIn([...symbols]),
        membersIn([...symbols].filter(([, one]) => promised.has(one))),
      ]
      return [entry, { names: () => pathsBelow(documented, 1), has: (path) => hasPath(all, path.split('.')) }]
    }),
  )
}

function publicEntries(checkout: string): ReadonlyMap<string, string> {
  const entries = new Map<string, string>()
  for (const group of ['packages', 'apps']) {
    for (const name of readdirSync(join(checkout, group))) {
      const directory = join(checkout, group, name)
      const { exports = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
      for (const subpath of Object.keys(exports).filter((one) => !one.startsWith('./internal'))) {
        const source: unknown = exports[subpath][condition]
        if (typeof source === 'string') entries.set(name + subpath.slice(1), join(directory, source))
      }
    }
  }
  return entries
}

function exportedSymbolsOf(program: ts.Program, path: string): ReadonlyMap<string, ts.Symbol> {
  const checker = program.getTypeChecker()
  const file = program.getSourceFile(path)
  const module = file && checker.getSymbolAtLocation(file)
  if (module === undefined) throw new Error(`${path} is not a module`)
  return new Map(checker.getExportsOfModule(module).map((one) => [one.name, originalOf(checker, one)]))
}

function originalOf(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
}

function typesOf(checker: ts.TypeChecker, symbol: ts.Symbol): readonly ts.Type[] {
  const asType = symbol.flags & ts.SymbolFlags.Type ? [checker.getDeclaredTypeOfSymbol(symbol)] : []
  const asValue = symbol.flags & ts.SymbolFlags.Value ? [checker.getTypeOfSymbol(symbol)] : []
  return [...asType, ...asValue]
}

/** The symbols, the types that their declarations name, those that the types name, and so on. */
function withSignatureTypes(checker: ts.TypeChecker, symbols: readonly ts.Symbol[]): ReadonlySet<ts.Symbol> {
  const found = new Set(symbols)
  const visit = (node: ts.Node): void => {
    if (ts.isBlock(node)) return
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined
    const original = symbol && originalOf(checker, symbol)
    if (original && (original.flags & ts.SymbolFlags.Type || ts.isTypeQueryNode(node.parent))) found.add(original)
    ts.forEachChild(node, visit)
  }
  for (const symbol of found) if (isOwn(symbol)) symbol.declarations?.forEach(visit)
  return new Set([...symbols, ...[...found].filter(({ flags }) => flags & ts.SymbolFlags.Type)])
}

/** Looks through unions and through containers of other packages, such as arrays and promises. */
function objectTypes(checker: ts.TypeChecker, start: ts.Type, isSkipped: (type: ts.Type) => boolean): ts.Type[] {
  const found: ts.Type[] = []
  const queue = new Set([start])
  for (const type of queue) {
    if (isSkipped(type)) continue
    if (type.isUnionOrIntersection()) for (const part of type.types) queue.add(part)
    else if (isReference(type) && !isOwn(type.symbol))
      for (const item of checker.getTypeArguments(type)) queue.add(item)
    else if (type.flags & ts.TypeFlags.Object) found.push(type)
  }
  return found
}

function membersOf(checker: ts.TypeChecker, types: readonly ts.Type[]): Members {
  const members = new Map<string, readonly ts.Type[]>()
  const add = (step: string, type: ts.Type): void => void members.set(step, [...(members.get(step) ?? []), type])
  for (const type of types) {
    for (const property of type.getProperties().filter(isPublic)) add(property.name, checker.getTypeOfSymbol(property))
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
      for (const [at, parameter] of signature.parameters.entries()) add(`(${at})`, checker.getTypeOfSymbol(parameter))
      add('()', signature.getReturnType())
    }
  }
  return members
}

function isReference(type: ts.Type): type is ts.TypeReference {
  return 'objectFlags' in type && (Number(type.objectFlags) & ts.ObjectFlags.Reference) !== 0
}

function isOwn(symbol: ts.Symbol | undefined): boolean {
  return symbol?.declarations?.some((node) => !node.getSourceFile().fileName.includes('/node_modules/')) ?? false
}

function isPublic(property: ts.Symbol): boolean {
  const flags = property.valueDeclaration ? ts.getCombinedModifierFlags(property.valueDeclaration) : 0
  return isOwn(property) && /^[\w$-]+$/.test(property.name) && !(flags & ts.ModifierFlags.Private)
}
