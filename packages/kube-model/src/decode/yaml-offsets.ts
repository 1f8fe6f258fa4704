// Finds the character offset of a field in a YAML document, so that an error message can show a line number. Few
// documents need this, so the first parse (yaml-stream.ts) records no positions and the text is parsed again on demand.

import { type LoadOptions, load } from 'js-yaml'
import type { FieldPath } from './document.ts'

/** A key, value or list item, with its offsets. */
export interface YamlNode {
  readonly start: number
  end: number
  readonly children: YamlNode[]
  value?: unknown
}

/**
 * Returns a function that gives the offset of a field, or of its nearest existing ancestor. The text must be valid
 * YAML.
 */
export function createYamlOffsetFinder(text: string, options: LoadOptions): (path: FieldPath) => number {
  let root: YamlNode | undefined
  return (path) => {
    root ??= parseYamlNodeTree(text, options)
    let node = root
    let start = 0
    for (const step of path) {
      const entry = entryAt(skipWrapperNodes(node), step)
      if (entry === undefined) break
      start = entry.start
      node = entry.valueNode
    }
    return skipSpaceAndComments(text, start)
  }
}

/** Finds an item of a list or an entry of a mapping. For an entry, `start` is the offset of its key. */
function entryAt(
  { children, value }: YamlNode,
  step: string | number,
): { start: number; valueNode: YamlNode } | undefined {
  if (typeof step === 'number') {
    const item = children[step]
    return item && { start: item.start, valueNode: item }
  }
  // A mapping's children are its keys, each followed by its value. If a key occurs twice, take the occurrence whose
  // value ended up in the parsed mapping.
  const effectiveValue = (value as Readonly<Record<string, unknown>> | null)?.[step]
  const keyIndex = children.findLastIndex(
    (key, i) => String(key.value) === step && children[i + 1]?.value === effectiveValue,
  )
  const keyNode = children[keyIndex]
  const valueNode = children[keyIndex + 1]
  return keyNode && valueNode && { start: keyNode.start, valueNode }
}

const spaceCode = 0x20

/** Returns the first offset at or after `start` that is not whitespace or part of a comment. */
export function skipSpaceAndComments(text: string, start: number): number {
  let at = start
  // Tabs and line breaks have lower character codes than the space. Past the end, the code is NaN and the loop stops.
  while (text.charCodeAt(at) <= spaceCode || text[at] === '#')
    at = text[at] === '#' ? startOfNextLine(text, at) : at + 1
  return at
}

function startOfNextLine(text: string, offset: number): number {
  const newline = text.indexOf('\n', offset)
  return newline < 0 ? text.length : newline + 1
}

/**
 * Parses a document into a tree of nodes with offsets, from the `open` and `close` events that js-yaml sends around
 * each node. A node's `start` may precede whitespace and comments. The text must be valid YAML.
 */
export function parseYamlNodeTree(text: string, options: LoadOptions): YamlNode {
  const root: YamlNode = { start: 0, end: text.length, children: [] }
  const openNodes = [root]
  root.value = load(text, {
    ...options,
    listener: (event, { position, result }) => {
      if (event === 'open') openNodes.push({ start: position, end: position, children: [] })
      else {
        const node = openNodes.pop() as YamlNode
        node.value = result
        node.end = position
        openNodes.at(-1)?.children.push(node)
      }
    },
  })
  return root
}

/**
 * Skips nodes that only wrap a child with the same value. They arise because js-yaml first tries to read a node as the
 * key of a mapping, and so reports it twice, one inside the other.
 */
export function skipWrapperNodes(node: YamlNode): YamlNode {
  const [first] = node.children
  return first !== undefined && first.value === node.value ? skipWrapperNodes(first) : node
}
