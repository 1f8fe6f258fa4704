// Maps a function over the arguments of a configuration tree, for example to rename a variable or to move values into
// the routing table.

import type { Argument, ConfigNode, TextArgument } from './node.ts'

/**
 * Applies `replace` to every argument of a node and its children. Returns the same object if nothing changed, so that
 * caches stay valid.
 */
export function mapTextArguments(node: ConfigNode, replace: (text: TextArgument) => TextArgument): ConfigNode {
  if (node.kind !== 'directive' && node.kind !== 'block') return node
  const args = node.args.map((arg) => replaceArgument(arg, replace))
  const isSame = args.every((arg, index) => arg === node.args[index])
  if (node.kind === 'directive') return isSame ? node : { ...node, args }
  const children = node.children.map((child) => mapTextArguments(child, replace))
  return isSame && children.every((child, index) => child === node.children[index]) ? node : { ...node, args, children }
}

function replaceArgument(arg: Argument, replace: (text: TextArgument) => TextArgument): Argument {
  if (arg.kind !== 'list') return replace(arg)
  const items = arg.items.map(replace)
  return items.every((item, index) => item === arg.items[index]) ? arg : { ...arg, items }
}
