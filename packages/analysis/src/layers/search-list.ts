// Applies a resolver's search list and ndots to a name, as resolv.conf(5) describes.

import type { PodResolverConfig } from './pod-resolver.ts'

/** Returns the absolute names that a resolver tries for `name`, in order. */
export function expandSearchList(
  name: string,
  { searches, ndots }: Pick<PodResolverConfig, 'searches' | 'ndots'>,
): string[] {
  if (name.endsWith('.')) return [name]
  const searched = searches.map((suffix) => `${name}.${suffix}`)
  const dots = name.split('.').length - 1
  return dots >= ndots ? [`${name}.`, ...searched] : [...searched, `${name}.`]
}
