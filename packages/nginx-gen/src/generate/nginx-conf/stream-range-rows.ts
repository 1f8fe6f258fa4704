// Encodes the source ranges of a TCP or UDP port as the rows of a `.ranges` file, in which the controller's njs (nginx
// JavaScript) script looks up a client's address.
//
// The rows are sorted, disjoint ranges, each as its last and first address in hexadecimal. Allowing 10.0.0.0/8 gives
// `allow4-0affffff allow4-0a000000`. The other prefixes are `allow6`, `deny4` and `deny6`.

import { compareText, parseIp } from '@kubewire/kube-model'

/** Returns the rows of a `.ranges` file. An empty `allowed` list allows all addresses. */
export function buildRangeRows({
  allowed,
  denied,
}: Readonly<Record<'allowed' | 'denied', readonly string[]>>): readonly string[] {
  const allowRows = rangeRows('allow', allowed.length > 0 ? allowed : ['0.0.0.0/0', '::/0'])
  return [...allowRows, ...rangeRows('deny', denied)]
}

/** Converts valid CIDRs and addresses into sorted rows, and omits ranges that another range covers. */
function rangeRows(action: 'allow' | 'deny', ranges: readonly string[]): readonly string[] {
  const spans = ranges.map((range) => rangeBoundKeys(action, range))
  spans.sort((a, b) => compareText(a.first, b.first) || compareText(b.last, a.last))
  // The end of the last range that was kept.
  let covered = ''
  const rows: string[] = []
  for (const { first, last } of spans) {
    if (last <= covered) continue
    covered = last
    rows.push(`${last} ${first}`)
  }
  return rows
}

/**
 * Returns the first and last address of a range as keys, such as `allow4-0a000000`. The keys of one IP family have a
 * fixed width, so they can be compared as text.
 */
function rangeBoundKeys(action: 'allow' | 'deny', range: string): { readonly first: string; readonly last: string } {
  const [address = '', prefixLength] = range.split('/')
  const family = address.includes(':') ? 6 : 4
  const bits = family === 6 ? 128 : 32
  const hostBits = prefixLength === undefined ? 0 : bits - Number(prefixLength)
  const hostMask = 2n ** BigInt(hostBits) - 1n
  const value = parseIp(address)?.value ?? 0n
  const keyOf = (end: bigint): string => `${action}${family}-${end.toString(16).padStart(bits / 4, '0')}`
  return { first: keyOf(value & ~hostMask), last: keyOf(value | hostMask) }
}
