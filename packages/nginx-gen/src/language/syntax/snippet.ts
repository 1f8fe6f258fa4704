// Reading raw snippets: their directives, and the variables they define.

import { hasKeys } from './directives.ts'
import { raw } from './node.ts'
import { type PlainNode, plainTree } from './plain.ts'

const parsed = new Map<string, readonly PlainNode[]>()

/** The top-level directives of a snippet. */
export function snippetDirectives(text: string | undefined): readonly PlainNode[] {
  if (!text) return []
  const nodes = parsed.get(text) ?? plainTree([raw(text)])
  if (parsed.size > 10_000) parsed.clear()
  parsed.set(text, nodes)
  return nodes
}

/** The directives at every depth, without the entries of `map` and similar blocks. */
export function nestedDirectives(nodes: readonly PlainNode[]): readonly PlainNode[] {
  return nodes.flatMap((node) => [node, ...(hasKeys(node.name) ? [] : nestedDirectives(node.children ?? []))])
}

/** Lower-case names of the variables that a snippet defines. */
export function definedVariables(text: string): readonly string[] {
  const targets = nestedDirectives(snippetDirectives(text)).flatMap(({ name, args, children = [] }) => {
    if (name === 'geoip2') return children.map((child) => child.name)
    if (hasKeys(name)) return args.slice(-1)
    return /^set$|^set_|_set$/.test(name) ? args.slice(0, 1) : []
  })
  // The parser keeps no arguments of a Lua block.
  const byLua = [...text.matchAll(/set_by_lua_block\s+(\$\w+)/g)].map(([, name = '']) => name)
  return [...[...targets, ...byLua].map((name) => name.slice(1).toLowerCase()), ...namedGroups(text)]
}

/** Lower-case names of the named groups in regular expressions; nginx makes each a variable. */
export function namedGroups(text: string): readonly string[] {
  return [...text.matchAll(/\(\?(?:P?<|')(\w+)/g)].map(([, name = '']) => name.toLowerCase())
}
