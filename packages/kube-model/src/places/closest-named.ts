// Suggests an object for a misspelt name, for "did you mean" hints about `--from` and `--to`.

import { nearestWord } from '../nearest-word.ts'
import type { KubeObject } from '../objects/meta.ts'

/**
 * Returns an object with this name, or else with a name up to two edits away (one edit for a name of up to four
 * characters). If several objects have the chosen name, the one in `namespace` is preferred.
 */
export function findObjectWithClosestName<T extends KubeObject>(
  objects: readonly T[],
  name: string,
  namespace: string,
): T | undefined {
  const names = objects.map(({ metadata }) => metadata?.name ?? '')
  const closestName = names.includes(name) ? name : nearestWord(name, names, name.length > 4 ? 2 : 1)
  const matches = objects.filter(({ metadata }) => metadata?.name === closestName)
  return matches.find(({ metadata }) => metadata?.namespace === namespace) ?? matches[0]
}

/** Prints an object in the form that `--from` and `--to` accept, such as `deploy/shop/web`. */
export function printObjectName({ kind = '', metadata }: KubeObject): string {
  return `${kind === 'Deployment' ? 'deploy' : kind.toLowerCase()}/${metadata?.namespace}/${metadata?.name}`
}
