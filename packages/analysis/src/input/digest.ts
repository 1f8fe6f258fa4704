// Computes short, non-cryptographic digests, with which `kubewire diff` detects changes to content whose effect it
// cannot evaluate, such as Helm values. Text can be parsed first, so that comments and formatting do not count.
import { decodeDocuments } from '@kubewire/kube-model/manifest'

const fnvOffsetBasis = 0x811c9dc5
const fnvPrime = 0x01000193

/** Returns a digest of a value's JSON: its length and two 32-bit FNV-1a hashes. The order of keys does not matter. */
export function digestOf(value: unknown): string {
  const sortKeys = (_: string, part: unknown): unknown =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : part
  const text = JSON.stringify(value, sortKeys) ?? ''
  // Hashing the text in both directions gives 64 bits with only 32-bit arithmetic.
  let forward = fnvOffsetBasis
  let backward = fnvOffsetBasis
  for (let index = 0; index < text.length; index++) {
    forward = Math.imul(forward ^ text.charCodeAt(index), fnvPrime)
    backward = Math.imul(backward ^ text.charCodeAt(text.length - 1 - index), fnvPrime)
  }
  return [text.length, forward >>> 0, backward >>> 0].map((number) => number.toString(36)).join('-')
}

/**
 * Returns the digest of each scalar, empty list and empty mapping in a value, keyed by a path such as
 * `ingress.hosts[0]`. The root has no path: a string, number or boolean at the root is given the path `content`, and an
 * empty or null root has no entries.
 */
export function leafDigests(value: unknown): { readonly [path: string]: string } {
  const leaves = new Map<string, string>()
  const visit = (part: unknown, path: string): void => {
    const entries =
      typeof part === 'object' && part !== null ? Object.entries(part).filter(([, inner]) => inner !== undefined) : []
    if (entries.length === 0 && path !== '') leaves.set(path, digestOf(part))
    for (const [key, inner] of entries) visit(inner, Array.isArray(part) ? `${path}[${key}]` : fieldPath(path, key))
  }
  visit(typeof value === 'object' ? value : { content: value }, '')
  return Object.fromEntries(leaves)
}

/** A key that contains a dot or a bracket is quoted, as in `labels["app.kubernetes.io/name"]`. */
export function fieldPath(parent: string, key: string): string {
  if (!/^[^.[\]]+$/.test(key)) return `${parent}[${JSON.stringify(key)}]`
  return parent === '' ? key : `${parent}.${key}`
}

/**
 * Parses YAML or JSON text. Returns a list for several documents, and `{}` for empty text. Returns the text itself if
 * a document does not parse, or is a string, number or boolean, as plain text usually is when read as YAML.
 */
export function parseYamlOrKeepText(text: string): unknown {
  const documents = decodeDocuments(text)
  const values = documents.flatMap((one) => ('value' in one && typeof one.value === 'object' ? [one.value] : []))
  if (values.length < documents.length) return text
  return values.length > 1 ? values : (values[0] ?? {})
}
