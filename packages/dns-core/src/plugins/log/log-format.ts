// Formats the lines of the `log` plugin, by replacing placeholders such as `{name}` and `{rcode}` (CoreDNS
// plugin/pkg/replacer).

import type { MetadataLabels } from '../../chain/plugin.ts'
import { foldName } from '../../message/name.ts'
import { type Query, replyLimit } from '../../message/query.ts'
import { className, rcodeName, rrClass, typeName } from '../../message/record-types.ts'
import type { Reply } from '../../message/reply.ts'

/** The data of one log line. `reply` is `undefined` if no response was sent. */
export interface LogEntry {
  readonly query: Query
  readonly queryBytes: number
  readonly reply: Reply | undefined
  readonly replyBytes: number
  readonly durationMs: number
  readonly metadata: MetadataLabels
}

/** The default format, which `{common}` expands to. */
export const commonFormat =
  '{remote}:{port} - {>id} "{type} {class} {name} {proto} {size} {>do} {>bufsize}" {rcode} {>rflags} {rsize} {duration}'

/** The format that `{combined}` expands to. */
export const combinedFormat: string = `${commonFormat} "{>opcode}"`

type Field = (entry: LogEntry) => string | number | boolean

/** Compiles a format into a function. A missing value prints as `-`, and an unknown placeholder is left unchanged. */
export function compileLogFormat(format: string): (entry: LogEntry) => string {
  const parts = format.split(/\{([^{}]*)\}/).map((text, i): string | Field => {
    // `split` puts literal text at even indexes, and placeholder names at odd ones.
    if (i % 2 === 0) return text
    // `{/PLUGIN/NAME}` is a metadata label.
    if (text.startsWith('/')) return ({ metadata }) => metadata.get(text.slice(1))?.() ?? '-'
    return Object.hasOwn(fields, text) ? fields[text as keyof typeof fields] : `{${text}}`
  })
  return (entry) => {
    let line = ''
    for (const part of parts) line += typeof part === 'string' ? part : part(entry)
    return line
  }
}

/** Returns the fields that describe a query and its response when the log is written as JSON (CoreDNS plugin/log). */
export function logFields(entry: LogEntry): { readonly [name: string]: string | number | boolean | null } {
  const { query, reply } = entry
  return {
    plugin: 'log',
    client_ip: query.client.address,
    client_port: query.client.port,
    qname: fields.name(entry),
    qtype: fields.type(entry),
    qclass: fields.class(entry),
    protocol: fields.proto(entry),
    id: query.id,
    opcode: query.opcode,
    request_size: entry.queryBytes,
    dnssec_ok: fields['>do'](entry),
    bufsize: replyLimit(query),
    rcode: reply === undefined ? null : rcodeText(reply.rcode),
    response_size: entry.replyBytes,
    duration_seconds: entry.durationMs / 1000,
  }
}

/** The placeholders, by name. A leading `>` is part of the name: CoreDNS marks DNS header and EDNS fields with it. */
const fields = {
  remote: ({ query }) => bracketed(query.client.address),
  port: ({ query }) => query.client.port,
  local: ({ query }) => bracketed(query.local.address),
  type: ({ query }) => typeName(query.type),
  // COMPAT: CoreDNS prints class ANY as `CLASS255`, because ANY is also the name of a type (miekg/dns Class.String).
  class: ({ query }) => (query.class === rrClass.ANY ? 'CLASS255' : className(query.class)),
  name: ({ query }) => foldName(query.name),
  proto: ({ query }) => (query.transport === 'udp' ? 'udp' : 'tcp'),
  size: ({ queryBytes }) => queryBytes,
  rcode: ({ reply }) => (reply === undefined ? '-' : rcodeText(reply.rcode)),
  rsize: ({ replyBytes }) => replyBytes,
  duration: ({ durationMs }) => (durationMs === 0 ? '0s' : `${formatSeconds(durationMs / 1000)}s`),
  '>id': ({ query }) => query.id,
  '>opcode': ({ query }) => query.opcode,
  '>do': ({ query }) => query.edns?.dnssecOk ?? false,
  '>bufsize': ({ query }) => replyLimit(query),
  '>rflags': ({ query, reply }) => (reply === undefined ? '-' : flagsOf(query, reply)),
} satisfies { readonly [placeholder: string]: Field }

/** Returns the name of a response code. COMPAT: CoreDNS prints a code without a name as `12`, not as `RCODE12`. */
function rcodeText(code: number): string {
  const name = rcodeName(code)
  return name.startsWith('RCODE') ? String(code) : name
}

/** Lists the response's header flags. It copies CD from the query, and RD too unless a plugin has overridden it. */
function flagsOf(query: Query, reply: Reply): string {
  let flags = 'qr'
  if (reply.authoritative) flags += ',aa'
  if (reply.truncated) flags += ',tc'
  if (reply.recursionDesired ?? query.recursionDesired) flags += ',rd'
  if (reply.recursionAvailable) flags += ',ra'
  if (reply.authenticData) flags += ',ad'
  if (query.checkingDisabled) flags += ',cd'
  return flags
}

function bracketed(address: string): string {
  return address.includes(':') ? `[${address}]` : address
}

/** Formats seconds with up to nine decimals and no trailing zeros. */
function formatSeconds(seconds: number): string {
  return seconds.toFixed(9).replace(/\.?0+$/, '')
}
