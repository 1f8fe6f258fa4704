// Prints, parses and simulates the iptables match `-m mark`. The MARK target shares the helpers for mark values.

import { defineMatch, type MatchDefinition, negationPrefix } from './define.ts'

/** `-m mark [!] --mark VALUE/MASK`, which tests bits of the packet mark. */
export interface MarkMatch {
  readonly kind: 'mark'
  readonly negated?: boolean
  readonly value: number
  readonly mask: number
}

export const markDefinition: MatchDefinition<MarkMatch> = defineMatch<MarkMatch>({
  kind: 'mark',
  syntax: 'module',
  modules: ['mark'],
  valueCountByOption: { '--mark': 1 },
  print: (match, { form }) => {
    const option = `${negationPrefix(match.negated)}--mark`
    // kube-proxy pads the numbers in its iptables-restore input. iptables-save does not, and omits a mask of all ones.
    if (form === 'restore') return `${option} ${printPaddedHex(match.value)}/${printPaddedHex(match.mask)}`
    return `${option} ${match.mask === 0xffffffff ? printHex(match.value) : printMark(match.value, match.mask)}`
  },
  parse: ([option]) => {
    const parsed = parseMark(option?.values[0] ?? '')
    if (parsed === undefined) return undefined
    return option?.negated ? { kind: 'mark', negated: true, ...parsed } : { kind: 'mark', ...parsed }
  },
  evaluate: (match, packet) => {
    // `&` returns a signed integer, and `>>> 0` makes it unsigned, like `match.value`.
    const isEqual = (packet.mark & match.mask) >>> 0 === match.value
    return match.negated ? !isEqual : isEqual
  },
  describe: (match) => `mark ${match.negated ? 'is not' : 'is'} ${printMark(match.value, match.mask)}`,
})

/** Prints a mark and its mask in hex without padding, such as `0x4000/0x4000`. */
export function printMark(value: number, mask: number): string {
  return `${printHex(value)}/${printHex(mask)}`
}

/** Prints a value with eight hex digits, as kube-proxy writes its mark (`0x00004000`). */
export function printPaddedHex(value: number): string {
  return `0x${(value >>> 0).toString(16).padStart(8, '0')}`
}

/** Parses `VALUE[/MASK]`, where each part is a 32-bit decimal or hex number. The default mask is `0xffffffff`. */
export function parseMark(text: string): { readonly value: number; readonly mask: number } | undefined {
  const match = /^(0[xX][0-9a-fA-F]{1,8}|[0-9]{1,10})(?:\/(0[xX][0-9a-fA-F]{1,8}|[0-9]{1,10}))?$/.exec(text)
  if (match === null) return undefined
  const value = Number(match[1])
  const mask = match[2] === undefined ? 0xffffffff : Number(match[2])
  return value > 0xffffffff || mask > 0xffffffff ? undefined : { value, mask }
}

function printHex(value: number): string {
  return `0x${(value >>> 0).toString(16)}`
}
