// Decodes YAML as kubectl does, for `decodeDocuments`: the text is split at `---` lines, and each document is converted
// to JSON values. Source: k8s.io/apimachinery pkg/util/yaml (YAMLReader), sigs.k8s.io/yaml (YAMLToJSON).

import { type LoadOptions, load, YAMLException } from 'js-yaml'
import { deepEqual } from '../deep-equal.ts'
import { type DecodedDocument, manifestLimits, type RepeatedKey, tooDeepMessage } from './document.ts'
import { goYamlSchema } from './go-yaml-schema.ts'
import { findRepeatedKeys } from './repeated-keys.ts'
import { createYamlOffsetFinder, parseYamlNodeTree, skipSpaceAndComments } from './yaml-offsets.ts'
import { toJson, type ValueBudget } from './yaml-to-json.ts'

// `goYamlSchema` reads scalars as kubectl's Go YAML library does. With `json: true`, the last of duplicate keys wins.
const loadOptions = { schema: goYamlSchema, json: true, maxDepth: manifestLimits.maxDepth } as LoadOptions

/** Returns the documents of a text. Decoding continues after a document that has an error. */
export function decodeYamlStream(text: string): readonly DecodedDocument[] {
  const documents: DecodedDocument[] = []
  // Limit the number of decoded values, because nested aliases (`*name`) can expand exponentially. Without aliases, a
  // text has at most `text.length` values. Aliases may add `maxAliasNodes` more. All documents share this budget.
  const budget = { remainingValues: text.length + manifestLimits.maxAliasNodes }
  let start = 0
  for (const separator of text.matchAll(/^---.*/gm)) {
    const [line] = separator
    const { index } = separator
    documents.push(decodeDocument(text.slice(start, index), start, budget))
    if (!/^---\s*(?:#|$)/.test(line))
      documents.push({ error: 'only a comment may follow the separator ---', offset: index })
    if (text[index - 1] === '\r')
      documents.push({
        error: 'kubectl ignores documents after a --- that follows a bare CR; use LF or CRLF line endings',
        offset: index,
      })
    start = index + line.length
  }
  return [...documents, decodeDocument(text.slice(start), start, budget)]
}

/** Returns the first document by the rules of YAML, which allow directives before `---` and content after it. */
export function decodeFirstYamlDocument(text: string): DecodedDocument {
  const marker = /^(?:---|\.\.\.)(?!\S)/gm
  // The first line that is neither blank, a comment nor a directive starts the document, even if it is a marker.
  marker.lastIndex = text.search(/^(?!%)[ \t]*[^#\s]/m) + 1
  const budget = { remainingValues: text.length + manifestLimits.maxAliasNodes }
  return decodeDocument(text.slice(0, marker.exec(text)?.index), 0, budget)
}

/** The budget that remains after a document with an error, so that small documents after it can still be decoded. */
const minValuesAfterError = 10_000

/** Decodes one document. `documentOffset` is its offset in the whole stream, to which all returned offsets refer. */
function decodeDocument(text: string, documentOffset: number, budget: ValueBudget): DecodedDocument {
  const offset = documentOffset + skipSpaceAndComments(text, 0)
  try {
    const { loaded, hasRepeatedKey } = loadDocument(text)
    const value = toJson(loaded, 0, budget)
    const offsetOf = createYamlOffsetFinder(text, loadOptions)
    return {
      value,
      offset,
      offsetOf: (path) => (path.length === 0 ? offset : documentOffset + offsetOf(path)),
      ...(hasRepeatedKey && {
        repeatedKeys: (includesEqual) => findRepeatedYamlKeys(text, documentOffset, includesEqual, budget),
      }),
    }
  } catch (error) {
    // This document's aliases may have used up the shared budget.
    budget.remainingValues = Math.max(budget.remainingValues, minValuesAfterError)
    if (!(error instanceof YAMLException)) return { error: (error as Error).message, offset }
    // Keep the position within this document's content, instead of on the blank lines or separator after it.
    const position = Math.min(error.mark?.position ?? 0, text.trimEnd().length)
    return {
      error: error.reason.includes('maxDepth') ? tooDeepMessage : error.reason,
      offset: documentOffset + position,
    }
  }
}

/**
 * Parses a document and detects duplicate keys, which js-yaml rejects with `json: false`. A valid document without
 * duplicates is parsed only once.
 */
function loadDocument(text: string): { readonly loaded: unknown; readonly hasRepeatedKey: boolean } {
  try {
    return { loaded: load(text, { ...loadOptions, json: false }), hasRepeatedKey: false }
  } catch {
    return { loaded: load(text, loadOptions), hasRepeatedKey: true }
  }
}

/**
 * Returns the keys that a document repeats with a different value, or with any if `includesEqual`.
 *
 * @param documentOffset - the offset of the document in its stream
 * @param budget - limits alias expansion while the values of a repeated key are compared
 */
export function findRepeatedYamlKeys(
  text: string,
  documentOffset: number,
  includesEqual = false,
  budget: ValueBudget = { remainingValues: 0 },
): readonly RepeatedKey[] {
  // Each comparison converts two values with `toJson`, so raise the budget by twice the size of the document.
  budget.remainingValues = Math.max(budget.remainingValues, 0) + 2 * text.length
  const isEqual = (a: unknown, b: unknown): boolean => {
    try {
      return !includesEqual && deepEqual(toJson(a, 0, budget), toJson(b, 0, budget))
    } catch {
      // A value that cannot be converted, such as one that exceeds the budget, counts as different.
      return false
    }
  }
  return findRepeatedKeys(parseYamlNodeTree(text, loadOptions), text, documentOffset, isEqual)
}
