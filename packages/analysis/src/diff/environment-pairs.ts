// Where several directories define an object, only the last definition is in the models. A change in another one is
// compared in the environment of its own directory.
import type { KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { directoriesWith, environmentOf, nameOfObject, repeatedNames } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { changedNames, contentOf, type Version } from './uncompared/not-modelled.ts'

/** The environments to compare. */
export interface EnvironmentPairs {
  readonly pairs: readonly { readonly directory: string; readonly inputs: readonly [Input, Input] }[]
  /** The changed objects that no pair covers. */
  readonly left: readonly string[]
}

// Each costs a whole comparison.
const mostPairs = 6

/** One directory, as each side has it. A side lacks one that is new or deleted. */
interface DirectoryPair {
  readonly old: Input | undefined
  readonly now: Input | undefined
}

/** One pair for each directory in which an object with several definitions has changed. */
export function environmentPairs([before, after]: readonly [Input, Input]): EnvironmentPairs {
  const repeated = new Set([...repeatedNames(before), ...repeatedNames(after)])
  if (repeated.size === 0) return { pairs: [], left: [] }
  const repeatedIn = (input: Input | undefined): readonly Version[] =>
    (input?.objects ?? [])
      .filter((object) => repeated.has(nameOfObject(object)))
      .map((object) => [nameOfObject(object), networkingOf(object)])

  const oldDirectories = before.directories?.() ?? []
  const newDirectories = after.directories?.() ?? []
  if (oldDirectories.length === 0 || newDirectories.length === 0)
    return { pairs: [], left: changedNames(repeatedIn(before), repeatedIn(after)) }

  const pairs: EnvironmentPairs['pairs'][number][] = []
  const left: string[] = []
  for (const { old, now } of pairDirectories(oldDirectories, newDirectories)) {
    const changed = changedNames(repeatedIn(old), repeatedIn(now))
    if (changed.length === 0) continue
    const directory = now?.directory ?? old?.directory ?? ''
    if (old === undefined || now === undefined || pairs.length === mostPairs) {
      left.push(...changed.map((name) => `${name} in ${directory}`))
      continue
    }
    // Another directory that defines one of these is another environment. Sharing a Namespace does not make it one.
    const defined = [...repeatedIn(old), ...repeatedIn(now)].map(([name]) => name)
    const contested = new Set(defined.filter((name) => !name.startsWith('Namespace ')))
    const oldEnvironment = environmentOf(before, old, directoriesWith(before, contested))
    const newEnvironment = environmentOf(after, now, directoriesWith(after, contested))
    pairs.push({ directory, inputs: [oldEnvironment, newEnvironment] })
  }
  return { pairs, left }
}

/** Two directories are the same one if each is the other's closest: `old/prod` and `new/prod`, but not `new/eu/prod` as well. */
function pairDirectories(oldDirectories: readonly Input[], newDirectories: readonly Input[]): readonly DirectoryPair[] {
  const keptOrAdded = newDirectories.map((now) => {
    const candidate = closestDirectory(now, oldDirectories)
    const isMutual = candidate !== undefined && closestDirectory(candidate, newDirectories) === now
    return { old: isMutual ? candidate : undefined, now }
  })
  const kept = new Set(keptOrAdded.map(({ old }) => old))
  const deleted = oldDirectories.filter((old) => !kept.has(old)).map((old) => ({ old, now: undefined }))
  return [...keptOrAdded, ...deleted]
}

/** A new image is no reason for a comparison. */
function networkingOf(object: KubeObject): unknown {
  const template = podTemplateOf(object)
  if (template === undefined) return [contentOf(object), object.metadata?.labels]
  const { hostNetwork, dnsPolicy, dnsConfig, containers = [] } = template.spec ?? {}
  const isIdle = (object as { spec?: { replicas?: number } }).spec?.replicas === 0
  return [
    template.metadata?.labels,
    hostNetwork,
    dnsPolicy,
    dnsConfig,
    isIdle,
    containers.map(({ ports, args }) => [ports, args]),
  ]
}

/** The directory whose path has the longest end in common with this one's, since the two sides have different roots. */
function closestDirectory({ directory = '' }: Input, candidates: readonly Input[]): Input | undefined {
  let closest: Input | undefined
  let longest = 0
  for (const candidate of candidates) {
    const length = commonEndLength(directory, candidate.directory ?? '')
    if (length <= longest) continue
    closest = candidate
    longest = length
  }
  return closest
}

/** How many of their last components two paths share. A colon ends the revision in `REVISION:PATH`. */
function commonEndLength(path: string, otherPath: string): number {
  const components = path.split(/[/:]/).reverse()
  const otherComponents = otherPath.split(/[/:]/).reverse()
  const firstDifference = components.findIndex((component, at) => component !== otherComponents[at])
  return firstDifference < 0 ? components.length : firstDifference
}
