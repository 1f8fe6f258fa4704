// Prints DNS replies and records in a normalized form, so that `kubewire dns compare` can compare two servers by
// comparing text.

import type { DnsRecord, Reply } from '@kubewire/dns-core'
import { printRecord, rcodeName } from '@kubewire/dns-core/internal'

export function printRcode(reply: Reply): string {
  return rcodeName(reply.rcode)
}

export function printReply(reply: Reply): string {
  return [printRcode(reply), ...printRecordsWithoutTtl(reply.answer)].join(', ')
}

export function printOtherSections({ authority, additional }: Reply): string {
  return printRecordsWithoutTtl([...authority, ...additional]).join(', ') || 'none'
}

/**
 * Prints records without their TTL and class. Owner names and SOA data are lowercased, because a cached reply keeps the
 * letter case of an earlier query.
 */
export function printRecordsWithoutTtl(records: readonly DnsRecord[]): readonly string[] {
  const lowercased = records.map((record) => ({ ...record, name: record.name.toLowerCase() }))
  const keepsTtl = false
  return comparableRecords(lowercased, keepsTtl).map((line) =>
    line.replace(' 0 IN ', ' ').replace(/(?<= SOA ).*/, (data) => data.toLowerCase()),
  )
}

/**
 * Prints records in a form on which two correct servers agree: sorted, without duplicates, and with the SOA serial set
 * to 0. Unless `keepsTtl` is true, the TTL is set to 0 too.
 */
export function comparableRecords(records: readonly DnsRecord[], keepsTtl: boolean): readonly string[] {
  const lines = records.map((record) => {
    const data = record.data.kind === 'soa' ? { ...record.data, serial: 0 } : record.data
    return printRecord({ ...record, data, ttlSeconds: keepsTtl ? record.ttlSeconds : 0 })
  })
  return [...new Set(lines)].sort()
}
