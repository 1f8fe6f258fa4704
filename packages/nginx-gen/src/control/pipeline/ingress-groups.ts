// Splits Ingresses into groups that cannot affect each other, so that the pipeline (ingress-stages.ts) can translate
// each group alone.
//
// Ingresses that share a host name are in the same group. Ingresses that share a backend are in the same group in only
// two cases:
// - The backend's name is ambiguous: the Services `shop/eu-api` and `shop-eu/api` give the same name.
// - The backend is "modified": it is used by a group in which any Ingress has an annotation that changes backends,
//   such as a canary, cookie affinity or `default-backend`.
//
// An Ingress with an ACME challenge rule (a solver) is also in the group of each wildcard, regex alias or catch-all that
// may match that rule's host.
//
// A backend's name has the form `NAMESPACE-SERVICE-PORT`. An Ingress's key is its `namespace/name`, and its `features`
// are its parsed annotations.

import { keyOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { errorHandling, substituteBackendPrefix } from '../../read/annotations/default-backend.ts'
import { builtInFamilies } from '../../read/annotations/registry.ts'
import { listHostClaims } from '../../read/claims/claims.ts'
import { aliasPatterns, ingressHostPattern, mayOverlap } from '../../read/claims/name-pattern.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { hasOnlyChallengeRules } from '../../read/translate/challenge-rules.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'

/** Maintains the groups as Ingresses change. A group's name is the `namespace/name` of one of its members. */
export class IngressGroups {
  /** The parsed Ingresses, by `namespace/name`. */
  readonly #parsedIngresses = new Map<string, ParsedIngress>()
  /** The name of each Ingress's group. */
  readonly #groupOf = new Map<string, string>()
  /** The keys of each group's Ingresses. */
  readonly #members = new Map<string, readonly string[]>()
  /** The keys of the Ingresses that use each host name. An Ingress is listed once for each use. */
  readonly #ingressesByHost = new Map<string, string[]>()
  /** The part of `#ingressesByHost` whose names are not exact. */
  readonly #ingressesByPattern = new Map<string, string[]>()
  /** The part of `#ingressesByHost` that is solver Ingresses. */
  readonly #solversByHost = new Map<string, string[]>()
  /** For each backend name, the Services that map to it, each with the Ingresses that use it. */
  readonly #ingressesByBackend = new Map<string, Map<string, string[]>>()
  /** For each backend name, the group that modifies that backend. */
  readonly #modifiedBy = new Map<string, string>()
  /**
   * Returns the host names that link an Ingress to others. A name that appears only under `spec.tls` does not count.
   */
  readonly hostsOf: (parsed: ParsedIngress) => readonly string[]

  constructor(annotationsPrefix: () => string) {
    // `listHostClaims` lists every host name that the Ingress mentions.
    this.hostsOf = memoizeByIdentity(({ ingress }: ParsedIngress) =>
      listHostClaims(ingress, annotationsPrefix()).flatMap(({ name, source }) => (source === 'tls' ? [] : name)),
    )
  }

  /** Returns the keys of the other Ingresses that share a host with this one. */
  ingressesSharingHosts(parsed: ParsedIngress): readonly string[] {
    const keys = new Set([...new Set(this.hostsOf(parsed))].flatMap((host) => this.#ingressesByHost.get(host) ?? []))
    return [...keys].filter((key) => key !== keyOf(parsed.ingress))
  }

  members(group: string): readonly ParsedIngress[] {
    return (this.#members.get(group) ?? []).map((key) => this.#parsedIngresses.get(key) as ParsedIngress)
  }

  groupOf(ingress: string): string | undefined {
    return this.#groupOf.get(ingress)
  }

  /** Returns the key of any one Ingress that uses a host. All such Ingresses are in the same group. */
  anyIngressOnHost(host: string): string | undefined {
    return this.#ingressesByHost.get(host)?.[0]
  }

  /** Returns the keys of all Ingresses in the groups that use these hosts. */
  membersOfHostGroups(hosts: readonly string[]): readonly string[] {
    const ingresses = hosts.flatMap((host) => this.anyIngressOnHost(host) ?? [])
    const groups = new Set(ingresses.map((key) => this.#groupOf.get(key)))
    return [...groups].flatMap((group) => this.#members.get(group ?? '') ?? [])
  }

  /**
   * Adds, replaces or (for `undefined`) removes Ingresses. Returns the names of the groups that are new, changed or
   * gone. The groups of the changed Ingresses are broken up, and their members are grouped again.
   */
  update(changes: ReadonlyMap<string, ParsedIngress | undefined>): ReadonlySet<string> {
    const changedGroups = new Set<string>()
    const ungrouped = new Set(changes.keys())
    // Breaks up the group of an Ingress, and queues its members to be grouped again.
    const dissolve = (key: string): void => {
      const group = this.#groupOf.get(key)
      if (group === undefined) return
      for (const member of this.#members.get(group) ?? []) ungrouped.add(member)
      this.#removeGroup(group)
      changedGroups.add(group)
    }
    for (const key of changes.keys()) dissolve(key)
    for (const [key, parsed] of changes) this.#replace(key, parsed)
    // `dissolve` adds keys during this loop, and a Set iterates over those too.
    for (const key of ungrouped) {
      ungrouped.delete(key)
      if (!this.#parsedIngresses.has(key) || this.#groupOf.has(key)) continue
      this.#buildGroup(key, dissolve)
      changedGroups.add(key)
    }
    return changedGroups
  }

  #removeGroup(group: string): void {
    for (const parsed of this.members(group))
      for (const { name } of backendsOf(parsed)) if (this.#modifiedBy.get(name) === group) this.#modifiedBy.delete(name)
    for (const member of this.#members.get(group) ?? []) this.#groupOf.delete(member)
    this.#members.delete(group)
  }

  // Builds a group by following shared hosts and backends, and dissolves each group that it absorbs. `group` is the key
  // of the first Ingress, and becomes the group's name.
  //
  // For example, A and B share a host, A and C share a backend, and B is a canary. Starting from A, the host adds B,
  // and the backend is not followed yet. B modifies its backends, so A's backend is then followed too, which adds C.
  #buildGroup(group: string, dissolve: (key: string) => void): void {
    const members = new Set([group])
    // To "follow" a host or backend is to add all Ingresses that use it to the group.
    const followedHosts = new Set<string>()
    const followedBackends = new Set<string>()
    // The members' backends that have not been followed. They are kept in case a later member modifies its backends.
    const unfollowedBackends = new Set<string>()
    let modifiesBackends = false
    const absorb = (keys: readonly string[] = []): void => {
      for (const key of keys) {
        dissolve(key)
        members.add(key)
      }
    }
    // `members` grows during this loop, until no shared host or backend is left to follow.
    for (const key of members) {
      const parsed = this.#parsedIngresses.get(key) as ParsedIngress
      for (const host of this.hostsOf(parsed)) {
        if (followedHosts.has(host)) continue
        followedHosts.add(host)
        absorb(this.#ingressesByHost.get(host))
        absorb(this.#linkedBySolvers(host))
      }
      const newBackends = backendsOf(parsed).flatMap(({ name }) => (followedBackends.has(name) ? [] : name))
      for (const name of newBackends) unfollowedBackends.add(name)
      modifiesBackends ||= modifiesItsBackends(parsed)
      // If one member modifies its backends, all backends of the group count as modified, those of earlier members too.
      const candidates = modifiesBackends ? unfollowedBackends : newBackends
      for (const name of candidates) {
        const byService = this.#ingressesByBackend.get(name) ?? new Map<string, string[]>()
        const isModified = modifiesBackends || this.#modifiedBy.has(name)
        const isAmbiguous = byService.size > 1
        if (!isModified && !isAmbiguous) continue
        unfollowedBackends.delete(name)
        followedBackends.add(name)
        for (const keys of byService.values()) absorb(keys)
      }
    }
    for (const key of members) this.#groupOf.set(key, group)
    if (modifiesBackends) for (const name of followedBackends) this.#modifiedBy.set(name, group)
    this.#members.set(group, [...members])
  }

  /** Returns the solvers under a pattern, or the Ingresses with a pattern above a solver's host. */
  #linkedBySolvers(name: string): readonly string[] {
    if (this.#ingressesByPattern.has(name))
      return [...this.#solversByHost].flatMap(([host, keys]) => (mayCover(name, host) ? keys : []))
    if (!this.#solversByHost.has(name)) return []
    return [...this.#ingressesByPattern].flatMap(([pattern, keys]) => (mayCover(pattern, name) ? keys : []))
  }

  #replace(key: string, parsed: ParsedIngress | undefined): void {
    const before = this.#parsedIngresses.get(key)
    if (before !== undefined) this.#updateIndexes(before, (lists, name) => removeKey(lists, name, key))
    this.#parsedIngresses.delete(key)
    if (parsed === undefined) return
    this.#parsedIngresses.set(key, parsed)
    this.#updateIndexes(parsed, (lists, name) => addKey(lists, name, key))
  }

  /** Calls `change`, which adds or removes the Ingress's key, for the list of each host and backend that it uses. */
  #updateIndexes(parsed: ParsedIngress, change: (lists: Map<string, string[]>, name: string) => void): void {
    for (const host of this.hostsOf(parsed)) {
      change(this.#ingressesByHost, host)
      if (aliasPatterns(host).some(({ match }) => match !== 'exact')) change(this.#ingressesByPattern, host)
      else if (hasOnlyChallengeRules(parsed, host)) change(this.#solversByHost, host)
    }
    for (const { name, service } of backendsOf(parsed)) {
      const byService = this.#ingressesByBackend.get(name) ?? new Map<string, string[]>()
      change(byService, service)
      if (byService.size === 0) this.#ingressesByBackend.delete(name)
      else this.#ingressesByBackend.set(name, byService)
    }
  }
}

/** Reads `*.` as in an alias, where it matches more than in a rule. */
function mayCover(pattern: string, host: string): boolean {
  return aliasPatterns(pattern).some((one) => one.match === 'unclaimed' || mayOverlap(one, ingressHostPattern(host)))
}

function addKey(lists: Map<string, string[]>, name: string, key: string): void {
  const keys = lists.get(name)
  if (keys === undefined) lists.set(name, [key])
  else keys.push(key)
}

function removeKey(lists: Map<string, string[]>, name: string, key: string): void {
  const keys = lists.get(name) ?? []
  keys.splice(keys.indexOf(key), 1)
  if (keys.length === 0) lists.delete(name)
}

/**
 * Returns the backends that an Ingress uses, including that of its `default-backend` annotation, each with its Service.
 */
function backendsOf({ backendRefs, namespace, features }: ParsedIngress): readonly { name: string; service: string }[] {
  const backends = backendRefs.flatMap(({ name, backend }) =>
    name === undefined ? [] : { name, service: `${namespace}/${backend.service?.name}` },
  )
  const { service } = featureOf(features, errorHandling)
  if (service !== undefined)
    backends.push({ name: `${substituteBackendPrefix}${namespace}-${service}`, service: `${namespace}/${service}` })
  return backends
}

/** Reports whether an annotation modifies the Ingress's backends. A family is a set of related annotations. */
function modifiesItsBackends({ features }: ParsedIngress): boolean {
  return builtInFamilies.some((family) => family.changesBackends(featureOf(features, family)))
}
