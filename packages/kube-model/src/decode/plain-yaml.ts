// Parses a single document of standard YAML 1.2, and prints YAML. Manifest files are parsed by `parseManifests`
// instead, which follows Kubernetes' own dialect of YAML.

import { type Document, isCollection, isMap, isNode, isScalar, LineCounter, parseDocument, stringify } from 'yaml'
import { type FieldPath, tooDeepMessage } from './document.ts'
import { pasteArtifactHint } from './paste-hint.ts'

/** One YAML or JSON document, with the positions of its values. */
export interface YamlDocument {
  readonly value: unknown
  /** Returns the 1-based line of the key or list element at a path, or of its nearest existing ancestor. */
  lineOf(path: FieldPath): number
}

/**
 * Parses a single YAML or JSON document of any shape, or returns the syntax error and its line. Text with several
 * documents is an error.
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
        error:
          error.code === 'RESOURCE_EXHAUSTION' ? tooDeepMessage : firstLine(error.message) + pasteArtifactHint(text),
        line: lines.linePos(error.pos[0]).line,
      }
    const value: unknown = document.toJS({ maxAliasCount: 1000 })
    return { value, lineOf: (path) => lines.linePos(offsetOf(document, path)).line }
  } catch (cause) {
    // A stack overflow, which deep nesting causes, is a RangeError.
    return { error: cause instanceof RangeError ? tooDeepMessage : firstLine(String(cause)), line: 1 }
  }
}

function offsetOf(document: Document.Parsed, path: FieldPath): number {
  let node: unknown = document.contents
  let offset = document.contents?.range[0] ?? 0
  for (const step of path) {
    const key = keyNodeOf(node, step)
    // `true` returns a scalar as a node, which has a position, instead of as a plain value.
    node = isCollection(node) ? node.get(step, true) : undefined
    // A mapping entry is located at its key, and a list element at its value.
    const positionNode = isScalar(key) ? key : node
    if (!isNode(positionNode)) return offset
    offset = positionNode.range?.[0] ?? offset
  }
  return offset
}

function keyNodeOf(node: unknown, key: string | number): unknown {
  if (!isMap(node)) return undefined
  return node.items.find((pair) => isScalar(pair.key) && pair.key.value === key)?.key
}

/** Prints a value as YAML with sorted keys, as Kubernetes tools do. */
export function printYaml(value: unknown): string {
  // Do not fold long lines or emit aliases, and quote strings such as `yes`, which YAML 1.1 reads as another type.
  return stringify(value, { sortMapEntries: true, lineWidth: 0, aliasDuplicateObjects: false, compat: 'yaml-1.1' })
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? ''
}
