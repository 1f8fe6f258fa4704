// The helpers for writing a custom DNS plugin. Users put such plugins in an extension file: a JavaScript module that
// the server loads, and whose default export is a function. That function receives these helpers as its argument,
// because a file mounted from a ConfigMap cannot import packages.

import { parseGoIp } from '../kube/go-ip.ts'
import { absoluteName, foldName, isUnder, type Name } from '../message/name.ts'
import { drop, failed, next, type Outcome, replied } from '../message/outcome.ts'
import { addressRecord, type DnsRecord, nameRecord, textRecord } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import { definePlugin } from './define-plugin.ts'
import { buildReply, type ReplyParts } from './reply-parts.ts'

/** The helpers that define a plugin and build its records and outcomes. An `Outcome` says what to do with a query. */
export interface PluginKit {
  readonly definePlugin: typeof definePlugin
  /**
   * Answers the query with records from the helpers below, or in the format of the npm package dns-packet:
   * `reply({ answers: [{ name, type: 'A', ttl: 30, data: '192.0.2.7' }] })`.
   * The default is an authoritative NOERROR without records. Throws when a record is invalid.
   */
  reply(parts?: ReplyParts): Outcome
  /** Fails with a response code such as `rcode.SERVFAIL`. The `errors` plugin logs the message. */
  fail(code: number, message?: string): Outcome
  /** Passes the query to the next plugin. */
  readonly next: Outcome
  /** Sends no response. */
  readonly drop: Outcome
  /** Creates an A or AAAA record, depending on the address. Throws if the address is invalid. */
  addressRecord(name: Name, ttlSeconds: number, address: string): DnsRecord
  /** Creates a CNAME, PTR or NS record. */
  nameRecord(name: Name, type: number, ttlSeconds: number, target: Name): DnsRecord
  /** Creates a TXT record. Each string is encoded as UTF-8, and split if it has more than 255 bytes. */
  textRecord(name: Name, ttlSeconds: number, strings: readonly string[]): DnsRecord
  /** Reports whether a name equals a zone or is below it. Letter case and the final dot do not matter. */
  isInZone(name: string, zone: string): boolean
  /** Response codes by name, such as `rcode.NXDOMAIN`. */
  readonly rcode: typeof rcode
  /** Record types by name, such as `rrType.AAAA`. */
  readonly rrType: typeof rrType
}

/** The kit that an extension file receives. Import it to write a plugin in your own program. */
export const pluginKit: PluginKit = {
  definePlugin,
  reply: (parts) => replied(buildReply(parts ?? {})),
  fail: failed,
  next,
  drop,
  addressRecord(name, ttlSeconds, text) {
    const address = parseGoIp(text)
    if (address === undefined) throw new Error(`expected an IP address, got ${JSON.stringify(text)}`)
    return addressRecord(absoluteName(name), ttlSeconds, address)
  },
  nameRecord: (name, type, ttlSeconds, target) =>
    nameRecord(absoluteName(name), type, ttlSeconds, absoluteName(target)),
  // `[strings].flat()` also accepts a single string, which a plugin in plain JavaScript may pass.
  textRecord: (name, ttlSeconds, strings) =>
    textRecord(absoluteName(name), ttlSeconds, [strings].flat().flatMap(wireStrings)),
  isInZone: (name, zone) => isUnder(foldName(absoluteName(zone)), foldName(absoluteName(name))),
  rcode,
  rrType,
}

/**
 * Encodes a text as UTF-8 and splits it into character-strings of at most 255 bytes (RFC 1035 §3.3). Each character of
 * the result represents one byte.
 */
function wireStrings(text: string): readonly string[] {
  const bytes = Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('')
  return bytes.match(/.{1,255}/gs) ?? ['']
}
