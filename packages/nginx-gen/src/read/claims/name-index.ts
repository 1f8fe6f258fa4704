// An index of host name patterns.

import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { mayOverlap, type ServerNamePattern } from './name-pattern.ts'

/**
 * Finds the entries whose host name pattern (`claim`) can match the same host as a given pattern. For example,
 * `*.b.org` overlaps `a.b.org`. A `server-alias` that is a regex or a prefix (`www.*`) only receives hosts that nothing
 * else matches, so the index treats it as overlapping only an identical alias.
 */
export class NamePatternIndex<T extends { readonly claim: ServerNamePattern }> {
  readonly #byName = new Map<string, T[]>()
  /** For each wildcard, the entries whose names it covers. */
  readonly #below = new Map<string, T[]>()

  add(entry: T): void {
    appendToGroup(this.#byName, entry.claim.name, entry)
    for (const wildcard of coveringWildcards(entry.claim)) appendToGroup(this.#below, wildcard, entry)
  }

  overlapping(claim: ServerNamePattern): readonly T[] {
    // The lookups only give candidates, because the `*` of an Ingress host matches just one label.
    const sameOrCovering = [claim.name, ...coveringWildcards(claim)].flatMap((name) => this.#byName.get(name) ?? [])
    return [...sameOrCovering, ...(this.#below.get(claim.name) ?? [])].filter((entry) => mayOverlap(entry.claim, claim))
  }
}

/** Returns the wildcards that cover a name: `*.b.org` and `*.org` for `a.b.org`. */
function coveringWildcards({ name, match }: ServerNamePattern): readonly string[] {
  if (match === 'regex' || match === 'prefix') return []
  // Drop the first and last results of `coveringHostnames`, which are the name itself and `*`.
  return coveringHostnames(name).slice(1, -1)
}

/** Appends `item` to the list under `key`, creating the list if necessary. */
export function appendToGroup<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}
