// Parses a KubeProxyConfiguration file into field values, for `loadConfiguration`. Unknown and duplicate fields are
// warnings, as in kube-proxy, which falls back to a lenient decoder. Invalid YAML, a wrong kind and a value of the
// wrong type are errors.

import { type Problem, parseGoDuration, quoteFound } from '@kubewire/kube-model'
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { isMap, isSeq, parseDocument } from 'yaml'
import { type ConfigField, type FieldValue, findConfigField, isConfigSection } from './fields.ts'

/** Configuration values by dotted field path, such as `iptables.syncPeriod`. */
export type GivenValues = ReadonlyMap<string, FieldValue>

/** The result of `parseConfiguration`. `values` is `undefined` if the file has an error. */
export interface ParsedConfiguration {
  readonly values: GivenValues | undefined
  readonly problems: readonly Problem[]
}

const apiVersion = 'kubeproxy.config.k8s.io/v1alpha1'
const kind = 'KubeProxyConfiguration'

/**
 * Parses a KubeProxyConfiguration in YAML or JSON, without applying defaults.
 *
 * @returns the values by field path, and any problems: the errors `IPT_CONFIG_TEXT`, `IPT_CONFIG_KIND` and
 * `IPT_CONFIG_TYPE`, and the warning `IPT_CONFIG_FIELD`
 */
export function parseConfiguration(text: string, fileName: string): ParsedConfiguration {
  const problems: Problem[] = []
  const addProblem = (code: string, severity: Problem['severity'], path: string, message: string): void => {
    const fallback = severity === 'warning' ? 'it has no effect' : 'the configuration is rejected'
    problems.push({ code, severity, object: { kind: 'File', name: fileName }, path, message, fallback })
  }
  const root = readDocument(text, addProblem)
  if (root === undefined || !checkKind(root, text, addProblem)) return { values: undefined, problems }
  const values = new Map<string, FieldValue>()
  readSection(root, '', values, addProblem)
  const hasErrors = problems.some((problem) => problem.severity === 'error')
  return { values: hasErrors ? undefined : values, problems }
}

type AddProblem = (code: string, severity: Problem['severity'], path: string, message: string) => void

function readDocument(text: string, addProblem: AddProblem): Readonly<Record<string, unknown>> | undefined {
  // kube-proxy reads the first document and ignores the rest.
  const [document = { value: null }] = decodeDocuments(text)
  if ('error' in document) {
    addProblem('IPT_CONFIG_TEXT', 'error', '', `expected YAML or JSON: ${document.error}`)
    return undefined
  }
  const root = document.value
  if (!isMapping(root)) {
    addProblem('IPT_CONFIG_TEXT', 'error', '', `expected a mapping, found ${quoteFound(root)}`)
    return undefined
  }
  // The decoded value no longer shows duplicate keys, so parse the text again into a syntax tree.
  for (const key of duplicateKeys(parseDocument(text, { uniqueKeys: false }).contents))
    addProblem('IPT_CONFIG_FIELD', 'warning', key, `key ${quoteFound(key)} already set in map`)
  return root
}

/** Returns the repeated keys of all mappings in a YAML syntax tree, at any depth. */
function duplicateKeys(node: unknown): readonly string[] {
  if (isSeq(node)) return node.items.flatMap(duplicateKeys)
  if (!isMap(node)) return []
  const seenKeys = new Set<string>()
  const duplicates: string[] = []
  for (const { key, value } of node.items) {
    const name = String(key)
    if (seenKeys.has(name)) duplicates.push(name)
    seenKeys.add(name)
    for (const nested of duplicateKeys(value)) duplicates.push(nested)
  }
  return duplicates
}

function checkKind(root: Readonly<Record<string, unknown>>, text: string, addProblem: AddProblem): boolean {
  const reject = (message: string): false => {
    addProblem('IPT_CONFIG_KIND', 'error', '', message)
    return false
  }
  if (!root['kind']) return reject(`Object 'Kind' is missing in ${quoteFound(text)}`)
  if (!root['apiVersion']) return reject(`Object 'apiVersion' is missing in ${quoteFound(text)}`)
  if (root['apiVersion'] === apiVersion && root['kind'] === kind) return true
  return reject(`no kind ${quoteFound(root['kind'])} is registered for version ${quoteFound(root['apiVersion'])}`)
}

/** Adds the fields of a mapping to `values`, recursively. `prefix` is the mapping's path, or empty for the root. */
function readSection(
  section: Readonly<Record<string, unknown>>,
  prefix: string,
  values: Map<string, FieldValue>,
  addProblem: AddProblem,
): void {
  for (const [name, value] of Object.entries(section)) {
    // Brackets keep a key that contains a dot from matching a nested field, so it is reported as unknown.
    const key = name.includes('.') ? `[${name}]` : name
    const path = prefix === '' ? key : `${prefix}.${key}`
    if (path === 'apiVersion' || path === 'kind') continue
    // A known path is either a field, such as `iptables.syncPeriod`, or a section of fields, such as `iptables`.
    const field = findConfigField(path)
    if (field === undefined && !isConfigSection(path)) {
      addProblem('IPT_CONFIG_FIELD', 'warning', path, `unknown field ${quoteFound(path)}`)
      continue
    }
    // A null value leaves the field or section unset.
    if (value === null) continue
    if (field !== undefined) {
      const parsed = readValue(field, value)
      const expected = kindDescriptions[field.kind]
      if (parsed !== undefined) values.set(path, parsed)
      else addProblem('IPT_CONFIG_TYPE', 'error', path, `expected ${expected}, found ${quoteFound(value)}`)
    } else if (isMapping(value)) {
      readSection(value, path, values, addProblem)
    } else {
      addProblem('IPT_CONFIG_TYPE', 'error', path, `expected a mapping, found ${quoteFound(value)}`)
    }
  }
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

const kindDescriptions: { readonly [kind in ConfigField['kind']]: string } = {
  string: 'a string',
  bool: 'true or false',
  int: 'a 32-bit integer',
  float: 'a number',
  duration: 'a duration such as 30s',
  strings: 'a list of strings',
  gates: 'a mapping of names to true or false',
  any: 'a value',
}

/** Returns `undefined` if the value has the wrong type for the field. Durations are converted to milliseconds. */
function readValue(field: ConfigField, value: unknown): FieldValue | undefined {
  switch (field.kind) {
    case 'string':
      return typeof value === 'string' ? value : undefined
    case 'bool':
      return typeof value === 'boolean' ? value : undefined
    case 'int':
      // `| 0` truncates to a signed 32-bit integer, so this rejects fractions and larger numbers.
      return typeof value === 'number' && value === (value | 0) ? value : undefined
    case 'float':
      return typeof value === 'number' ? value : undefined
    case 'duration':
      // `logging.flushFrequency` accepts an integer number of nanoseconds as well as a string such as `5s`.
      if (field.acceptsNanoseconds && Number.isInteger(value)) return Number(value) / 1e6
      return typeof value === 'string' ? parseGoDuration(value) : undefined
    case 'strings':
      return Array.isArray(value) && value.every((item) => typeof item === 'string')
        ? (value as readonly string[])
        : undefined
    case 'gates':
      return readGates(value)
    case 'any':
      return value as FieldValue
  }
}

// Reads the `featureGates` mapping. A null value counts as false, as it does in kube-proxy.
function readGates(value: unknown): FieldValue | undefined {
  if (!isMapping(value)) return undefined
  const gates = Object.entries(value).map(([name, gate]) => [name, gate ?? false] as const)
  return gates.every(([, gate]) => typeof gate === 'boolean') ? Object.fromEntries(gates) : undefined
}
