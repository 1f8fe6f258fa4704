// Decodes the YAML or JSON documents of a manifest as kubectl does. All manifest parsing goes through this file.

import { type DecodedDocument, manifestLimits } from './document.ts'
import { decodeJsonStream } from './json-stream.ts'
import { decodeFirstYamlDocument, decodeYamlStream } from './yaml-stream.ts'

/**
 * Returns the non-empty documents of a text, each with its value or a syntax error. As in kubectl, text that starts
 * with `{` is tried as JSON first. Text that exceeds the size limit gives a single error.
 */
export function decodeDocuments(text: string): readonly DecodedDocument[] {
  if (text.length > manifestLimits.maxBytes)
    return [{ error: `larger than ${manifestLimits.maxBytes / 2 ** 20} MiB`, offset: 0 }]
  const withoutBom = text.startsWith('\ufeff') ? text.slice(1) : text
  return decodeJsonOrYaml(withoutBom).filter((document) => 'error' in document || document.value !== null)
}

/** Returns the first document, as kube-apiserver reads a YAML body. Unlike kubectl, it does not split the text first. */
export function decodeFirstDocument(text: string): DecodedDocument {
  const [json, ...rest] = /^\s*\{/.test(text) ? decodeJsonStream(text) : []
  return json && [json, ...rest].every((document) => 'value' in document) ? json : decodeFirstYamlDocument(text)
}

function decodeJsonOrYaml(text: string): readonly DecodedDocument[] {
  if (!/^\s*\{/.test(text)) return decodeYamlStream(text)
  const documents = decodeJsonStream(text)
  const validCount = documents.filter((document) => 'value' in document).length
  if (validCount === documents.length) return documents
  // Invalid JSON may still be valid YAML, such as `{a: 1}`. But YAML does not allow two JSON objects in a row, so if
  // that many were decoded, keep them and the JSON error.
  return validCount >= 2 ? documents : decodeYamlStream(text)
}
