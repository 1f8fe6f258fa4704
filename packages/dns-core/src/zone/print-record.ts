// Formats a DNS record in zone-file syntax (`owner ttl class type data`), for display and for comparison in tests.

import type { DnsRecord, RecordData } from '../message/record.ts'
import { className, rrType, typeName } from '../message/record-types.ts'
import { printBindingText } from './binding-text.ts'
import { printFieldText } from './field-text.ts'
import { printLocationText } from './location-text.ts'
import { printRareText } from './rare-text.ts'
import { escapeText } from './split-zone-text.ts'

/** Prints a record as a line of a zone file, such as `tea.shop.svc.cluster.local. 5 IN A 10.96.4.4`. */
export function printRecord(record: DnsRecord, separator = ' '): string {
  const { name, ttlSeconds, type, data } = record
  return [name, String(ttlSeconds), className(record.class), typeName(type), printData(type, data)].join(separator)
}

/** Formats a record's data. Data without a known text form uses the generic form of RFC 3597. */
function printData(type: number, data: RecordData): string {
  switch (data.kind) {
    case 'address':
      return data.address
    case 'name':
      return data.target
    case 'srv':
      return `${data.priority} ${data.weight} ${data.port} ${data.target}`
    case 'mx':
      return `${data.preference} ${data.target}`
    case 'text':
      return data.strings.map(printText).join(' ')
    case 'soa': {
      const { serial, refreshSeconds, retrySeconds, expireSeconds, minimumSeconds } = data
      return [data.mname, data.rname, serial, refreshSeconds, retrySeconds, expireSeconds, minimumSeconds].join(' ')
    }
    case 'naptr': {
      const texts = [data.flags, data.service, data.regexp].map(printText).join(' ')
      return `${data.order} ${data.preference} ${texts} ${data.target}`
    }
    case 'opaque': {
      const text = printOpaqueData(type, data.bytes)
      if (text !== undefined) return text
      const hex = [...data.bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
      return `\\# ${data.bytes.length}${hex === '' ? '' : ` ${hex}`}`
    }
  }
}

/**
 * Formats the data of the record types that are stored as raw bytes (`opaque`) rather than as parsed fields. Returns
 * `undefined` if the type is unknown or the bytes do not decode.
 */
function printOpaqueData(type: number, bytes: Uint8Array): string | undefined {
  switch (type) {
    case rrType.SVCB:
    case rrType.HTTPS:
      return printBindingText(bytes)
    case rrType.LOC:
      return printLocationText(bytes)
    default:
      // `printFieldText` handles types whose data is a simple sequence of fields. `printRareText` handles others, such
      // as the DNSSEC types, TLSA and CAA.
      return printFieldText(type, bytes) ?? printRareText(type, bytes)
  }
}

function printText(text: string): string {
  return `"${escapeText(text)}"`
}
