// Encodes and decodes the netlink messages with which conntrack-netlink.ts lists and deletes conntrack entries. Assumes
// a little-endian machine.
// Source: Linux include/uapi/linux/netlink.h and netfilter/nfnetlink_conntrack.h.

import { getSystemErrorName } from 'node:util'
import type { TrackedFlow } from '@kubewire/iptables-gen/internal'
import { type IpFamily, parseIp } from '@kubewire/kube-model'
import { ConntrackError } from './conntrack.ts'
import {
  aligned,
  encodeAttribute,
  encodeNestedAttribute,
  encodeRequests,
  findAttribute,
  headerBytes,
  headerOffsets,
  NLM_F,
  NLMSG,
  notFound,
  valueOffset,
} from './netlink-messages.ts'

// Message types: the conntrack subsystem (1) in the high byte, and IPCTNL_MSG_CT_GET or IPCTNL_MSG_CT_DELETE below it.
const CT = { GET: 0x101, DELETE: 0x102 }
const CTA = { TUPLE_ORIG: 1, TUPLE_REPLY: 2, ID: 12, ZONE: 18, FILTER: 25 }
const CTA_TUPLE = { IP: 1, PROTO: 2 }
const CTA_PROTO = { NUM: 1, SRC_PORT: 2, DST_PORT: 3 }
const CTA_IP = { 4: { SRC: 1, DST: 2 }, 6: { SRC: 3, DST: 4 } }
const CTA_FILTER_ORIG_FLAGS = 1
const CTA_FILTER_FLAG_PROTO_NUM = 8
const IPPROTO_UDP = 17
const ENOENT = 2

/**
 * A UDP entry of a conntrack dump. `identifyingAttributes` reads the receive buffer, so it must be called before the
 * next datagram is received.
 */
export interface DumpedEntry {
  readonly flow: TrackedFlow
  /**
   * Returns the raw netlink attributes that uniquely identify this entry, as a latin1 string with one character per
   * byte.
   */
  identifyingAttributes(): string
}

/**
 * Encodes a request to dump the UDP entries of an IP family. Kernels before 5.8 ignore the filter and return all
 * protocols.
 */
export function encodeDumpRequest(family: IpFamily): Buffer {
  const protocol = encodeNestedAttribute(CTA_TUPLE.PROTO, encodeAttribute(CTA_PROTO.NUM, Buffer.of(IPPROTO_UDP)))
  // The flags, a 32-bit integer, select the fields of the tuple that the kernel compares: here only the protocol.
  const flags = encodeAttribute(CTA_FILTER_ORIG_FLAGS, Buffer.of(CTA_FILTER_FLAG_PROTO_NUM, 0, 0, 0))
  const filter = Buffer.concat([
    encodeNestedAttribute(CTA.TUPLE_ORIG, protocol),
    encodeNestedAttribute(CTA.FILTER, flags),
  ])
  return encodeRequests(CT.GET, NLM_F.DUMP, family, [filter.toString('latin1')])
}

/**
 * Encodes one delete request for each result of `DumpedEntry.identifyingAttributes`. The kernel replies only to
 * requests that fail.
 */
export function encodeDeletions(family: IpFamily, identities: readonly string[]): Buffer {
  if (identities.includes('')) throw new Error('a deletion without a tuple would flush the table')
  return encodeRequests(CT.DELETE, 0, family, identities)
}

/**
 * Calls `onEntry` for each UDP entry in a datagram, and returns whether the datagram ends the dump.
 *
 * @throws ConntrackError if the kernel reports any error other than ENOENT
 */
export function decodeDatagram(data: Buffer, family: IpFamily, onEntry: (entry: DumpedEntry) => void): boolean {
  for (let offset = 0; offset < data.length;) {
    const end = offset + Math.max(data.readUInt32LE(offset), headerBytes)
    const type = data.readUInt16LE(offset + headerOffsets.type)
    if (type === NLMSG.ERROR || type === NLMSG.DONE) {
      const code = data.readInt32LE(offset + headerOffsets.errorCode)
      // ENOENT means that an entry to delete is already gone.
      if (code < 0 && code !== -ENOENT) throw new ConntrackError(`netlink request failed: ${getSystemErrorName(code)}`)
      if (type === NLMSG.DONE) return true
    } else {
      const entry = decodeEntry(data, offset + headerBytes, end, family)
      if (entry !== undefined) onEntry(entry)
    }
    offset = aligned(end)
  }
  return false
}

/**
 * Decodes the attributes of one message, or returns `undefined` if it is not a UDP entry. They form this tree:
 *
 *   TUPLE_ORIG, TUPLE_REPLY   one for each direction of the flow
 *     IP                      SRC, DST
 *     PROTO                   NUM, SRC_PORT, DST_PORT
 *   ZONE, ID
 *
 * Attributes are referred to by their byte offset in `data`.
 */
function decodeEntry(data: Buffer, start: number, end: number, family: IpFamily): DumpedEntry | undefined {
  const childOffset = (parentOffset: number, type: number): number =>
    parentOffset === notFound
      ? notFound
      : findAttribute(data, valueOffset(parentOffset), parentOffset + data.readUInt16LE(parentOffset), type)
  const originalOffset = findAttribute(data, start, end, CTA.TUPLE_ORIG)
  const replyOffset = findAttribute(data, start, end, CTA.TUPLE_REPLY)
  const originalProtoOffset = childOffset(originalOffset, CTA_TUPLE.PROTO)
  if (replyOffset === notFound || originalProtoOffset === notFound) return undefined
  const protocol = data[valueOffset(childOffset(originalProtoOffset, CTA_PROTO.NUM))]
  if (protocol !== IPPROTO_UDP) return undefined
  const readPort = (parentOffset: number, type: number): number =>
    data.readUInt16BE(valueOffset(childOffset(parentOffset, type)))
  const readAddress = (tupleOffset: number, type: number): string =>
    printAddress(data, valueOffset(childOffset(childOffset(tupleOffset, CTA_TUPLE.IP), type)), family)
  const readRawAttribute = (offset: number): string =>
    offset === notFound ? '' : data.toString('latin1', offset, aligned(offset + data.readUInt16LE(offset)))
  return {
    flow: {
      protocol: 'udp',
      // The client's address and port are not decoded, because entries are selected for deletion without them.
      source: '',
      sourcePort: 0,
      destination: readAddress(originalOffset, CTA_IP[family].DST),
      destinationPort: readPort(originalProtoOffset, CTA_PROTO.DST_PORT),
      replySource: readAddress(replyOffset, CTA_IP[family].SRC),
      replySourcePort: readPort(childOffset(replyOffset, CTA_TUPLE.PROTO), CTA_PROTO.SRC_PORT),
    },
    // Including the ID prevents the deletion of a newer entry with the same tuple.
    identifyingAttributes: () =>
      [originalOffset, findAttribute(data, start, end, CTA.ZONE), findAttribute(data, start, end, CTA.ID)]
        .map(readRawAttribute)
        .join(''),
  }
}

// Caches formatted IPv6 addresses. Formatting is slow, and most entries share a few addresses.
const ipv6TextByHex = new Map<string, string>()
const maxCachedAddresses = 4096

function printAddress(data: Buffer, offset: number, family: IpFamily): string {
  if (family === 4) return `${data[offset]}.${data[offset + 1]}.${data[offset + 2]}.${data[offset + 3]}`
  const hex = data.toString('hex', offset, offset + 16)
  let text = ipv6TextByHex.get(hex)
  if (text === undefined) {
    // Put a colon after every four digits, and let `parseIp` compress the zeros.
    text = parseIp(hex.replace(/.{4}(?!$)/g, '$&:'))?.text ?? hex
    if (ipv6TextByHex.size >= maxCachedAddresses) ipv6TextByHex.clear()
    ipv6TextByHex.set(hex, text)
  }
  return text
}
