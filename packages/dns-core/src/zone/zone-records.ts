// Reads the records of a zone file in order, for zone-data.ts, and applies `$ORIGIN`, `$TTL`, `$INCLUDE` and
// `$GENERATE` (RFC 1035 §5.1, RFC 2308 §4). Defaults and error messages are those of miekg/dns scan.go.

import { foldName, type Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { countGenerated, generateLines } from './generate.ts'
import { absolute, parseRecordLine, parseTtl } from './parse-record.ts'
import { splitZoneText, type ZoneLine } from './split-zone-text.ts'

/** The records of a file, or its first error. */
export type ZoneRecords = { readonly records: readonly DnsRecord[] } | { readonly error: string }

/** Returns the text of an included file, or `undefined` if it cannot be read. */
export type ReadZoneFile = (path: string) => string | undefined

/** The parser's state at the start of a file or of generated lines. */
interface ParserState {
  readonly fileName: string
  readonly origin: Name
  readonly ttlSeconds: number | undefined
  /** The nesting depth of `$INCLUDE`. */
  readonly depth: number
  /** Running totals for the whole zone, which are checked against the limits. */
  readonly counts: { includes: number; generated: number }
}

/** The maximum nesting of `$INCLUDE` (miekg/dns). */
const maxDepth = 7
const [maxIncludes, maxGenerated] = [100_000, 5_000_000]

/** The default TTL of generated records. COMPAT: they ignore their file's `$TTL` (miekg/dns generate.go). */
const generatedTtl = 3600

/** Reads all records of a zone file. */
export function readZoneRecords(text: string, fileName: string, origin: Name, read: ReadZoneFile): ZoneRecords {
  return readText(
    text,
    { fileName, origin, ttlSeconds: undefined, depth: 0, counts: { includes: 0, generated: 0 } },
    read,
  )
}

function readText(text: string, start: ParserState, read: ReadZoneFile): ZoneRecords {
  const { fileName, counts } = start
  counts.generated += countGenerated(text)
  if (counts.generated > maxGenerated)
    return { error: `${fileName}: dns: $GENERATE makes more than ${maxGenerated} records` }
  let { origin, ttlSeconds } = start
  let hasTtlDirective = false
  let owner = origin
  const records: DnsRecord[] = []
  for (const line of splitZoneText(text)) {
    const { tokens, isIndented } = line
    const argument = tokens[1]
    const fail = (message: string, token = argument): ZoneRecords => {
      const position = token?.position ?? tokens[tokens.length - 1]?.position ?? `${line.line}:0`
      return { error: `${fileName}: dns: ${message}: ${JSON.stringify(token?.text ?? '')} at line: ${position}` }
    }
    switch (tokens[0]?.text) {
      case '$ORIGIN': {
        const name = argument === undefined ? undefined : absolute(argument.text, origin)
        if (name === undefined) return fail('bad origin name')
        origin = foldName(name)
        continue
      }
      case '$TTL': {
        ttlSeconds = parseTtl(argument?.text ?? '')
        if (ttlSeconds === undefined) return fail('expecting $TTL value, not this...')
        hasTtlDirective = true
        continue
      }
      case '$INCLUDE':
      case '$GENERATE': {
        const inner =
          tokens[0].text === '$INCLUDE'
            ? includedRecords(line, { ...start, origin, ttlSeconds }, read)
            : generatedRecords(line, { ...start, origin }, read)
        // A `failure` is in the directive itself, and needs this line's position. An `error` already has its own.
        if ('failure' in inner) return fail(inner.failure)
        if ('error' in inner) return inner
        for (const record of inner.records) records.push(record)
        continue
      }
    }
    const parsed = parseRecordLine(tokens, isIndented, { origin, owner, ttlSeconds })
    if ('error' in parsed) return { error: `${fileName}: dns: ${parsed.error} at line: ${parsed.place}` }
    owner = parsed.record.name
    // Without a `$TTL` directive, a record's TTL becomes the default for later records.
    if (!hasTtlDirective) ttlSeconds = parsed.record.ttlSeconds
    records.push(parsed.record)
  }
  return { records }
}

function includedRecords(
  { tokens }: ZoneLine,
  start: ParserState,
  read: ReadZoneFile,
): ZoneRecords | { failure: string } {
  const [, target, origin] = tokens.map((token) => token.text)
  if (target === undefined) return { failure: 'expecting $INCLUDE value, not this...' }
  const name = origin === undefined ? start.origin : absolute(origin, start.origin)
  if (name === undefined) return { failure: 'bad origin name' }
  if (start.depth >= maxDepth) return { failure: 'too deeply nested $INCLUDE' }
  if (++start.counts.includes > maxIncludes) return { failure: `more than ${maxIncludes} uses of $INCLUDE` }
  const baseDirectory = start.fileName.includes('/') ? start.fileName.slice(0, start.fileName.lastIndexOf('/') + 1) : ''
  const path = target.startsWith('/') ? target : `${baseDirectory}${target}`
  const text = read(path)
  if (text === undefined) return { failure: `failed to open \`${target}': open ${path}: no such file or directory` }
  return readText(text, { ...start, fileName: path, origin: foldName(name), depth: start.depth + 1 }, read)
}

function generatedRecords(
  { tokens }: ZoneLine,
  start: ParserState,
  read: ReadZoneFile,
): ZoneRecords | { failure: string } {
  const template = tokens.slice(2).map(({ text, isQuoted }) => (isQuoted ? `"${text}"` : text))
  const generated = generateLines(tokens[1]?.text ?? '', template.join(' '))
  if ('error' in generated) return { failure: generated.error }
  return readText(generated.lines.join('\n'), { ...start, ttlSeconds: generatedTtl }, read)
}
