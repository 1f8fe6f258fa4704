// The object that a misspelt name means.

import { nearestWord } from '../nearest-word.ts'
import type { KubeObject } from '../objects/meta.ts'

/** An object of that name, or of one at most two edits away; of several, the one in the namespace. */
export function closestNamed<T extends KubeObject>(
  objects: readonly T[],
  name: string,
  namespace: string,
): T | undefined {
  const names = objects.map(({ metadata }) => metadata?.name ?? '')
  const meant = names.includes(name) ? name : nearestWord(name, names, name.length > 4 ? 2 : 1)
  const named = objects.filter(({ metadata }) => metadata?.name === meant)
  return named.find(({ metadata }) => metadata?.namespace === namespace) ?? named[0]
}

/** Such as `deployment/shop/web`, as `--from` and `--to` take it. */
export function printPlace({ kind = '', metadata }: KubeObject): string {
  return `${kind === 'Deployment' ? 'deploy' : kind.toLowerCase()}/${metadata?.namespace}/${metadata?.name}`
}
