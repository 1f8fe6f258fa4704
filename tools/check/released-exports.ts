// The exports of a checkout's public entry points and the members of their types, as the compiler sees them.
// A name is a path: `Options.tls.ca`, `connect.(0).context` for a member of the first argument, `connect.().close` of the result.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

/** What one entry point, command or chart offers. */
export interface Offer {
  names(): readonly string[]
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
    lib: ['lib.es2023.d.ts'],
    types: [],
  })
  const checker = program.getTypeChecker()
  const modules = [...entries].map(([name, path]) => [name, exportedTypes(program, path)] as const)
  const exported = new Set(modules.flatMap(([, members]) => [...members.values()].flat()))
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
    modules.map(([name, members]) => [
      name,
      { names: () => pathsBelow(members, 1), has: (path) => hasPath(members, path.split('.')) },
    ]),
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

function exportedTypes(program: ts.Program, path: string): Members {
  const checker = program.getTypeChecker()
  const file = program.getSourceFile(path)
  const module = file && checker.getSymbolAtLocation(file)
  if (module === undefined) throw new Error(`${path} is not a module`)
  return new Map(
    checker.getExportsOfModule(module).map((name) => {
      const symbol = name.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(name) : name
      const asType = symbol.flags & ts.SymbolFlags.Type ? [checker.getDeclaredTypeOfSymbol(symbol)] : []
      const asValue = symbol.flags & ts.SymbolFlags.Value ? [checker.getTypeOfSymbol(symbol)] : []
      return [name.name, [...asType, ...asValue]]
    }),
  )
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
