// Helpers for domain names, used throughout the package. A name is absolute text such as `web.shop.svc.cluster.local.`,
// with its letter case preserved and with the escapes of RFC 1035 §5.1 (`\.`, `\092`). Comparisons are case-sensitive,
// so callers first *fold* names to lower case with `foldName`.

/** An absolute domain name in presentation form; always ends with an unescaped dot. */
export type Name = string

/** Converts a name to lower case, the form in which names are compared (RFC 4343). */
export function foldName(name: Name): Name {
  return name.toLowerCase()
}

/** Appends the final dot, unless the text already ends with an unescaped one. */
export function absoluteName(text: string): Name {
  return text.endsWith('.') && !isEscapedAt(text, text.length - 1) ? text : `${text}.`
}

/** Splits a name into labels from left to right, keeping escapes. The root has no labels. */
export function labelsOf(name: Name): string[] {
  if (name === '.' || name === '') return []
  if (!name.includes('\\')) return (name.endsWith('.') ? name.slice(0, -1) : name).split('.')
  const labels: string[] = []
  let start = 0
  for (let i = 0; i < name.length; i++) {
    // Skip the character after a backslash, so that `\.` does not end a label.
    if (name[i] === '\\') i++
    else if (name[i] === '.') {
      labels.push(name.slice(start, i))
      start = i + 1
    }
  }
  if (start < name.length) labels.push(name.slice(start))
  return labels
}

/** Reports whether `name` equals `zone` or is below it. Both must be in lower case and end with a dot. */
export function isUnder(zone: Name, name: Name): boolean {
  if (zone === '.') return true
  if (!name.endsWith(zone)) return false
  const zoneStart = name.length - zone.length
  return zoneStart === 0 || (name[zoneStart - 1] === '.' && !isEscapedAt(name, zoneStart - 1))
}

/** Reports whether any of the `zones` equals `name` or is below it. All must be in lower case. */
export function hasZoneUnder(name: Name, zones: readonly Name[]): boolean {
  return zones.some((zone) => isUnder(name, zone))
}

/** Returns the longest of the `zones` that contains `name`. All must be in lower case. */
export function longestZone(zones: readonly Name[], name: Name): Name | undefined {
  let best: Name | undefined
  for (const zone of zones) {
    if (isUnder(zone, name) && (best === undefined || zone.length > best.length)) best = zone
  }
  return best
}

/** Removes the first label of a name. The parent of the root is the root. */
export function parentName(name: Name): Name {
  const first = labelsOf(name)[0]
  if (first === undefined) return '.'
  return name.slice(first.length + 1) || '.'
}

/** Prepends the labels in `left` to `zone`. `left` may be empty, and `zone` may be the root. */
export function joinName(left: string, zone: Name): Name {
  if (left === '') return zone
  if (zone === '.') return absoluteName(left)
  return left.endsWith('.') ? `${left}${zone}` : `${left}.${zone}`
}

/**
 * Returns the name's length in wire format, or `undefined` if a label is empty or too long, or the name is too long.
 */
function wireLength(name: Name): number | undefined {
  if (name === '.') return 1
  // Each label has a length byte, and a zero byte ends the name. RFC 1035 §2.3.4 sets the limits.
  let total = 1
  for (const label of labelsOf(name)) {
    const bytes = unescapedLength(label)
    if (bytes === 0 || bytes > 63) return undefined
    total += bytes + 1
  }
  return total > 255 ? undefined : total
}

/** Returns the uncompressed length of a name in wire format, without validating it. */
export function nameBytes(name: Name): number {
  if (name === '.') return 1
  // Each dot accounts for the length byte of one label, and a zero byte ends the name.
  return unescapedLength(name) + 1
}

/** Counts each escape sequence, such as `\.` or `\092`, as one byte. */
function unescapedLength(text: string): number {
  return text.includes('\\') ? text.replaceAll(/\\(?:[0-9]{3}|.)/gs, 'x').length : text.length
}

/** Reports whether a name can be encoded: labels of 1 to 63 bytes, and at most 255 bytes in total. */
export function isValidName(text: string): boolean {
  return wireLength(absoluteName(text)) !== undefined
}

/**
 * Compares lower-case names label by label from the right, for the canonical order of RFC 4034 §6.1. Escapes are
 * compared as written, without being decoded.
 */
export function compareNames(a: Name, b: Name): number {
  const left = labelsOf(a).reverse()
  const right = labelsOf(b).reverse()
  for (let i = 0; i < Math.min(left.length, right.length); i++) {
    const [x = '', y = ''] = [left[i], right[i]]
    if (x !== y) return x < y ? -1 : 1
  }
  return left.length - right.length
}

/** Reports whether the character at `index` is escaped, that is, follows an odd number of backslashes. */
function isEscapedAt(text: string, index: number): boolean {
  let backslashes = 0
  while (text[index - 1 - backslashes] === '\\') backslashes++
  return backslashes % 2 === 1
}
