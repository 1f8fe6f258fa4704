// Implements `pluginKit.reply()`, with which a custom DNS plugin builds its `Reply`. The plugin may name the record
// sections as `Reply` does (`answer`), or as the dns-packet library does (`answers`).

import type { Answer } from 'dns-packet'
import type { DnsRecord } from '../message/record.ts'
import { emptyReply, type Reply } from '../message/reply.ts'
import { toDnsRecord } from '../packet/packet-record.ts'

/**
 * The fields of a reply. Each section accepts both dns-packet records (`Answer`) and this package's `DnsRecord`s. If a
 * section is given under both its singular and its plural name, the plural is used.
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
 * @throws Error if the argument is malformed, has only unknown keys, or has records under an unknown key
 */
export function buildReply(parts: ReplyParts): Reply {
  if (typeof parts !== 'object' || Array.isArray(parts) || parts instanceof Promise)
    throw new Error('expected an object such as { answers: [record] } as the argument of reply()')
  const { answer, answers, authority, authorities, additional, additionals, ...rest } = parts
  const unknownEntries = Object.entries(rest).filter(([key]) => !Object.hasOwn(replyFields, key))
  // Reject a likely misspelling, such as `{ anwsers: [record] }` or `{ rcod: 3 }`: an unknown key that holds records,
  // or an argument without any known key. Other unknown keys are copied into the reply.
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

/** Reports whether a value is a record or a list that has one. Any object with a `data` field counts as a record. */
function containsRecords(value: unknown): boolean {
  return [value].flat().some((item) => typeof item === 'object' && item !== null && 'data' in item)
}

function section(name: string, records: ReplyParts['answers'] = []): DnsRecord[] {
  if (!Array.isArray(records)) throw new Error(`expected a list of records as ${name}`)
  return records.map(toDnsRecord)
}
