// YAML documents, each with its text as it was written.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { type Fields, isFields, valuesAt } from './fields.ts'

export interface Document {
  readonly text: string
  readonly object: Fields
}

export function documentOf(object: Fields): Document {
  return { object, text: stringify(object, { version: '1.1', aliasDuplicateObjects: false }) }
}

export function printDocuments(documents: readonly Document[]): string {
  return documents.map(({ text }) => `---\n${text}`).join('')
}

export function filesIn(directory: string, pattern: RegExp): readonly string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name) && !name.includes('node_modules'))
    .sort()
    .map((name) => join(directory, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
}

/** The objects in a directory and its subdirectories, and a ConfigMap for each Corefile. Templates and other files are skipped. */
export function documentsIn(directory: string): readonly Document[] {
  const manifests = filesIn(directory, /\.(?:ya?ml|json)$/)
    .flatMap((path) => `${readFileSync(path, 'utf8')}\n`.split(/^---(?:[ \t\r].*)?\r?\n/m))
    .flatMap(readDocument)
  return [...manifests, ...filesIn(directory, /Corefile$/).map(corefileDocument)]
}

function corefileDocument(path: string, index: number): Document {
  const metadata = { name: `corefile-${index + 1}` }
  return documentOf({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { Corefile: readFileSync(path, 'utf8') } })
}

function readDocument(text: string): readonly Document[] {
  let object: unknown
  try {
    object = parse(text, { version: '1.1', uniqueKeys: false, logLevel: 'error' })
  } catch {
    return []
  }
  if (!isFields(object)) return []
  if (object['kind'] === 'List') return valuesAt(object, 'items').filter(isFields).map(documentOf)
  const isObject = ['apiVersion', 'kind', 'metadata.name'].every(
    (path) => typeof valuesAt(object, path)[0] === 'string',
  )
  return isObject ? [{ text, object }] : []
}
