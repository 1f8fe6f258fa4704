// Parses standard YAML 1.2, in which scenario files are written, and prints YAML. Manifests use Kubernetes' dialect
// instead; see yaml-stream.ts.

import { type Document, isCollection, isMap, isNode, isScalar, LineCounter, parseDocument, stringify } from 'yaml'
import { type FieldPath, tooDeep } from './document.ts'
import { pasteHint } from './paste-hint.ts'

/** One YAML or JSON document, with the positions of its values. */
export interface YamlDocument {
  readonly value: unknown
  /** Returns the 1-based line of the key or list element at a path, or of its nearest existing ancestor. */
  lineOf(path: FieldPath): number
}

/**
 * Parses a single YAML or JSON document of any shape, or returns the syntax error and its line. Text with several
 * documents is an error. For Kubernetes manifests, use `parseManifests`.
 */
export function parseYaml(text: string): YamlDocument | { readonly error: string; readonly line: number } {
  const lines = new LineCounter()
  try {
    // A lone carriage return is also a line break (YAML 1.2, 5.4).
    const document = parseDocument(text.replaceAll(/\r(?!\n)/g, '\n'), {
      merge: true,
      prettyErrors: false,
      lineCounter: lines,
    })
    const error = document.errors[0]
    if (error)
      return {
        error: error.code === 'RESOURCE_EXHAUSTION' ? tooDeep : firstLine(error.message) + pasteHint(text),
        line: lines.linePos(error.pos[0]).line,
      }
    const value: unknown = document.toJS({ maxAliasCount: 1000 })
    return { value, lineOf: (path) => lines.linePos(offsetOf(document, path)).line }
  } catch (cause) {
    return { error: cause instanceof RangeError ? tooDeep : firstLine(String(cause)), line: 1 }
  }
}

function offsetOf(document: Document.Parsed, path: FieldPath): number {
  let node: unknown = document.contents
  let offset = document.contents?.range[0] ?? 0
  for (const step of path) {
    const key = keyNodeOf(node, step)
    node = isCollection(node) ? node.get(step, true) : undefined
    const found = isScalar(key) ? key : node
    if (!isNode(found)) return offset
    offset = found.range?.[0] ?? offset
  }
  return offset
}

function keyNodeOf(node: unknown, key: string | number): unknown {
  if (!isMap(node)) return undefined
  return node.items.find((pair) => isScalar(pair.key) && pair.key.value === key)?.key
}

/** Prints a value as YAML with sorted keys, as Kubernetes tools do. */
export function printYaml(value: unknown): string {
  return stringify(value, { sortMapEntries: true, lineWidth: 0, aliasDuplicateObjects: false, compat: 'yaml-1.1' })
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? ''
}
