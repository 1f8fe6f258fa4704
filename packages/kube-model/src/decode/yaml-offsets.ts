// Where the fields of a YAML document start. Few documents are ever asked, so these are parsed a second time.

import { type LoadOptions, load } from 'js-yaml'
import type { FieldPath } from './document.ts'

/** A key, value or list item, with its offsets. */
export interface YamlNode {
  readonly start: number
  end: number
  readonly children: YamlNode[]
  value?: unknown
}

/** A lookup for a document that is known to parse. */
export function yamlOffsets(text: string, options: LoadOptions): (path: FieldPath) => number {
  let root: YamlNode | undefined
  return (path) => {
    root ??= parseTree(text, options)
    let node = root
    let start = 0
    for (const step of path) {
      const { children, value } = unwrap(node)
      const inner = (value as Readonly<Record<string | number, unknown>> | null)?.[step]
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

/** The first offset from `start` that is neither blank nor part of a comment. */
export function skipComments(text: string, start: number): number {
  let at = start
  while (text.charCodeAt(at) <= 32 || text[at] === '#')
    at = text[at] === '#' ? text.indexOf('\n', at) + 1 || text.length : at + 1
  return at
}

/** The syntax tree of a document that is known to parse. */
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

/** The parser tries each node as the first key of a mapping, and then reports it twice. */
export function unwrap(node: YamlNode): YamlNode {
  const [first] = node.children
  return first !== undefined && first.value === node.value ? unwrap(first) : node
}
