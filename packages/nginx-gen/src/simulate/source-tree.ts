// Prepares the syntax tree of a generated nginx.conf for the simulator, which predicts how nginx handles a request, and
// looks up directives in the result. Arguments become plain strings, and snippets (`raw` nodes) are parsed. Each node
// keeps a reference to its source node, so that the simulator can name the Kubernetes object behind a directive.

import type { Block, ConfigNode, ConfigTree } from '../language/syntax/node.ts'
import { parseConfig } from '../language/syntax/parse.ts'
import { argumentText } from '../language/syntax/quote.ts'

/** A directive or block with its arguments as plain strings. `source` is the tree node that it was converted from. */
export interface SourceNode {
  readonly name: string
  readonly args: readonly string[]
  readonly children: readonly SourceNode[]
  /** The code of a Lua block. */
  readonly code?: string
  readonly source: ConfigNode
  /** True for a node of a snippet: text that was parsed, inside a configuration that was generated. */
  readonly isSnippet?: boolean
}

// Caches the converted children of `location` blocks, because locations with equal settings share their nodes.
const locationNodeCache = new WeakMap<ConfigNode, SourceNode[]>()

/**
 * Converts a tree for the simulator. The result can be reused for any number of requests. `parent` is the name of
 * the enclosing block, such as `location`.
 */
export function sourceTree(tree: ConfigTree, parent = ''): readonly SourceNode[] {
  return tree.flatMap((node): SourceNode[] => {
    switch (node.kind) {
      case 'comment':
        return []
      case 'raw':
        return sourceTree(parseConfig(node.text, 'snippet').value, parent).map(asSnippet)
      case 'lua':
        return [{ name: node.name, args: [], children: [], code: node.code, source: node }]
      default: {
        const cached = parent === 'location' ? locationNodeCache.get(node) : undefined
        if (cached !== undefined) return cached
        const args = node.args.map((arg, index) => argumentText(arg, { directive: node.name, index, parent }))
        const children = node.kind === 'block' ? childrenOf(node) : []
        const converted = [{ name: node.name, args, children, source: node }]
        if (parent === 'location') locationNodeCache.set(node, converted)
        return converted
      }
    }
  })
}

function childrenOf({ name, children, position }: Block): readonly SourceNode[] {
  const nodes = sourceTree(children, name)
  if (position !== undefined) return nodes
  // The renderer parses some snippets in order to adjust them. Only parsed nodes have a position.
  return nodes.map((node) => (!node.isSnippet && 'position' in node.source ? asSnippet(node) : node))
}

function asSnippet(node: SourceNode): SourceNode {
  return { ...node, isSnippet: true, children: node.children.map(asSnippet) }
}

// Each block's children are indexed by name on first use, because many requests are simulated against one tree. Lists
// of nodes never change, so the list itself is the cache key.
const nameIndexCache = new WeakMap<readonly SourceNode[], ReadonlyMap<string, readonly SourceNode[]>>()
// Scanning a list up to this length is faster than indexing it.
const maxNodesToScan = 12
// One shared empty list, so that a lookup without a result allocates nothing.
const noNodes: readonly SourceNode[] = []

/** Returns the nodes that have this name, in order. */
export function nodesNamed(nodes: readonly SourceNode[], name: string): readonly SourceNode[] {
  if (nodes.length <= maxNodesToScan) return nodes.filter((node) => node.name === name)
  let index = nameIndexCache.get(nodes)
  if (index === undefined) {
    index = indexByName(nodes)
    nameIndexCache.set(nodes, index)
  }
  return index.get(name) ?? noNodes
}

function indexByName(nodes: readonly SourceNode[]): ReadonlyMap<string, readonly SourceNode[]> {
  const index = new Map<string, SourceNode[]>()
  for (const node of nodes) {
    const withName = index.get(node.name)
    if (withName === undefined) index.set(node.name, [node])
    else withName.push(node)
  }
  return index
}

/** Returns the children of the `http` block. If there are several such blocks, their children are concatenated. */
export function httpDirectives(nodes: readonly SourceNode[]): readonly SourceNode[] {
  const [first = noNodes, ...more] = nodesNamed(nodes, 'http').map((node) => node.children)
  return more.length === 0 ? first : [first, ...more].flat()
}

/**
 * Returns the directives of one name that apply in the innermost block. As in nginx, a block inherits them from the
 * enclosing block only if it has none itself.
 *
 * @param levels - the children of `http`, the server and each location, outermost first
 */
export function effectiveDirectives(levels: readonly (readonly SourceNode[])[], name: string): readonly SourceNode[] {
  for (let depth = levels.length - 1; depth >= 0; depth--) {
    const found = nodesNamed(levels[depth] ?? [], name)
    if (found.length > 0) return found
  }
  return []
}
