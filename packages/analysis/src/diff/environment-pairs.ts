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

/** One pair for each directory in which an object with several definitions has changed. */
export function environmentPairs([before, after]: readonly [Input, Input]): EnvironmentPairs {
  const repeated = new Set([...repeatedNames(before), ...repeatedNames(after)])
  const versions = (input: Input | undefined): readonly Version[] =>
    (input?.objects ?? [])
      .filter((one) => repeated.has(nameOfObject(one)))
      .map((one) => [nameOfObject(one), networkingOf(one)])
  if (repeated.size === 0) return { pairs: [], left: [] }
  const [old, now] = [before.directories?.() ?? [], after.directories?.() ?? []]
  if (old.length === 0 || now.length === 0) return { pairs: [], left: changedNames(versions(before), versions(after)) }
  const twins = now.map((is) => {
    const was = closest(is, old)
    return { is, was: was && closest(was, now) === is ? was : undefined }
  })
  const gone = old.filter((was) => !twins.some((one) => one.was === was)).map((was) => ({ was, is: undefined }))
  const pairs: EnvironmentPairs['pairs'][number][] = []
  const left: string[] = []
  for (const { was, is } of [...twins, ...gone]) {
    const changed = changedNames(versions(was), versions(is))
    if (changed.length === 0) continue
    const { directory = '' } = is ?? was ?? {}
    if (was === undefined || is === undefined || pairs.length === mostPairs)
      left.push(...changed.map((name) => `${name} in ${directory}`))
    else {
      const names = new Set(
        [...versions(was), ...versions(is)].map(([name]) => name).filter((name) => !name.startsWith('Namespace ')),
      )
      const inputs = [
        environmentOf(before, was, directoriesWith(before, names)),
        environmentOf(after, is, directoriesWith(after, names)),
      ] as const
      pairs.push({ directory, inputs })
    }
  }
  return { pairs, left }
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
function closest({ directory = '' }: Input, others: readonly Input[]): Input | undefined {
  const parts = directory.split(/[/:]/).reverse()
  const shared = others.map((other) => {
    const theirs = (other.directory ?? '').split(/[/:]/).reverse()
    const at = parts.findIndex((part, index) => part !== theirs[index])
    return at < 0 ? parts.length : at
  })
  const most = Math.max(...shared)
  return most > 0 ? others[shared.indexOf(most)] : undefined
}
