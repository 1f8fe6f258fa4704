// Changes the arguments of a tree.

import type { Argument, ConfigNode, TextArgument } from './node.ts'

/** The node with other texts in its arguments; the same object where none changed. */
export function replaceTexts(node: ConfigNode, replace: (text: TextArgument) => TextArgument): ConfigNode {
  if (node.kind !== 'directive' && node.kind !== 'block') return node
  const args = node.args.map((arg) => replaceArgument(arg, replace))
  const isSame = args.every((arg, at) => arg === node.args[at])
  if (node.kind === 'directive') return isSame ? node : { ...node, args }
  const children = node.children.map((child) => replaceTexts(child, replace))
  return isSame && children.every((child, at) => child === node.children[at]) ? node : { ...node, args, children }
}

function replaceArgument(arg: Argument, replace: (text: TextArgument) => TextArgument): Argument {
  if (arg.kind !== 'list') return replace(arg)
  const items = arg.items.map(replace)
  return items.every((item, at) => item === arg.items[at]) ? arg : { ...arg, items }
}
