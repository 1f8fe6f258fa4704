// Reads the records of a zone file in order, for zone-data.ts, and applies `$ORIGIN`, `$TTL`, `$INCLUDE` and
// `$GENERATE` (RFC 1035 §5.1, RFC 2308 §4). Defaults and syntax errors are those of miekg/dns (scan.go), the library
// with which CoreDNS parses zone files. COMPAT marks behaviour that exists only to match it.

import { foldName, type Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { countGenerated, generateLines } from './generate.ts'
import { parseRecordLine, parseTtl, resolveName } from './parse-record.ts'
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
  /** Whether `ttlSeconds` comes from a `$TTL` directive, also one of an including file. */
  readonly hasTtlDirective: boolean
  /** The nesting depth of `$INCLUDE`. */
  readonly depth: number
  /** Running totals for the whole zone, which are checked against the limits. */
  readonly counts: { includes: number; generated: number }
}

/** The maximum nesting of `$INCLUDE` (miekg/dns). */
const maxDepth = 7
/** The limits, for a whole zone, on `$INCLUDE` directives and on generated records. */
const maxIncludes = 100_000
const maxGenerated = 5_000_000

/** The default TTL of generated records. COMPAT: they ignore their file's `$TTL` (miekg/dns generate.go). */
const generatedTtl = 3600

/** Reads all records of a zone file. */
export function readZoneRecords(text: string, fileName: string, origin: Name, readFile: ReadZoneFile): ZoneRecords {
  return readText(
    text,
    {
      fileName,
      origin,
      ttlSeconds: undefined,
      hasTtlDirective: false,
      depth: 0,
      counts: { includes: 0, generated: 0 },
    },
    readFile,
  )
}

/** Reads the records of a zone file, of an included file, or of the lines that a `$GENERATE` produced. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: the directives share the origin, TTL and owner
function readText(text: string, state: ParserState, readFile: ReadZoneFile): ZoneRecords {
  const { fileName, counts } = state
  // Estimate the output of all `$GENERATE` directives first, so that an oversized text is rejected before it expands.
  counts.generated += countGenerated(text)
  if (counts.generated > maxGenerated)
    return { error: `${fileName}: dns: $GENERATE makes more than ${maxGenerated} records` }
  let { origin, ttlSeconds, hasTtlDirective } = state
  // The name of the previous record. An indented line has no name of its own, and uses this one.
  let owner = origin
  const records: DnsRecord[] = []
  const { lines, parenthesisError } = splitZoneText(text)
  for (const line of lines) {
    const { tokens, isIndented } = line
    const argument = tokens[1]
    const fail = (message: string, token = argument): ZoneRecords => {
      const position = token?.position ?? tokens[tokens.length - 1]?.position ?? `${line.line}:0`
      return { error: `${fileName}: dns: ${message}: ${JSON.stringify(token?.text ?? '')} at line: ${position}` }
    }
    switch (tokens[0]?.text) {
      case '$ORIGIN': {
        const name = argument === undefined ? undefined : resolveName(argument.text, origin)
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
            ? includedRecords(line, { ...state, origin, ttlSeconds, hasTtlDirective }, readFile)
            : generatedRecords(line, { ...state, origin }, readFile)
        // An error in the directive itself is reported at this line. An error in an included or generated record
        // already contains its own position.
        if ('directiveError' in inner) return fail(inner.directiveError)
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
  if (parenthesisError !== undefined)
    return { error: `${fileName}: dns: ${parenthesisError.error} at line: ${parenthesisError.place}` }
  return { records }
}

/** Reads the records of `$INCLUDE FILE [ORIGIN]`. A relative path starts at the directory of the including file. */
function includedRecords(
  { tokens }: ZoneLine,
  state: ParserState,
  readFile: ReadZoneFile,
): ZoneRecords | { directiveError: string } {
  const [, givenPath, originText] = tokens.map((token) => token.text)
  if (givenPath === undefined) return { directiveError: 'expecting $INCLUDE value, not this...' }
  const origin = originText === undefined ? state.origin : resolveName(originText, state.origin)
  if (origin === undefined) return { directiveError: 'bad origin name' }
  if (state.depth >= maxDepth) return { directiveError: 'too deeply nested $INCLUDE' }
  if (++state.counts.includes > maxIncludes) return { directiveError: `more than ${maxIncludes} uses of $INCLUDE` }
  const baseDirectory = state.fileName.includes('/') ? state.fileName.slice(0, state.fileName.lastIndexOf('/') + 1) : ''
  const path = givenPath.startsWith('/') ? givenPath : `${baseDirectory}${givenPath}`
  const text = readFile(path)
  if (text === undefined)
    return { directiveError: `failed to open \`${givenPath}': open ${path}: no such file or directory` }
  return readText(text, { ...state, fileName: path, origin: foldName(origin), depth: state.depth + 1 }, readFile)
}

/** Reads the records of `$GENERATE RANGE TEMPLATE`, such as `$GENERATE 1-9 host$ A 192.0.2.$`. */
function generatedRecords(
  { tokens }: ZoneLine,
  state: ParserState,
  readFile: ReadZoneFile,
): ZoneRecords | { directiveError: string } {
  const template = tokens.slice(2).map(({ text, isQuoted }) => (isQuoted ? `"${text}"` : text))
  const generated = generateLines(tokens[1]?.text ?? '', template.join(' '))
  if ('error' in generated) return { directiveError: generated.error }
  return readText(generated.lines.join('\n'), { ...state, ttlSeconds: generatedTtl, hasTtlDirective: false }, readFile)
}
