// Converts IP addresses between text and the bytes of a DNS message. It uses no library, because it is on the hot path.
// Nothing is validated here: the caller must pass a valid address, and a buffer with room for it.

// The character codes of `.` and `0`.
const dotCode = 46
const zeroCode = 48

/** Writes an IPv4 address at `offset`. */
export function writeIpv4(bytes: Uint8Array, offset: number, text: string): void {
  let value = 0
  let at = offset
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === dotCode) {
      bytes[at++] = value
      value = 0
    } else value = value * 10 + code - zeroCode
  }
  bytes[at] = value
}

/** Writes an IPv6 address at `offset`. It accepts any valid notation, including an embedded IPv4 address. */
export function writeIpv6(bytes: Uint8Array, offset: number, text: string): void {
  bytes.fill(0, offset, offset + 16)
  const gap = text.indexOf('::')
  const head = gap < 0 ? text : text.slice(0, gap)
  const tail = gap < 0 ? '' : text.slice(gap + 2)
  const left = groupsOf(head)
  const right = groupsOf(tail)
  for (const [i, group] of left.entries()) writeGroup(bytes, offset + 2 * i, group)
  for (const [i, group] of right.entries()) writeGroup(bytes, offset + 16 - 2 * (right.length - i), group)
}

/** Formats the four bytes at `offset` as an IPv4 address. */
export function readIpv4(bytes: Uint8Array, offset: number): string {
  const first = octetsWithDot[bytes[offset] ?? 0]
  const second = octetsWithDot[bytes[offset + 1] ?? 0]
  const third = octetsWithDot[bytes[offset + 2] ?? 0]
  return `${first}${second}${third}${bytes[offset + 3]}`
}

/** The strings `0.` to `255.`, computed once so that `readIpv4` has fewer numbers to format. */
const octetsWithDot: readonly string[] = Array.from({ length: 256 }, (_, value) => `${value}.`)

/** Formats the 16 bytes at `offset` as an IPv6 address (RFC 5952). An IPv4-mapped address ends in dotted notation. */
export function readIpv6(bytes: Uint8Array, offset: number): string {
  const groups: number[] = []
  for (let i = 0; i < 16; i += 2) groups.push(((bytes[offset + i] ?? 0) << 8) | (bytes[offset + i + 1] ?? 0))
  const isIpv4Mapped = groups[5] === 0xffff && groups.slice(0, 5).every((group) => group === 0)
  if (isIpv4Mapped) return `::ffff:${readIpv4(bytes, offset + 12)}`
  const { start, length } = longestZeros(groups)
  // `::` must not replace a single zero group (RFC 5952 §4.2.2).
  if (length < 2) return printGroups(groups)
  return `${printGroups(groups.slice(0, start))}::${printGroups(groups.slice(start + length))}`
}

/** Parses IPv6 text without `::` into 16-bit groups. An embedded IPv4 address yields two groups. */
function groupsOf(text: string): number[] {
  if (text === '') return []
  const groups: number[] = []
  for (const part of text.split(':')) {
    if (part.includes('.')) {
      const [a = 0, b = 0, c = 0, d = 0] = part.split('.').map(Number)
      groups.push((a << 8) | b, (c << 8) | d)
    } else groups.push(Number.parseInt(part, 16))
  }
  return groups
}

function writeGroup(bytes: Uint8Array, offset: number, group: number): void {
  bytes[offset] = group >> 8
  bytes[offset + 1] = group & 0xff
}

function printGroups(groups: readonly number[]): string {
  return groups.map((group) => group.toString(16)).join(':')
}

/** Finds the first longest run of zero groups, which is the one that `::` replaces. */
function longestZeros(groups: readonly number[]): { readonly start: number; readonly length: number } {
  let best = { start: 0, length: 0 }
  let start = 0
  while (start < groups.length) {
    let end = start
    while (groups[end] === 0) end++
    if (end - start > best.length) best = { start, length: end - start }
    // The group at `end` is not zero, so the next run starts after it at the earliest.
    start = end + 1
  }
  return best
}
