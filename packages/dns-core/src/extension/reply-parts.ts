// Converts the argument of `pluginKit.reply` to a `Reply`. A plugin may use the field names of `Reply` (`answer`) or
// those of the dns-packet library (`answers`).

import type { Answer } from 'dns-packet'
import type { DnsRecord } from '../message/record.ts'
import { emptyReply, type Reply } from '../message/reply.ts'
import { toDnsRecord } from '../packet/packet-record.ts'

/**
 * The fields of a reply. Each section has a singular and a plural name, and accepts both dns-packet records and
 * `DnsRecord`s.
 */
export type ReplyParts = Partial<Omit<Reply, 'answer' | 'authority' | 'additional'>> & {
  readonly [section in 'answers' | 'authorities' | 'additionals' | 'answer' | 'authority' | 'additional']?:
    | readonly (Answer | DnsRecord)[]
    | undefined
}

/** Lists every field of `Reply`, to recognize unknown keys. The values are not used. */
const replyFields: { readonly [field in keyof Reply]-?: unknown } = {
  ...emptyReply,
  recursionDesired: undefined,
  hasQuestion: undefined,
  ednsOptions: undefined,
  saysDnssecOk: undefined,
  ednsSize: undefined,
  repeatedOptions: undefined,
  udpSize: undefined,
  encoded: undefined,
}

/**
 * Builds a reply, which is authoritative by default.
 *
 * @throws Error if the argument is malformed, or if a misspelled key would silently drop data
 */
export function buildReply(parts: ReplyParts): Reply {
  if (typeof parts !== 'object' || Array.isArray(parts) || parts instanceof Promise)
    throw new Error('expected an object such as { answers: [record] } as the argument of reply()')
  const { answer, answers, authority, authorities, additional, additionals, ...rest } = parts
  const unknownEntries = Object.entries(rest).filter(([key]) => !Object.hasOwn(replyFields, key))
  // An unknown key is taken for a misspelling if its value contains records, or if the argument has no known key at
  // all.
  const areAllKeysUnknown = unknownEntries.length === Object.keys(parts).length
  const misspelledEntry = unknownEntries.find(([, value]) => areAllKeysUnknown || containsRecords(value))
  if (misspelledEntry !== undefined)
    throw new Error(
      `expected answers, authorities, additionals or rcode in reply(), got ${JSON.stringify(misspelledEntry[0])}`,
    )
  return {
    ...emptyReply,
    authoritative: true,
    ...rest,
    answer: section('answer', answers ?? answer),
    authority: section('authority', authorities ?? authority),
    additional: section('additional', additionals ?? additional),
  }
}

function containsRecords(value: unknown): boolean {
  return [value].flat().some((item) => typeof item === 'object' && item !== null && 'data' in item)
}

function section(name: string, records: ReplyParts['answers'] = []): DnsRecord[] {
  if (!Array.isArray(records)) throw new Error(`expected a list of records as ${name}`)
  return records.map(toDnsRecord)
}
