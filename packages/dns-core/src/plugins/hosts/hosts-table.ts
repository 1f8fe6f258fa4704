// Lines of a hosts file → names and addresses. Source: CoreDNS 1.15 plugin/hosts/hostsfile.go.

import { reverseNameOf } from '../../corefile/zones.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import { absoluteName, foldName, labelsOf, longestZone, type Name } from '../../message/name.ts'

/** What one source says, a file or the lines of a Corefile. */
export interface HostsTable {
  /** Addresses by folded name; `*.NAME` covers one label. */
  readonly v4: ReadonlyMap<Name, readonly string[]>
  readonly v6: ReadonlyMap<Name, readonly string[]>
  /** Names by folded reverse name; wildcards have none. */
  readonly names: ReadonlyMap<Name, readonly Name[]>
  /** The last three labels of each name. */
  readonly endings: ReadonlySet<string>
  readonly hasWildcards: boolean
}

/** A field over this many bytes is dropped (CoreDNS 1.15). */
const maxFieldBytes = 1024
const none: readonly string[] = []

/** Reads lines of `ADDRESS NAME...`; names outside `zones` are left out, bad addresses skip their line. */
export function parseHosts(text: string, zones: readonly Name[], hasReverse: boolean): HostsTable {
  const v4 = new Map<Name, string[]>()
  const v6 = new Map<Name, string[]>()
  const names = new Map<Name, Name[]>()
  const endings = new Set<string>()
  let hasWildcards = false
  for (const line of text.split('\n')) {
    const [first = '', ...fields] = line.replace(/#.*$/s, '').trim().split(/\s+/)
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
 * Addresses of a folded name in one family. COMPAT: a wildcard steps in for each source and family by itself, whatever the
 * others know of the name.
 */
export function addressesOf(tables: readonly HostsTable[], family: 'v4' | 'v6', name: Name): readonly string[] {
  if (!tables.some((table) => table.hasWildcards || table[family].has(name))) return none
  const [first] = labelsOf(name)
  const covering = first === undefined ? undefined : `*.${name.slice(first.length + 1)}`
  return tables.flatMap((table) => {
    const found = table[family].get(name)
    return found ?? (covering === undefined ? undefined : table[family].get(covering)) ?? []
  })
}

/** Addresses of names and names of addresses, the value of `coredns_hosts_entries`. */
export function countEntries({ v4, v6, names }: HostsTable): number {
  return [v4, v6, names].reduce((sum, map) => sum + [...map.values()].reduce((all, { length }) => all + length, 0), 0)
}

/** False only if no name at or below a folded suffix has an address. */
export function mayHaveNamesUnder({ endings }: HostsTable, suffix: Name): boolean {
  if (endings.size === 0) return false
  const labels = labelsOf(suffix)
  return labels.length < 3 || endings.has(endingOf(suffix)) || endings.has(`*.${labels.slice(-2).join('.')}`)
}

function endingOf(name: Name): string {
  return labelsOf(name).slice(-3).join('.')
}

function append<T>(map: Map<string, T[]>, key: string, value: T): void {
  const list = map.get(key)
  if (list === undefined) map.set(key, [value])
  else list.push(value)
}
