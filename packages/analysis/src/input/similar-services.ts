// The Services that may have been meant by a name that none has.

import { compareText, isOneEditAway, keyOf, type Service } from '@kubewire/kube-model'

/** The likeliest first: the same name in another namespace, a typing error, and a name with a word more or less. */
export function similarServices(
  services: Iterable<Service>,
  name: string,
  namespace: string | undefined,
): readonly Service[] {
  const all = [...services].sort((a, b) => compareText(keyOf(a), keyOf(b)))
  const nameOf = ({ metadata }: Service): string => metadata?.name ?? ''
  const neighbours = all.filter((one) => one.metadata?.namespace === namespace && nameOf(one) !== name)
  const similar = [
    ...all.filter((one) => nameOf(one) === name && one.metadata?.namespace !== namespace),
    ...neighbours.filter((one) => isOneEditAway(nameOf(one), name)),
    ...neighbours.filter((one) => isOneWordLonger(nameOf(one), name) || isOneWordLonger(name, nameOf(one))),
  ]
  return [...new Set(similar)]
}

/** Charts put the release's name before that of a Service, as in `blue-postgres`. Its last word says what it is. */
function isOneWordLonger(long: string, short: string): boolean {
  const words = long.split('-')
  return words.slice(0, -1).some((_, at) => words.toSpliced(at, 1).join('-') === short)
}
