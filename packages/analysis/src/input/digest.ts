// Computes short, non-cryptographic digests of content that `diff` cannot evaluate and only checks for changes.
import { decodeDocuments } from '@kubewire/kube-model/manifest'

/** Returns a digest of a value's JSON: its length and two 32-bit FNV-1a hashes. The order of keys does not matter. */
export function digestOf(value: unknown): string {
  const sorted = (_: string, part: unknown): unknown =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : part
  const text = JSON.stringify(value, sorted) ?? ''
  let [forward, backward] = [0x811c9dc5, 0x811c9dc5]
  for (let at = 0; at < text.length; at++) {
    forward = Math.imul(forward ^ text.charCodeAt(at), 0x01000193)
    backward = Math.imul(backward ^ text.charCodeAt(text.length - 1 - at), 0x01000193)
  }
  return [text.length, forward >>> 0, backward >>> 0].map((number) => number.toString(36)).join('-')
}

/**
 * Returns the digest of each scalar, empty list and empty mapping in a value, keyed by a path such as
 * `ingress.hosts[0]`.
 */
export function leafDigests(value: unknown): { readonly [path: string]: string } {
  const leaves = new Map<string, string>()
  const visit = (part: unknown, path: string): void => {
    const entries =
      typeof part === 'object' && part !== null ? Object.entries(part).filter(([, inner]) => inner !== undefined) : []
    if (entries.length === 0 && path !== '') leaves.set(path, digestOf(part))
    for (const [key, inner] of entries) {
      // A key that contains a dot or a bracket is quoted, as in `labels["app.kubernetes.io/name"]`.
      const step = Array.isArray(part)
        ? `[${key}]`
        : /^[^.[\]]+$/.test(key)
          ? `${path && '.'}${key}`
          : `[${JSON.stringify(key)}]`
      visit(inner, path + step)
    }
  }
  visit(typeof value === 'object' ? value : { content: value }, '')
  return Object.fromEntries(leaves)
}

/** Parses YAML or JSON text. Returns the text unchanged if it does not parse or a document is a scalar. */
export function parseOrText(text: string): unknown {
  const documents = decodeDocuments(text)
  const values = documents.flatMap((one) => ('value' in one && typeof one.value === 'object' ? [one.value] : []))
  if (values.length < documents.length) return text
  return values.length > 1 ? values : (values[0] ?? {})
}
