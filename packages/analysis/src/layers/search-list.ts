// Applies a resolver's search list and ndots to a name, as resolv.conf(5) describes. Used by `explain`, `dns explain`
// and the lint rule `ndots-cost`.

import type { PodResolver } from './pod-resolver.ts'

/** Returns the absolute names that a resolver tries for `name`, in order. */
export function searchNames(name: string, { searches, ndots }: Pick<PodResolver, 'searches' | 'ndots'>): string[] {
  if (name.endsWith('.')) return [name]
  const searched = searches.map((suffix) => `${name}.${suffix}`)
  const dots = name.split('.').length - 1
  return dots >= ndots ? [`${name}.`, ...searched] : [...searched, `${name}.`]
}
