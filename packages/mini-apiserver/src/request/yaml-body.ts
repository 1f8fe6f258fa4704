// Parses a YAML request body in the dialect of Kubernetes. As in kube-apiserver, only the first document counts.

import { printFieldPath } from '@kubewire/kube-model/internal'
import { decodeFirstDocument } from '@kubewire/kube-model/manifest'

/** `duplicates` are the paths of the keys that a mapping repeats. */
export type YamlBody = { readonly value: unknown; readonly duplicates: readonly string[] } | { readonly error: string }

export function parseYamlBody(text: string): YamlBody {
  const document = decodeFirstDocument(text)
  if ('error' in document) return document
  // COMPAT: go-yaml rejects a document of which aliases supply over 99%. It counts nodes, and this counts characters.
  if (text.includes('*') && JSON.stringify(document.value).length > 100 * text.length)
    return { error: 'document contains excessive aliasing' }
  const includesEqual = true
  const duplicates = document.repeatedKeys?.(includesEqual).map(({ path }) => printFieldPath(path)) ?? []
  return { value: document.value, duplicates }
}
