// Finds the offset of a field in a YAML document, so that problems can show a line number. Few documents need this, so
// yaml-stream.ts records no positions and the document is parsed again on demand.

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
export function yamlOffsets(text: string, options: LoadOptions): (path: FieldPath) => number {
  let root: YamlNode | undefined
  return (path) => {
    root ??= parseTree(text, options)
    let node = root
    let start = 0
    for (const step of path) {
      const { children, value } = unwrap(node)
      const inner = (value as Readonly<Record<string | number, unknown>> | null)?.[step]
      // A mapping's children are its keys, each followed by its value. Of duplicate keys, take the one whose value is
      // in effect.
      const at =
        typeof step === 'number'
          ? step
          : children.findLastIndex((key, i) => String(key.value) === step && children[i + 1]?.value === inner)
      const child = children[typeof step === 'number' ? at : at + 1]
      if (at < 0 || child === undefined) break
      start = children[at]?.start ?? start
      node = child
    }
    return skipComments(text, start)
  }
}

/** Returns the first offset at or after `start` that is not whitespace or part of a comment. */
export function skipComments(text: string, start: number): number {
  let at = start
  while (text.charCodeAt(at) <= 32 || text[at] === '#')
    at = text[at] === '#' ? text.indexOf('\n', at) + 1 || text.length : at + 1
  return at
}

/** Parses a document into a tree of nodes with offsets. The text must be valid YAML. */
export function parseTree(text: string, options: LoadOptions): YamlNode {
  const root: YamlNode = { start: 0, end: text.length, children: [] }
  const open = [root]
  root.value = load(text, {
    ...options,
    listener: (event, { position, result }) => {
      if (event === 'open') open.push({ start: position, end: position, children: [] })
      else {
        const node = open.pop() as YamlNode
        node.value = result
        node.end = position
        open.at(-1)?.children.push(node)
      }
    },
  })
  return root
}

/** Skips wrapper nodes. js-yaml first tries each node as the key of a mapping, and so reports it twice. */
export function unwrap(node: YamlNode): YamlNode {
  const [first] = node.children
  return first !== undefined && first.value === node.value ? unwrap(first) : node
}
