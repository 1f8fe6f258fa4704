// Prints a configuration tree as the text of nginx.conf. Printing is deterministic and cannot fail. Each level is
// indented by two spaces, and each server is preceded by an empty line.

import type { Block, ConfigNode, ConfigTree, Directive } from './node.ts'
import { quoteArgument, quoteText } from './quote.ts'

/**
 * Returns the text of a configuration tree, with all arguments quoted and escaped as needed. The same tree always gives
 * the same text, which ends with a newline unless it is empty.
 *
 * This is a lower-level call. Most programs need `generateNginx`, which returns the finished files.
 */
export function printConfig(tree: ConfigTree): string {
  const out: string[] = []
  printNodes(tree, '', '', out, { nodes: [], indent: '', texts: [], text: '' })
  return out.join('')
}

/**
 * A cache of the most recently printed location. Consecutive locations share most of their nodes, whose text can be
 * reused.
 */
interface LastLocationCache {
  nodes: ConfigTree
  indent: string
  /** The text of each of `nodes`. */
  readonly texts: string[]
  /** The text of the location's whole body. */
  text: string
}

// Caches the text of each server block, because successive renderings share unchanged servers.
const serverTextCache = new WeakMap<
  Block,
  { readonly parent: string; readonly indent: string; readonly text: string }
>()

/**
 * Appends the text of the nodes to `out`. `parent` is the name of the enclosing block, or empty at the top level. It
 * affects how arguments are escaped.
 */
function printNodes(
  nodes: ConfigTree,
  parent: string,
  indent: string,
  out: string[],
  lastLocation: LastLocationCache,
): void {
  for (const node of nodes) {
    if (node.kind !== 'block') out.push(printNode(node, parent, indent))
    else if (node.name !== 'server') printBlock(node, parent, indent, out, lastLocation)
    else {
      if (out.length > 0) out.push('\n')
      out.push(printServer(node, parent, indent, lastLocation))
    }
  }
}

function printServer(node: Block, parent: string, indent: string, lastLocation: LastLocationCache): string {
  const cached = serverTextCache.get(node)
  if (cached !== undefined && cached.parent === parent && cached.indent === indent) return cached.text
  const out: string[] = []
  printBlock(node, parent, indent, out, lastLocation)
  // `join` gives one flat string. A string built by many concatenations uses much more memory in the cache.
  const text = out.join('')
  serverTextCache.set(node, { parent, indent, text })
  return text
}

function printBlock(node: Block, parent: string, indent: string, out: string[], lastLocation: LastLocationCache): void {
  const { name, children } = node
  const childIndent = `${indent}  `
  out.push(`${indent}${printHead(node, parent)} {\n`)
  if (name === 'location' && children.every(({ kind }) => kind !== 'block'))
    out.push(printLocationBody(lastLocation, children, childIndent))
  else printNodes(children, name, childIndent, out, lastLocation)
  out.push(`${indent}}\n`)
}

/** Prints the body of a location, reusing the text of the nodes that it shares with the previous location. */
function printLocationBody(lastLocation: LastLocationCache, nodes: ConfigTree, indent: string): string {
  const hasSameIndent = lastLocation.indent === indent
  if (hasSameIndent && lastLocation.nodes === nodes) return lastLocation.text
  let body = ''
  for (let index = 0; index < nodes.length; index++) {
    const node = nodes[index] as Exclude<ConfigNode, Block>
    const cachedText = hasSameIndent && lastLocation.nodes[index] === node ? lastLocation.texts[index] : undefined
    const text = cachedText ?? printNode(node, 'location', indent)
    lastLocation.texts[index] = text
    body += text
  }
  lastLocation.nodes = nodes
  lastLocation.indent = indent
  lastLocation.text = body
  return body
}

function printNode(node: Exclude<ConfigNode, Block>, parent: string, indent: string): string {
  switch (node.kind) {
    case 'directive':
      return `${indent}${printHead(node, parent)};\n`
    case 'comment':
      // A line break would end the comment. Comments are constants, so this replacement is only a safeguard.
      return `${indent}# ${node.text.replaceAll(/[\r\n]+/g, ' ')}\n`
    case 'raw':
      return printLines(node.text, indent)
    case 'lua':
      return `${indent}${node.name} {\n${printLines(node.code, `${indent}  `)}${indent}}\n`
  }
}

function printLines(text: string, indent: string): string {
  return text
    .split('\n')
    .map((line) => (line.trim() === '' ? '\n' : `${indent}${line.trimEnd()}\n`))
    .join('')
}

/** Prints a node's name and arguments, without the `;` or `{` that follows. */
function printHead(node: Directive | Block, parent: string): string {
  const { name, args } = node
  if (name === 'if' && node.kind === 'block') {
    const condition = printArguments(node, parent, '')
    // nginx recognizes a quote only at the start of a token, so a space must separate it from the opening parenthesis.
    // A parenthesis at either end of the condition is likewise kept apart from the enclosing ones.
    const open = /^["'()]/.test(condition) ? '( ' : '('
    const close = /[()]$/.test(condition) ? ' )' : ')'
    return `if ${open}${condition}${close}`
  }
  // Names are also quoted where needed, because in `map` and `geo` the name is a key, which may contain any character.
  return args.length === 0 ? quoteText(name) : printArguments(node, parent, quoteText(name))
}

/** Returns `before`, which may be empty, and the quoted arguments, all separated by spaces. */
function printArguments({ name, args }: Directive | Block, parent: string, before: string): string {
  let text = before
  for (let index = 0; index < args.length; index++) {
    const quoted = quoteArgument(args[index] as Directive['args'][number], { directive: name, index, parent })
    text = index === 0 && before === '' ? quoted : `${text} ${quoted}`
  }
  return text
}
