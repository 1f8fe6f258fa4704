// Recognizes which kind of trace a line typed into the web UI describes: a URL, a connection with an arrow, or
// otherwise a DNS name.

import type { TraceRequest } from '../engine/trace-request.ts'

/**
 * Parses a line such as `GET https://…`, `pod/shop/tea-1 → service/shop/milk` or `tea.shop AAAA`. Returns `undefined`
 * for an empty line.
 */
export function parseTraceRequest(text: string): TraceRequest | undefined {
  const line = text.trim()
  if (line === '') return undefined
  const [, method, url] = /^(?:([A-Za-z]+)\s+)?(https?:\/\/\S*)$/i.exec(line) ?? []
  if (url !== undefined) return { kind: 'url', method: (method ?? 'GET').toUpperCase(), url, headers: [] }
  const [, from, to, protocol = ''] = /^(.+?)\s*(?:→|->|=>|\sto\s)\s*(\S+)(?:\s+(tcp|udp|sctp))?$/i.exec(line) ?? []
  if (from !== undefined && to !== undefined) {
    return { kind: 'connection', from: from.trim(), to, protocol: protocol.toLowerCase(), node: '' }
  }
  const [name = '', type = 'A'] = line.split(/\s+/)
  return { kind: 'name', name, type: type.toUpperCase(), client: '' }
}
