// The server resends stored response bytes without running the plugins, so the `loadbalance` plugin cannot shuffle
// their records. Instead, the address records are rotated: A B C, then B C A, then C A B. This file decides whether a
// reply allows that, and finds the records to rotate, for hot-answers.ts and create-response-entry.ts.

import type { DnsRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import type { AddressRotation } from './response-entry.ts'

/** The offsets of a record in an encoded message: where it starts, where its data starts, and where it ends. */
export interface RecordOffsets {
  readonly start: number
  readonly dataStart: number
  readonly end: number
}

/**
 * Reports whether rotating the address records can stand in for the `loadbalance` plugin, which shuffles A, AAAA and MX
 * records. Addresses in the additional section are ignored, because clients do not choose by their order.
 */
export function isRotatable({ answer }: Reply): boolean {
  const shuffled = answer.filter(({ type }) => type === rrType.A || type === rrType.AAAA || type === rrType.MX)
  const [first, ...others] = shuffled
  if (first === undefined || others.length === 0) return true
  // Rotation needs one contiguous run of address records with the same name and type, and therefore the same length.
  const hasSameNameAndType = others.every(({ type, name }) => type === first.type && name === first.name)
  const at = answer.indexOf(first)
  const isContiguous = answer[at + others.length] === others.at(-1)
  return first.type !== rrType.MX && hasSameNameAndType && isContiguous
}

/** Locates the run of address records within the stored records. Returns `undefined` if there is nothing to rotate. */
export function findAddressRotation(
  { answer }: Reply,
  offsets: readonly RecordOffsets[],
  questionEnd: number,
): AddressRotation | undefined {
  const isAddress = ({ type }: DnsRecord): boolean => type === rrType.A || type === rrType.AAAA
  const first = offsets[answer.findIndex(isAddress)]
  const count = answer.filter(isAddress).length
  if (first === undefined || count < 2) return undefined
  const size = first.end - first.start
  // Compression or truncation of a very large reply can leave records of different sizes.
  const last = offsets[answer.findLastIndex(isAddress)]
  if (last?.end !== first.start + count * size) return undefined
  return { at: first.start - questionEnd, size, count }
}
