// Remembers what was derived from an object for as long as the object lives. Objects of a snapshot never change in
// place, so what follows from one alone holds until it is replaced: of 5,000 Ingresses one change derives one again.

import { deepEqual } from '@kubewire/kube-model'

/** A function of one object and nothing else, computed once per object. */
export function oncePerObject<K extends object, V>(compute: (object: K) => V): (object: K) => V {
  const known = new WeakMap<K, { readonly value: V }>()
  return (object) => {
    const found = known.get(object)
    if (found !== undefined) return found.value
    const value = compute(object)
    known.set(object, { value })
    return value
  }
}

/** A function of one object and of terms that seldom change. It is computed again when they differ from the last ones. */
export function oncePerTerms<K extends object, T, V>(compute: (object: K, terms: T) => V): (object: K, terms: T) => V {
  const known = new WeakMap<K, { readonly terms: T; readonly value: V }>()
  return (object, terms) => {
    const found = known.get(object)
    if (found !== undefined && deepEqual(found.terms, terms)) return found.value
    const value = compute(object, terms)
    known.set(object, { terms, value })
    return value
  }
}
