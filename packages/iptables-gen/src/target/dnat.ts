// Prints, parses and simulates the iptables target DNAT, with which kube-proxy sends a packet to an endpoint.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { defineTarget, type TargetDefinition } from './define.ts'

/** `-j DNAT --to-destination ADDRESS[:PORT]`. */
export interface DnatTarget {
  readonly kind: 'dnat'
  readonly address: string
  readonly port?: number
}

/**
 * Supports a single address and port. With a range or further options, `parse` returns `undefined`, and the target is
 * kept as unparsed text.
 */
export const dnatTarget: TargetDefinition<DnatTarget> = defineTarget<DnatTarget>({
  kind: 'dnat',
  names: ['DNAT'],
  valueCountByOption: { '--to-destination': 1 },
  print: ({ address, port }) => `DNAT --to-destination ${port === undefined ? address : joinHostPort(address, port)}`,
  parse: ([option, ...rest]) => {
    if (rest.length > 0) return undefined
    const value = option?.values[0] ?? ''
    // Try the whole value as an address first, because the end of a bare IPv6 address can look like a port.
    // Rejecting an IPv6 address is slow, so skip the usual form with brackets.
    const bareAddress = value.startsWith('[') ? undefined : parseIp(value)
    if (bareAddress !== undefined) return { kind: 'dnat', address: bareAddress.text }
    // Otherwise, expect `IPv4:PORT` or `[IPv6]:PORT`.
    const [, host = '', port] = /^\[?([0-9a-fA-F.:]+?)\]?(?::([0-9]{1,5}))?$/.exec(value) ?? []
    const address = parseIp(host)
    if (address === undefined || port === undefined) return undefined
    return { kind: 'dnat', address: address.text, port: Number(port) }
  },
  simulate: ({ address, port }, packet) => {
    const destination = parseIp(address)
    if (destination === undefined) return { kind: 'unknown' }
    const destinationPort = port ?? packet.destinationPort
    // DNAT is a terminating target: like ACCEPT, it skips the remaining nat rules at this hook.
    return { kind: 'accept', packet: { ...packet, destination, destinationPort, isDnat: true } }
  },
  describe: ({ address, port }) => `gets destination ${port === undefined ? address : joinHostPort(address, port)}`,
})
