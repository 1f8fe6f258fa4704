// Reads the response code and records from the trace of a DNS query, and describes them for the web UI.

import type { QueryExplanation } from '@kubewire/dns-core'

// Used instead of a response code when the query is forwarded, because the upstream's response is not known.
const forwardedCode = 'forwarded'

/**
 * Parses the response code and records from a trace's summary line, which has the form
 * `QUESTION → CODE, RECORD | RECORD`. An example is `A x. → NOERROR, x. 30 IN A 10.96.0.1`.
 */
export function parseResponseSummary(explanation: QueryExplanation | undefined): {
  readonly code: string
  readonly records: readonly string[]
} {
  const summaryText = explanation?.what ?? ''
  if (explanation?.outcome === 'forwarded') return { code: forwardedCode, records: [] }
  const reply = summaryText.slice(summaryText.indexOf('→') + 1).trim()
  const [, code = reply, records] = /^([A-Z]+), (.*)$/s.exec(reply) ?? []
  return { code, records: records === undefined ? [] : records.split(' | ') }
}

/** Describes a response in one line, such as `Answers 10.96.0.1`. */
export function describeResponse(code: string, records: readonly string[]): string {
  const [first = ''] = records
  if (records.length === 1) return `Answers ${rdataOf(first)}`
  if (records.length > 1) return `Answers ${records.length} records: ${records.map(rdataOf).join(', ')}`
  if (code === forwardedCode) return 'Forwarded to an upstream resolver; its response is not known offline'
  if (code === 'NXDOMAIN') return 'The name does not exist (NXDOMAIN)'
  if (code.startsWith('NODATA')) return 'The name exists, but has no record of this type'
  return `Answers ${code}`
}

export function responseCodeNote(code: string): string {
  return code === 'NXDOMAIN' ? 'the name does not exist' : ''
}

/** Returns the data of a record: `tea. 30 IN A 10.96.10.1` gives `10.96.10.1`. */
export function rdataOf(record: string): string {
  return /^\S+\s+\d+\s+\S+\s+\S+\s+(.*)$/s.exec(record)?.[1] ?? record
}
