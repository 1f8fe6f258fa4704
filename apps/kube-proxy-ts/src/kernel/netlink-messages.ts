// The framing of netfilter's netlink messages and their attributes. Assumes a little-endian machine.
// Source: Linux include/uapi/linux/netlink.h and netfilter/nfnetlink.h.

import type { IpFamily } from '@kubewire/kube-model'

export const NLMSG = { ERROR: 2, DONE: 3 }
export const NLM_F = { REQUEST: 1, DUMP: 0x300, EXCL: 0x200, CREATE: 0x400 }
const NLA_F_NESTED = 0x8000
const AF_INET = 2
const AF_INET6 = 10
// A message starts with struct nlmsghdr. Then comes struct nfgenmsg, or the error code in an ERROR or DONE message.
export const headerBytes = 20
export const headerOffsets = { type: 4, flags: 6, family: 16, errorCode: 16 }
// An attribute starts with its length and its type, of 16 bits each.
const attributeHeaderBytes = 4
const attributeTypeOffset = 2
export const notFound = -1

/** Encodes one message for each payload, which is a latin1 string of attributes. */
export function encodeRequests(type: number, flags: number, family: IpFamily, payloads: readonly string[]): Buffer {
  const data = Buffer.alloc(payloads.reduce((sum, payload) => sum + headerBytes + payload.length, 0))
  let offset = 0
  for (const payload of payloads) {
    data.writeUInt32LE(headerBytes + payload.length, offset)
    data.writeUInt16LE(type, offset + headerOffsets.type)
    data.writeUInt16LE(NLM_F.REQUEST | flags, offset + headerOffsets.flags)
    data[offset + headerOffsets.family] = family === 4 ? AF_INET : AF_INET6
    offset += headerBytes + data.write(payload, offset + headerBytes, 'latin1')
  }
  return data
}

export function encodeAttribute(type: number, value: Buffer): Buffer {
  const length = attributeHeaderBytes + value.length
  const data = Buffer.alloc(aligned(length))
  data.writeUInt16LE(length, 0)
  data.writeUInt16LE(type, attributeTypeOffset)
  value.copy(data, attributeHeaderBytes)
  return data
}

export function encodeNestedAttribute(type: number, value: Buffer): Buffer {
  return encodeAttribute(type | NLA_F_NESTED, value)
}

/** Rounds up to a multiple of four bytes, like NLA_ALIGN. */
export function aligned(offset: number): number {
  return (offset + 3) & ~3
}

/** Returns the offset of the attribute of the given type between `start` and `end`, or `notFound`. */
export function findAttribute(data: Buffer, start: number, end: number, type: number): number {
  let offset = start
  while (offset < end) {
    if ((data.readUInt16LE(offset + attributeTypeOffset) & ~NLA_F_NESTED) === type) return offset
    const length = Math.max(data.readUInt16LE(offset), attributeHeaderBytes)
    offset = aligned(offset + length)
  }
  return notFound
}

export function valueOffset(attributeOffset: number): number {
  return attributeOffset + attributeHeaderBytes
}
