// Suggests Services with similar names when `explain` finds a reference to a Service that does not exist.

import { compareText, isOneEditAway, keyOf, type Service } from '@kubewire/kube-model'

/**
 * Returns the similar Services, most likely first: the same name in another namespace, then, within `namespace`,
 * typos and names with one word more or less.
 */
export function similarServices(
  services: Iterable<Service>,
  name: string,
  namespace: string | undefined,
): readonly Service[] {
  const all = [...services].sort((a, b) => compareText(keyOf(a), keyOf(b)))
  const nameOf = ({ metadata }: Service): string => metadata?.name ?? ''
  const sameNamespace = all.filter((one) => one.metadata?.namespace === namespace && nameOf(one) !== name)
  const similar = [
    ...all.filter((one) => nameOf(one) === name && one.metadata?.namespace !== namespace),
    ...sameNamespace.filter((one) => isOneEditAway(nameOf(one), name)),
    ...sameNamespace.filter((one) => isOneWordLonger(nameOf(one), name) || isOneWordLonger(name, nameOf(one))),
  ]
  return [...new Set(similar)]
}

/**
 * Reports whether `long` is `short` with one more hyphen-separated word. Charts prefix Service names with the release
 * name, as in `blue-postgres`. The last word identifies the Service, so it cannot be the extra one.
 */
function isOneWordLonger(long: string, short: string): boolean {
  const words = long.split('-')
  return words.slice(0, -1).some((_, index) => words.toSpliced(index, 1).join('-') === short)
}
