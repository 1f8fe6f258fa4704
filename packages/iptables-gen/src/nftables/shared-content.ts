// Tracks which Service ports need each element of the shared nftables sets and maps. The incremental builder in
// build-table.ts uses it to find the few elements that a change adds or removes, even when several ports need the same
// element.

import { compareText } from '@kubewire/kube-model'
import type { PortView } from '../proxy/sections/section.ts'
import type { DestinationElementGroup, SetOrMapEntry } from './layout.ts'
import { sharedSetMembers } from './service-elements.ts'

/** The elements that a change of ports may have affected, before and after it. An entry is `[set or map, element]`. */
export interface SharedElementChange {
  readonly before: readonly SetOrMapEntry[]
  readonly after: readonly SetOrMapEntry[]
}

/**
 * A mutable index of the shared elements, which are of two kinds:
 *
 * - A `DestinationElementGroup` holds the elements for one address and port, which its ID identifies. Several Service
 *   ports may claim the same ID, for example through a shared external IP. They are sorted by their Service's
 *   `namespace/name`, and only the group of the last one is installed.
 * - A member of the set `cluster-ips` or `hairpin-connections` is installed as long as any port needs it.
 */
export class SharedElementIndex {
  readonly #groupsOf: (port: PortView) => readonly DestinationElementGroup[]
  // The ports that have an element group, by the group's ID. The last port's group is installed.
  readonly #portsByGroupId = new Map<string, readonly PortView[]>()
  // The number of ports that need a set member. The key is the set's name, a space and the member.
  readonly #memberCounts = new Map<string, number>()

  constructor(ports: readonly PortView[], groupsOf: (port: PortView) => readonly DestinationElementGroup[]) {
    this.#groupsOf = groupsOf
    for (const port of ports) this.#add(port)
  }

  /**
   * Removes the ports in `removed`, adds those in `added`, and returns the affected elements. A removed port must be
   * the same object that was added earlier.
   */
  replacePorts(removed: readonly PortView[], added: readonly PortView[]): SharedElementChange {
    const ports = [...removed, ...added]
    const groupIds = [...new Set(ports.flatMap((port) => this.#groupsOf(port).map(({ id }) => id)))]
    const members = ports.flatMap(sharedSetMembers)
    const installedEntries = (): readonly SetOrMapEntry[] => [
      ...groupIds.flatMap((id) => this.#installedGroup(id)?.entries() ?? []),
      ...members.filter(([set, member]) => this.#memberCounts.has(`${set} ${member}`)),
    ]
    const before = installedEntries()
    for (const port of removed) this.#remove(port)
    for (const port of added) this.#add(port)
    return { before, after: installedEntries() }
  }

  #add(port: PortView): void {
    for (const { id } of this.#groupsOf(port)) this.#addOwner(id, port)
    for (const [set, member] of sharedSetMembers(port)) this.#adjustMemberCount(`${set} ${member}`, 1)
  }

  #remove(port: PortView): void {
    for (const { id } of this.#groupsOf(port)) this.#removeOwner(id, port)
    for (const [set, member] of sharedSetMembers(port)) this.#adjustMemberCount(`${set} ${member}`, -1)
  }

  #installedGroup(id: string): DestinationElementGroup | undefined {
    const owner = this.#portsByGroupId.get(id)?.at(-1)
    return owner && this.#groupsOf(owner).findLast((group) => group.id === id)
  }

  #addOwner(id: string, port: PortView): void {
    const owners = this.#portsByGroupId.get(id)
    this.#portsByGroupId.set(id, owners === undefined ? [port] : [...owners, port].sort(compareInRuleOrder))
  }

  #removeOwner(id: string, port: PortView): void {
    const owners = this.#portsByGroupId.get(id)?.filter((owner) => owner !== port) ?? []
    if (owners.length === 0) this.#portsByGroupId.delete(id)
    else this.#portsByGroupId.set(id, owners)
  }

  #adjustMemberCount(key: string, delta: 1 | -1): void {
    const count = (this.#memberCounts.get(key) ?? 0) + delta
    if (count === 0) this.#memberCounts.delete(key)
    else this.#memberCounts.set(key, count)
  }
}

/** Orders ports by their Service's `namespace/name`, and then by `key`, which adds the port's name and protocol. */
function compareInRuleOrder({ facts: a }: PortView, { facts: b }: PortView): number {
  return compareText(`${a.namespace}/${a.serviceName}`, `${b.namespace}/${b.serviceName}`) || compareText(a.key, b.key)
}
