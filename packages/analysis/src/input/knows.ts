// What an input can be trusted to hold. Absence is a fact only where the input is known to be whole.

import type { Input } from './input.ts'

/** Whether every object of a kind is in the input: in one namespace, or without one, in all. */
export function knows({ isCluster, partial }: Input, isComplete: boolean, kind: string, namespace?: string): boolean {
  if (!isCluster) return isComplete
  const listed = partial?.[kind]
  return listed === undefined || (namespace !== undefined && listed.includes(namespace))
}

/** What would show whether an object that the input lacks exists. */
export function howToKnow({ isCluster }: Input, kind: string, namespace?: string): string {
  return isCluster
    ? `run it with permission to list ${kind} objects${namespace === undefined ? '' : ` in namespace ${namespace}`}`
    : `add the files that define the ${kind}, or use a cluster; pass --complete if the files are the whole cluster`
}

/** Computes a value once for each key object. */
export function oncePer<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const values = new WeakMap<K, V>()
  return (key) => {
    if (!values.has(key)) values.set(key, compute(key))
    return values.get(key) as V
  }
}
