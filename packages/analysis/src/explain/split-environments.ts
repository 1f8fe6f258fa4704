// Splits the input of `explain` into *environments*: directories, such as the overlays for staging and production, that
// each define their own version of an object on the connection's path. explain.ts follows the connection in each.
// `hops` are the steps of that path, as found in the whole input.

import { type KubeObject, printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { ExplainContext } from '../engine/explain-context.ts'
import type { Hop } from '../engine/hop.ts'
import {
  buildEnvironmentInput,
  directoriesDefining,
  duplicateObjectRefs,
  printObjectRef,
  routesHost,
} from '../input/environments.ts'
import type { Input } from '../input/input.ts'

/**
 * Returns the input of each environment if several directories define an object on the path or for
 * the host. Otherwise returns an empty list.
 */
export function splitIntoEnvironments(
  { input, notes, options }: ExplainContext,
  hops: readonly Hop[],
  host: string,
): readonly Input[] {
  const repeated = duplicateObjectRefs(input)
  if (repeated.size === 0) return []
  const namesHost = (object: KubeObject): boolean => routesHost(object, host)
  const names = [
    ...hops.flatMap(({ objects }) => objects.map(printRef)),
    ...input.objects.filter(namesHost).map(printObjectRef),
  ]
  const relevantRepeatedNames = new Set(names.filter((name) => repeated.has(name)))
  if (relevantRepeatedNames.size === 0) return []
  notes.add(
    `defined more than once: ${[...relevantRepeatedNames].join(', ')}; within one directory, the last definition is used`,
  )
  // Each directory is an `Input` of its own, with only the objects that it defines.
  const definingDirectories = directoriesDefining(input, relevantRepeatedNames)
  if (definingDirectories.length < 2) return []
  const chosen = chooseDirectories(definingDirectories, namesHost)
  notes.add(`their directories: ${chosen.map(({ directory }) => directory).join(', ')}`)
  // Each environment omits the other directories that define the same objects. It keeps unrelated directories, because
  // an Ingress, for example, may be in a directory of its own.
  const conflictingDirectories = (one: Input): readonly Input[] =>
    directoriesDefining(
      input,
      new Set(one.objects.map(printObjectRef).filter((name) => relevantRepeatedNames.has(name))),
    )
  const build = options.reusesEnvironments ? reuseEnvironmentInput : buildEnvironmentInput
  return chosen.map((one) => build(input, one, conflictingDirectories(one)))
}

/** Each kept environment holds its own indexes and models, so their number is limited. */
const maxKeptEnvironments = 32

const keptEnvironmentsOf = memoizeByIdentity((_: Input) => new Map<string, Input>())

/** Like `buildEnvironmentInput`, but keeps the most recently used results. */
function reuseEnvironmentInput(input: Input, chosen: Input, conflicting: readonly Input[]): Input {
  const kept = keptEnvironmentsOf(input)
  const key = JSON.stringify([chosen, ...conflicting].map(({ directory }) => directory))
  const environment = kept.get(key) ?? buildEnvironmentInput(input, chosen, conflicting)
  kept.delete(key)
  kept.set(key, environment)
  const [oldest = ''] = kept.keys()
  if (kept.size > maxKeptEnvironments) kept.delete(oldest)
  return environment
}

/**
 * Prefers the directories whose Ingresses or routes name the host. If there are none, takes all, but only one for each
 * target cluster.
 */
function chooseDirectories(
  definingDirectories: ReturnType<typeof directoriesDefining>,
  namesHost: (object: KubeObject) => boolean,
): ReturnType<typeof directoriesDefining> {
  const onePerCluster = [...new Map(definingDirectories.map((one) => [one.cluster ?? one.directory, one])).values()]
  const directoriesWithHost = definingDirectories.filter(({ objects }) => objects.some(namesHost))
  return directoriesWithHost.length > 0 ? directoriesWithHost : onePerCluster
}
