// Parses a YAML request body in the dialect of Kubernetes. As in kube-apiserver, only the first document counts.

import { printFieldPath } from '@kubewire/kube-model/internal'
import { isObject } from '@kubewire/kube-model/internal/api'
import { decodeFirstDocument } from '@kubewire/kube-model/manifest'
import { maxBodyBytes } from './body-limit.ts'

/** `duplicates` are the paths of the keys that a mapping repeats. */
export type YamlBody = { readonly value: unknown; readonly duplicates: readonly string[] } | { readonly error: string }

export function parseYamlBody(text: string): YamlBody {
  const document = decodeFirstDocument(text)
  if ('error' in document) return document
  if (text.includes('*') && hasExcessiveAliasing(document.value, text.length))
    return { error: 'document contains excessive aliasing' }
  const includesEqual = true
  const duplicates = document.repeatedKeys?.(includesEqual).map(({ path }) => printFieldPath(path)) ?? []
  return { value: document.value, duplicates }
}

/** COMPAT: go-yaml rejects a document of which aliases supply over 99% of the nodes. Here, a character counts as one. */
function hasExcessiveAliasing(value: unknown, textLength: number): boolean {
  let nodes = 0
  let characters = 0
  const visit = (part: unknown): void => {
    nodes++
    if (typeof part === 'string') characters += part.length
    else if (Array.isArray(part)) part.forEach(visit)
    else if (isObject(part)) Object.entries(part).flat().forEach(visit)
  }
  visit(value)
  return nodes > 100 * textLength || characters > maxBodyBytes
}
