// Parses the output of `ipset save`, so that the simulator can evaluate `-m set` matches.

import { parseCidr } from '@kubewire/kube-model'
import type { IpSetMember } from '../packet.ts'

const supportedTypes = /^(hash|bitmap):(ip|net|port)(,(ip|net|port))*$/

/**
 * Parses ipsets of addresses, CIDRs and ports, for `Machine.ipSets`. A set with an unsupported type, option or member
 * is omitted, so that the simulator treats its contents as unknown.
 */
export function parseIpSets(text: string): ReadonlyMap<string, readonly IpSetMember[]> {
  const sets = new Map<string, IpSetMember[]>()
  for (const line of text.split('\n')) {
    // `value` is a type in `create NAME hash:ip,port`, and a member in `add NAME 10.0.0.1,tcp:80`.
    const [command, name = '', value = '', ...options] = line.trim().split(/\s+/)
    // These options change how members match, which the simulator does not model.
    const hasSupportedOptions = !options.some((option) => ['netmask', 'bitmask', 'nomatch'].includes(option))
    if (command === 'create' && hasSupportedOptions && supportedTypes.test(value)) sets.set(name, [])
    if (command !== 'add') continue
    const parts = value.split(',').map(parsePart)
    if (hasSupportedOptions && parts.every((part) => part !== undefined)) sets.get(name)?.push(parts)
    else sets.delete(name)
  }
  return sets
}

/** Parses one comma-separated part of a member: a port (`80`, `tcp:80`), a CIDR, or an IP as a /32 or /128. */
function parsePart(text: string): IpSetMember[number] | undefined {
  const [, protocol, port] = /^(?:(tcp|udp|sctp):)?(\d+)$/.exec(text) ?? []
  if (port !== undefined) return { port: Number(port), ...(protocol === undefined ? {} : { protocol }) }
  return parseCidr(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`)
}
