// Normalizes a configuration tree to what nginx sees after parsing it, without quoting or comments. Two trees mean the
// same if their plain forms are equal. Used to inspect snippets and to compare configurations.

import type { ConfigNode, ConfigTree } from './node.ts'
import { parseConfig } from './parse.ts'
import { argumentText } from './quote.ts'

/** A node as nginx sees it: its arguments are unquoted strings, and it does not record where it came from. */
export interface PlainNode {
  readonly name: string
  readonly args: readonly string[]
  readonly children?: readonly PlainNode[]
  /** The code of a Lua block, without trailing white space on its lines. */
  readonly code?: string
}

/**
 * Converts a tree to plain nodes. Comments are dropped, and raw snippets are parsed, skipping invalid statements.
 * `parent` is the name of the enclosing block, which helps to decide whether a literal `$` in an argument is escaped.
 */
export function plainTree(tree: ConfigTree, parent = ''): readonly PlainNode[] {
  return tree.flatMap((node) => plainNode(node, parent))
}

/** Formats a plain node's name and arguments as one line, separated by single spaces and without quotes or children. */
export function plainLine(node: PlainNode): string {
  if (node.name === 'if') return `if (${node.args.join(' ')})`
  return [node.name, ...node.args].join(' ')
}

function plainNode(node: ConfigNode, parent: string): PlainNode[] {
  switch (node.kind) {
    case 'comment':
      return []
    case 'raw':
      return [...plainTree(parseConfig(node.text, 'snippet').value, parent)]
    case 'lua':
      return [{ name: node.name, args: [], code: node.code.replaceAll(/[ \t]+$/gm, '').trim() }]
    default: {
      // nginx never sees a NUL character, because it is dropped when nginx.conf is printed.
      const args = node.args.map((arg, index) =>
        argumentText(arg, { directive: node.name, index, parent }).replaceAll('\0', ''),
      )
      if (node.kind === 'directive') return [{ name: node.name, args }]
      return [{ name: node.name, args, children: plainTree(node.children, node.name) }]
    }
  }
}
