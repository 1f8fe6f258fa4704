// Finds the names that overlap another without comparing all of them.

import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { mayOverlap, type NamePattern } from './name-pattern.ts'

/** A regex or prefix alias only gets unclaimed hosts, so it meets only its own text. */
export class NameIndex<T extends { readonly claim: NamePattern }> {
  readonly #byName = new Map<string, T[]>()
  /** Wildcard → the entries of names below it. */
  readonly #below = new Map<string, T[]>()

  add(entry: T): void {
    append(this.#byName, entry.claim.name, entry)
    for (const wildcard of wildcardsAbove(entry.claim)) append(this.#below, wildcard, entry)
  }

  overlapping(claim: NamePattern): readonly T[] {
    const above = [claim.name, ...wildcardsAbove(claim)].flatMap((name) => this.#byName.get(name) ?? [])
    return [...above, ...(this.#below.get(claim.name) ?? [])].filter((entry) => mayOverlap(entry.claim, claim))
  }
}

function wildcardsAbove({ name, match }: NamePattern): readonly string[] {
  return match === 'regex' || match === 'prefix' ? [] : coveringHostnames(name).slice(1, -1)
}

/** Adds an item to the list of a key. */
export function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}
