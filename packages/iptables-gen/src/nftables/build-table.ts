// The fold of nftables mode: the same service ports and endpoints as iptables mode, one table out. What a table keeps
// are the ports; chains and elements are made when somebody looks at them. A builder knows what changed since its last
// table at the cost of the change.

import { deepEqual } from '@kubewire/kube-model'
import { definedOptions } from '@kubewire/kube-model/internal'
import { oncePer } from '../once-per.ts'
import { type BuiltRuleset, changedPorts, type PortsChange } from '../proxy/build-ruleset.ts'
import type { ProxyOptions } from '../proxy/options.ts'
import type { PortView } from '../proxy/sections/section.ts'
import type { AnyElement, ElementChange, NewParts, NftChanges, NftContainer } from './changes.ts'
import { diffElements } from './diff-tables.ts'
import { flatLayout } from './flat-layout.ts'
import { kubeProxyLayout } from './kube-proxy-layout.ts'
import type { Claim, Entry, Layout } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { printNftElement } from './print-rule.ts'
import { sharedMembers } from './service-chains.ts'
import { type ContentChange, SharedContent } from './shared-content.ts'
import type { NftChain, NftEndpointMap, NftMap, NftSet, NftTable } from './table.ts'

/** A table that knows what it is made of. */
export interface BuiltNftTable extends NftTable {
  /** What leads from the table that the builder made before this one; `undefined` for every other table. */
  changesSince(before: NftTable): NftChanges | undefined
  /** What exists whatever the ports are, and what all ports put there. */
  readonly frame: NftTable
  /** What belongs to each service port alone, made when called. */
  readonly lots: readonly (() => NewParts)[]
}

/** Makes tables again and again, at the cost of what changed. */
export interface NftTableBuilder {
  /** @param built - of the same ruleset builder every time */
  build(built: BuiltRuleset, options: NftOptions): BuiltNftTable
  /** Does what the next `build` would have to do first; a good moment is while the kernel works. */
  prepare(): void
}

/** A builder with an empty memory. */
export function createNftTableBuilder(): NftTableBuilder {
  let known: { readonly built: BuiltRuleset; readonly options: NftOptions; readonly table: NftTable } | undefined
  let content: SharedContent | undefined
  const prepare = ({ built, options }: NonNullable<typeof known>): SharedContent => {
    content ??= new SharedContent(built.ports, (port) => layoutOf(options).claims(port, options))
    return content
  }
  return {
    prepare: () => void (known && prepare(known)),
    build(built, options) {
      const before = known !== undefined && deepEqual(known.options, options) ? known : undefined
      const changes = before && followChanges(changedPorts(before.built, built), prepare(before), options)
      if (before === undefined) content = undefined
      const table = tableOf(() => built.ports, options, before && changes && { from: before.table, changes })
      known = { built, options, table }
      return table
    },
  }
}

/**
 * The table that kube-proxy wants in nftables mode.
 *
 * @param ports - `ports` of `buildRuleset`: the facts are the same in both modes
 * @see kube-proxy 1.37 pkg/proxy/nftables/proxier.go
 * @example
 * buildNftTable(buildRuleset(snapshot, options).ports, options)
 */
export function buildNftTable(ports: readonly PortView[], options: ProxyOptions & Partial<NftOptions>): BuiltNftTable {
  return tableOf(() => ports, { serviceCidrs: [], ...definedOptions(options) })
}

/** Makes whole tables, and keeps what belongs to a port for as long as the port lives. */
export function keepingNftTables(options: NftOptions): (ports: readonly PortView[]) => NftTable {
  const usual = layoutOf(options)
  const layout: Layout = {
    ...usual,
    ownParts: oncePer((port: PortView) => usual.ownParts(port, options)),
    claims: oncePer((port: PortView) => usual.claims(port, options)),
  }
  const membersOf = oncePer(sharedMembers)
  return (ports) => withOwn(foldShared(ports, options, layout, membersOf), ports, options, layout)
}

function tableOf(
  portsOf: () => readonly PortView[],
  options: NftOptions,
  link?: { readonly from: NftTable; readonly changes: NftChanges },
): BuiltNftTable {
  // Made by whoever looks, and kept as long as somebody does.
  const frameOf = remembered(() => foldShared(portsOf(), options))
  const open = remembered(() => withOwn(frameOf(), portsOf(), options))
  // No closure may hold `link`, or each table would keep all earlier ones alive.
  const from = link && new WeakRef(link.from)
  const changes = link?.changes
  return {
    family: options.family,
    get chains() {
      return open().chains
    },
    get sets() {
      return open().sets
    },
    get maps() {
      return frameOf().maps
    },
    get endpointMaps() {
      return frameOf().endpointMaps
    },
    get frame() {
      return frameOf()
    },
    get lots() {
      return portsOf()
        .filter(layoutOf(options).hasOwnParts)
        .map((port) => lotOf([port], options))
    },
    changesSince: (before) => (from?.deref() === before ? changes : undefined),
  }
}

function remembered<T extends object>(make: () => T): () => T {
  let made: WeakRef<T> | undefined
  return () => {
    const known = made?.deref()
    if (known !== undefined) return known
    const value = make()
    made = new WeakRef(value)
    return value
  }
}

function layoutOf({ layout }: NftOptions): Layout {
  return layout === 'flat' ? flatLayout : kubeProxyLayout
}

function foldShared(
  ports: readonly PortView[],
  options: NftOptions,
  layout = layoutOf(options),
  membersOf = sharedMembers,
): Required<NftTable> {
  const claims = new Map<string, Claim>()
  for (const port of ports) for (const claim of layout.claims(port, options)) claims.set(claim.id, claim)
  const content = new Map<string, AnyElement[]>()
  for (const claim of claims.values()) byContainer(claim.entries(), content)
  for (const port of ports) byContainer(membersOf(port), content)
  const containers = layout.containers(options).map((one) => {
    const elements = content.get(one.name) ?? one.elements
    return { ...one, elements: one.kind === 'set' ? [...new Set(elements)].sort() : elements } as NftContainer
  })
  return {
    family: options.family,
    chains: byName(layout.chains(options)),
    sets: byName(containers.filter((one) => one.kind === 'set')),
    maps: byName(containers.filter((one): one is NftMap => one.kind === 'map' && !('protocol' in one))),
    endpointMaps: byName(containers.filter((one): one is NftEndpointMap => 'protocol' in one)),
  }
}

function byContainer(entries: readonly Entry[], content = new Map<string, AnyElement[]>()): Map<string, AnyElement[]> {
  for (const [name, element] of entries) {
    const elements = content.get(name)
    if (elements === undefined) content.set(name, [element])
    else elements.push(element)
  }
  return content
}

function withOwn(frame: NftTable, ports: readonly PortView[], options: NftOptions, layout?: Layout): NftTable {
  const { chains, sets } = lotOf(ports, options, layout)()
  return {
    ...frame,
    chains: byName([...frame.chains.values(), ...chains]),
    sets: byName([...frame.sets.values(), ...sets]),
  }
}

function byName<T extends { readonly name: string }>(list: readonly T[]): ReadonlyMap<string, T> {
  return new Map(list.map((one) => [one.name, one]))
}

function lotOf(ports: readonly PortView[], options: NftOptions, layout = layoutOf(options)): () => NewParts {
  return () => {
    const { hasOwnParts, ownParts } = layout
    const parts = ports.filter(hasOwnParts).map((port) => ownParts(port, options))
    return { chains: parts.flatMap((part) => part.chains), sets: parts.flatMap((part) => part.sets) }
  }
}

// Chains and affinity sets belong to one port, so only the ports of one Service are compared with each other.
function followChanges(services: readonly PortsChange[], content: SharedContent, options: NftOptions): NftChanges {
  const fresh: (() => NewParts)[] = []
  const draft = {
    containers: new Map<string, NftSet>(),
    chains: [] as { readonly chain: NftChain; readonly isNew: boolean }[],
    removedChains: [] as string[],
    removedSets: [] as string[],
  }
  for (const { before, after } of services) {
    if (before.length === 0) {
      if (after.some(layoutOf(options).hasOwnParts)) fresh.push(lotOf(after, options))
      continue
    }
    const [was, now] = [lotOf(before, options)(), lotOf(after, options)()]
    const [oldChains, oldSets] = [new Map(byName(was.chains)), new Map(byName(was.sets))]
    let isWritten = false
    for (const chain of now.chains) {
      const old = oldChains.get(chain.name)
      oldChains.delete(chain.name)
      if (old !== undefined && deepEqual(old, chain)) continue
      draft.chains.push({ chain, isNew: old === undefined })
      isWritten = true
    }
    for (const set of now.sets) {
      if (isWritten || !deepEqual(oldSets.get(set.name), set)) draft.containers.set(set.name, set)
      oldSets.delete(set.name)
    }
    draft.removedChains.push(...oldChains.keys())
    draft.removedSets.push(...oldSets.keys())
  }
  const changed = content.replace(
    services.flatMap((one) => one.before),
    services.flatMap((one) => one.after),
  )
  return {
    isNewTable: false,
    ...draft,
    containers: [...draft.containers.values()],
    fresh,
    elements: elementChanges(changed, options),
  }
}

function elementChanges(change: ContentChange, options: NftOptions): readonly ElementChange[] {
  const [before, after] = [byContainer(change.before), byContainer(change.after)]
  return layoutOf(options)
    .containers(options)
    .filter(({ name }) => before.has(name) || after.has(name))
    .flatMap((one) =>
      diffElements(one, before.get(one.name)?.map(printNftElement), after.get(one.name)?.map(printNftElement)),
    )
}
