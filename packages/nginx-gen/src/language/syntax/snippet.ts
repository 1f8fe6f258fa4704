// Finds the directives that a snippet contains and the variables that it defines. A snippet is nginx configuration text
// that a user supplies, as in the `server-snippet` annotation.

import { isKeyValueBlock } from './directives.ts'
import { raw } from './node.ts'
import { type PlainNode, plainTree } from './plain.ts'
import { createTextCache } from './text-cache.ts'

const cached = createTextCache<readonly PlainNode[]>(10_000)

/** Parses a snippet and returns its top-level directives. Results are cached. */
export function snippetDirectives(text: string | undefined): readonly PlainNode[] {
  if (!text) return []
  // `raw` wraps the text as an unparsed node, which `plainTree` then parses.
  return cached(text, () => plainTree([raw(text)]))
}

/**
 * Flattens the nodes and all their descendants into one list. It does not descend into blocks such as `map` and `geo`
 * (`isKeyValueBlock`), which contain key-value entries instead of directives.
 */
export function flattenDirectives(nodes: readonly PlainNode[]): readonly PlainNode[] {
  return nodes.flatMap((node) => [node, ...(isKeyValueBlock(node.name) ? [] : flattenDirectives(node.children ?? []))])
}

/** Matches the standard files that ship with nginx, which have only media types and CGI parameters. */
export const standardIncludeFiles: RegExp = /(?:^|\/)(?:mime\.types|\w+gi_params|fastcgi\.conf)$/

/** Reports whether one of the nodes matches `names`, or includes a file that may have such a directive. */
export function mayContainDirective(nodes: readonly PlainNode[], names: RegExp): boolean {
  return nodes.some(({ name, args: [file = ''] }) =>
    name === 'include' ? !standardIncludeFiles.test(file) : names.test(name),
  )
}

/** Returns the names of the variables that a snippet defines, in lower case and without `$`. */
export function definedVariables(text: string): readonly string[] {
  // `geoip2` defines one variable for each entry, `map` and `geo` define their last argument, and directives such as
  // `set` and `auth_request_set` define their first.
  const targets = flattenDirectives(snippetDirectives(text)).flatMap(({ name, args, children = [] }) => {
    if (name === 'geoip2') return children.map((child) => child.name)
    if (isKeyValueBlock(name)) return args.slice(-1)
    return /^set$|^set_|_set$/.test(name) ? args.slice(0, 1) : []
  })
  // The parser drops the arguments of a Lua block, so the variable of `set_by_lua_block` is found by a regex.
  const byLua = [...text.matchAll(/set_by_lua_block\s+(\$\w+)/g)].map(([, name = '']) => name)
  return [...[...targets, ...byLua].map((name) => name.slice(1).toLowerCase()), ...captureGroupNames(text)]
}

/**
 * Returns the lower-case names of the capture groups `(?<name>`, `(?P<name>` and `(?'name'` in a text. nginx defines a
 * variable for each.
 */
export function captureGroupNames(text: string): readonly string[] {
  return [...text.matchAll(/\(\?(?:P?<|')(\w+)/g)].map(([, name = '']) => name.toLowerCase())
}
