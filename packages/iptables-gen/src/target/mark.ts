// Prints, parses and simulates the iptables target MARK, with which kube-proxy flags packets for masquerading.

import { parseMark, printMark, printPaddedHex } from '../match/mark.ts'
import { defineTarget, type TargetDefinition } from './define.ts'

/** `-j MARK --set-xmark VALUE/MASK`, which clears the bits in the mask and then XORs the value. */
export interface MarkTarget {
  readonly kind: 'mark'
  readonly value: number
  readonly mask: number
}

/**
 * The MARK target. Parsing converts every option to the VALUE/MASK of `--set-xmark`, as iptables does. For example,
 * `--or-mark 0x4000` is 0x4000/0x4000, and `--xor-mark 0x4000` is 0x4000/0. Printing for iptables-restore (the
 * `restore` form) uses those two options where they apply, as kube-proxy does. Otherwise it uses `--set-xmark`.
 */
export const markTarget: TargetDefinition<MarkTarget> = defineTarget<MarkTarget>({
  kind: 'mark',
  names: ['MARK'],
  valueCountByOption: { '--set-xmark': 1, '--set-mark': 1, '--or-mark': 1, '--xor-mark': 1, '--and-mark': 1 },
  print: ({ value, mask }, { form }) => {
    if (form === 'restore' && value === mask) return `MARK --or-mark ${printPaddedHex(value)}`
    if (form === 'restore' && mask === 0) return `MARK --xor-mark ${printPaddedHex(value)}`
    return `MARK --set-xmark ${printMark(value, mask)}`
  },
  parse: ([option, ...rest]) => {
    const parsed = parseMark(option?.values[0] ?? '')
    if (option === undefined || parsed === undefined || rest.length > 0) return undefined
    const { value, mask } = parsed
    switch (option.name) {
      case '--set-xmark':
        return { kind: 'mark', value, mask }
      case '--set-mark':
        // `--set-mark` ORs the value, which equals XOR once its bits are cleared too. `>>> 0` keeps the mask unsigned.
        return { kind: 'mark', value, mask: (value | mask) >>> 0 }
      case '--or-mark':
        return { kind: 'mark', value, mask: value }
      case '--xor-mark':
        return { kind: 'mark', value, mask: 0 }
      default:
        // `--and-mark` clears the bits that are not in its value.
        return { kind: 'mark', value: 0, mask: ~value >>> 0 }
    }
  },
  simulate: ({ value, mask }, packet) => ({
    kind: 'continue',
    packet: { ...packet, mark: ((packet.mark & ~mask) ^ value) >>> 0 },
  }),
  describe: ({ value, mask }) => {
    if (value === mask) return `is marked with ${printPaddedHex(value)}`
    return mask === 0 ? `has the mark bits ${printPaddedHex(value)} flipped` : `gets mark ${printMark(value, mask)}`
  },
})
