// Parses the values that occur both in the rules and in the set and map elements of `nft list` output: verdicts, DNAT
// targets, key fields and protocols.

import { parseIp } from '@kubewire/kube-model'
import type { DnatAddress, NftVerdict, PacketField } from './table.ts'

/** Parses `drop`, `jump CHAIN` or `goto CHAIN`. */
export function parseVerdict(text: string): NftVerdict | undefined {
  const [, kind, chain = ''] = /^(goto|jump) "?([^\s"]+)"?$/.exec(text) ?? []
  if (kind === 'goto' || kind === 'jump') return { kind, chain }
  return text === 'drop' ? { kind: 'drop' } : undefined
}

/** Parses a DNAT target, which is `ADDRESS . PORT`, `IPV4:PORT` or `[IPV6]:PORT`. */
export function parseDnatTarget(text: string): DnatAddress | undefined {
  const [, joined, v4, v6, port] = /^(?:(\S+) \. |([\d.]+):|\[(\S+)\]:)(\d+)$/.exec(text) ?? []
  const ip = parseIp(joined ?? v4 ?? v6 ?? '')
  return ip && { address: ip.text, port: Number(port) }
}

/** Extracts the packet fields from a key expression such as `ip daddr . tcp dport`. */
export function parsePacketFields(text: string): readonly PacketField[] {
  return (text.match(/saddr|daddr|l4proto|dport/g) ?? []) as readonly PacketField[]
}

/** Converts a protocol number to its name. nft prints numbers with `-n`, and on hosts without /etc/protocols. */
export function protocolName(text: string): string {
  return protocolNames.get(text) ?? text
}

/** Returns the list, or `undefined` if any item is `undefined`. */
export function listIfAllDefined<T>(items: readonly (T | undefined)[]): readonly T[] | undefined {
  return items.includes(undefined) ? undefined : (items as readonly T[])
}

const protocolNames = new Map([
  ['6', 'tcp'],
  ['17', 'udp'],
  ['132', 'sctp'],
])
