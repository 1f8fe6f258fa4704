// Parses hosts-file text into lookup tables for the `hosts` plugin (CoreDNS 1.15 plugin/hosts/hostsfile.go).

import { reverseNameOf } from '../../corefile/zones.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import { absoluteName, foldName, labelsOf, longestZone, type Name } from '../../message/name.ts'

/** The entries of one source: the hosts file, or the inline lines of the Corefile. */
export interface HostsTable {
  /** The addresses by lower-case name. The wildcard in `*.NAME` matches one label. */
  readonly v4: ReadonlyMap<Name, readonly string[]>
  readonly v6: ReadonlyMap<Name, readonly string[]>
  /** The host names by lower-case reverse name, such as `1.2.0.192.in-addr.arpa.`. Wildcards are excluded. */
  readonly names: ReadonlyMap<Name, readonly Name[]>
  /** The last three labels of each name. With them, `mayHaveNamesUnder` rules out a domain without scanning names. */
  readonly endings: ReadonlySet<string>
  readonly hasWildcards: boolean
}

/** An address or name that is longer than this is ignored, as in CoreDNS 1.15. */
const maxFieldBytes = 1024
const noAddresses: readonly string[] = []

/**
 * Parses lines of the form `ADDRESS NAME...`. Names outside `zones` and lines with an invalid address are skipped. If
 * `hasReverse` is false, no entries for PTR queries are created.
 */
export function parseHosts(text: string, zones: readonly Name[], hasReverse: boolean): HostsTable {
  const v4 = new Map<Name, string[]>()
  const v6 = new Map<Name, string[]>()
  const names = new Map<Name, Name[]>()
  const endings = new Set<string>()
  let hasWildcards = false
  for (const line of text.split('\n')) {
    const [first = '', ...fields] = line.replace(/#.*$/s, '').trim().split(/\s+/)
    // The interface suffix of an IPv6 address, as in `fe80::1%eth0`, is dropped. `parseGoIp` returns the canonical
    // form, in which an IPv4-mapped address is IPv4.
    const address = first.length > maxFieldBytes ? undefined : parseGoIp(first.replace(/%.*$/, ''))
    if (address === undefined) continue
    for (const field of fields) {
      const name = foldName(absoluteName(field))
      if (field.length > maxFieldBytes || longestZone(zones, name) === undefined) continue
      append(address.includes(':') ? v6 : v4, name, address)
      endings.add(endingOf(name))
      hasWildcards ||= name.startsWith('*.')
      const reverse = hasReverse && !name.startsWith('*.') ? reverseNameOf(address) : undefined
      if (reverse !== undefined) append(names, reverse, name)
    }
  }
  return { v4, v6, names, endings, hasWildcards }
}

/**
 * Returns the addresses of a lower-case name in one IP family, from all tables. A table that lacks the name in this
 * family contributes its wildcard entry instead, such as `*.example.org.` for `a.example.org.`.
 *
 * COMPAT: the wildcard applies even if another table or the other family has the exact name.
 */
export function addressesOf(tables: readonly HostsTable[], family: 'v4' | 'v6', name: Name): readonly string[] {
  if (!tables.some((table) => table.hasWildcards || table[family].has(name))) return noAddresses
  const [first] = labelsOf(name)
  const wildcardName = first === undefined ? undefined : `*.${name.slice(first.length + 1)}`
  return tables.flatMap((table) => {
    const exact = table[family].get(name)
    if (exact !== undefined) return exact
    return wildcardName === undefined ? [] : (table[family].get(wildcardName) ?? [])
  })
}

/** Counts the forward and reverse entries, for the metric `coredns_hosts_entries`. */
export function countEntries({ v4, v6, names }: HostsTable): number {
  const lists = [...v4.values(), ...v6.values(), ...names.values()]
  return lists.reduce((sum, list) => sum + list.length, 0)
}

/** Reports whether a name at or below the lower-case `suffix` may have an address. False positives are possible. */
export function mayHaveNamesUnder({ endings }: HostsTable, suffix: Name): boolean {
  if (endings.size === 0) return false
  const labels = labelsOf(suffix)
  // Only the last three labels of each name are stored, so a shorter suffix cannot be ruled out.
  if (labels.length < 3 || endings.has(endingOf(suffix))) return true
  // A wildcard may be among those labels: `*.cluster.local` matches the suffix `svc.cluster.local`.
  return endings.has(`*.${labels.slice(-2).join('.')}`)
}

function endingOf(name: Name): string {
  return labelsOf(name).slice(-3).join('.')
}

function append<T>(map: Map<string, T[]>, key: string, value: T): void {
  const list = map.get(key)
  if (list === undefined) map.set(key, [value])
  else list.push(value)
}
