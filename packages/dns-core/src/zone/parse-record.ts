// Parses one record in zone-file syntax, such as `www 60 IN A 192.0.2.1`, for zone files, templates and test
// expectations. The data after the type is left to parse-record-data.ts. The error messages are those of miekg/dns, the
// DNS library of CoreDNS.

import type { Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { classNumber, rrClass, rrType, typeNumber } from '../message/record-types.ts'
import { parseRecordData } from './parse-record-data.ts'
import { parseTtl, resolveAgainstOrigin } from './parse-ttl-and-name.ts'
import { splitZoneText, type ZoneToken } from './split-zone-text.ts'

/** What a record line inherits from the lines before it. */
export interface RecordDefaults {
  readonly origin: Name
  readonly owner: Name
  /** `undefined` if no earlier line set a TTL. */
  readonly ttlSeconds: number | undefined
}

/** A record, or an error with its position as `LINE:COLUMN`. */
export type ParsedRecord = { readonly record: DnsRecord } | { readonly error: string; readonly place: string }

/** Parses the first record line of `text`. Names are relative to the root, and the default TTL is 3600. */
export function parseRecord(text: string): ParsedRecord {
  const { lines, parenthesisError } = splitZoneText(text)
  if (parenthesisError !== undefined) return parenthesisError
  const [line] = lines
  if (line === undefined) return { error: 'no record', place: '1:0' }
  return parseRecordLine(line.tokens, line.isIndented, { origin: '.', owner: '.', ttlSeconds: 3600 })
}

/**
 * Parses a record line: `[OWNER] [TTL] [CLASS] TYPE DATA...`. An indented line omits the owner and inherits it from
 * `defaults`. TTL and class may come in either order.
 */
export function parseRecordLine(
  tokens: readonly ZoneToken[],
  isIndented: boolean,
  defaults: RecordDefaults,
): ParsedRecord {
  const owner = isIndented ? defaults.owner : resolveAgainstOrigin(tokens[0]?.text ?? '', defaults.origin)
  const { explicitTtl, recordClass, typeAt } = readTtlAndClass(tokens, isIndented ? 0 : 1)
  const typeToken = tokens[typeAt]
  const typeText = typeToken?.text ?? ''
  const type = typeNumber(typeText)
  const fail = (message: string, token = tokens[tokens.length - 1]): ParsedRecord => {
    return { error: `${message}: ${JSON.stringify(token?.text ?? '')}`, place: token?.position ?? '1:0' }
  }
  if (owner === undefined) return fail('bad owner name', tokens[0])
  if (type === undefined) return fail(typeProblem(explicitTtl, recordClass), typeToken)
  let ttlSeconds = explicitTtl ?? defaults.ttlSeconds
  // COMPAT: without a TTL, a record that has a class or no owner gets TTL 0 instead of an error (miekg/dns ZoneParser).
  if (recordClass !== undefined || isIndented) ttlSeconds ??= 0
  if (ttlSeconds === undefined) return fail('missing TTL with no previous value', typeToken)
  const dataTokens = tokens.slice(typeAt + 1)
  const unclosedToken = dataTokens.find(({ isUnclosed }) => isUnclosed)
  if (unclosedToken !== undefined)
    return fail(`bad ${typeText} ${dataNamesInErrors.get(type) ?? 'data'}`, unclosedToken)
  // `\#` starts the generic form of RFC 3597, which may have any number of tokens.
  const maxTokens = dataTokens[0]?.text === '\\#' ? undefined : maxTokenCounts.get(type)
  if (maxTokens !== undefined && dataTokens.length > maxTokens)
    return fail('garbage after rdata', dataTokens[maxTokens])
  const data = parseRecordData(type, dataTokens, defaults.origin)
  if (data === undefined) return fail(`bad ${typeText} ${dataNamesInErrors.get(type) ?? 'data'}`, dataTokens[0])
  return { record: { name: owner, type, class: recordClass ?? rrClass.IN, ttlSeconds, data } }
}

/** Reads at most one TTL and one class, in either order, from index `start` on. `typeAt` is the index after them. */
function readTtlAndClass(
  tokens: readonly ZoneToken[],
  start: number,
): { explicitTtl: number | undefined; recordClass: number | undefined; typeAt: number } {
  let explicitTtl: number | undefined
  let recordClass: number | undefined
  let at = start
  for (; at < tokens.length; at++) {
    const text = tokens[at]?.text ?? ''
    const parsedTtl = explicitTtl === undefined ? parseTtl(text) : undefined
    if (parsedTtl !== undefined) {
      explicitTtl = parsedTtl
      continue
    }
    const parsedClass = recordClass === undefined ? classNumber(text) : undefined
    // `ANY` is also the name of a type, and is read as one here.
    if (parsedClass === undefined || parsedClass === rrClass.ANY) break
    recordClass = parsedClass
  }
  return { explicitTtl, recordClass, typeAt: at }
}

/** Returns the error message of miekg/dns for an invalid record type, which depends on the preceding fields. */
function typeProblem(explicitTtl: number | undefined, recordClass: number | undefined): string {
  if (explicitTtl === undefined) return 'not a TTL'
  return recordClass === undefined ? 'expecting RR type or class, not this...' : 'unknown RR type'
}

/** The maximum number of data tokens of each type. Types that are not listed have no limit here. */
const maxTokenCounts: ReadonlyMap<number, number> = new Map([
  [rrType.A, 1],
  [rrType.AAAA, 1],
  [rrType.NS, 1],
  [rrType.CNAME, 1],
  [rrType.DNAME, 1],
  [rrType.PTR, 1],
  [rrType.MX, 2],
  [rrType.SRV, 4],
  [rrType.NAPTR, 6],
  [rrType.SOA, 7],
])

/** The names that miekg/dns uses for each type's data in error messages. */
const dataNamesInErrors: ReadonlyMap<number, string> = new Map([
  [rrType.A, 'A'],
  [rrType.AAAA, 'AAAA'],
  [rrType.NS, 'Ns'],
  [rrType.CNAME, 'Target'],
  [rrType.DNAME, 'Target'],
  [rrType.PTR, 'Ptr'],
])
