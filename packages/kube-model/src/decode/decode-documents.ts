// Decodes the YAML or JSON documents of a manifest as kubectl does. All manifest parsing goes through this file.

import { type DecodedDocument, manifestLimits } from './document.ts'
import { decodeJsonStream } from './json-stream.ts'
import { decodeYamlStream } from './yaml-stream.ts'

/**
 * Returns the non-empty documents of a text, each with its value or a syntax error. As in kubectl, text that starts
 * with `{` is tried as JSON first.
 */
export function decodeDocuments(text: string): readonly DecodedDocument[] {
  if (text.length > manifestLimits.maxBytes)
    return [{ error: `larger than ${manifestLimits.maxBytes / 2 ** 20} MiB`, offset: 0 }]
  return decodeEither(text.startsWith('\ufeff') ? text.slice(1) : text).filter(
    (document) => 'error' in document || document.value !== null,
  )
}

function decodeEither(text: string): readonly DecodedDocument[] {
  if (!/^\s*\{/.test(text)) return decodeYamlStream(text)
  const json = decodeJsonStream(text)
  // Fall back to YAML after a JSON error, unless two JSON objects have already been read, which YAML does not allow.
  // The error is the last entry of `json`, so in that case there are more than two entries.
  return json.length > 2 || json.every((document) => 'value' in document) ? json : decodeYamlStream(text)
}
