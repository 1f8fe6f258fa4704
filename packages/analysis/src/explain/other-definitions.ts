// A denial may rest on the last definition of an object that is not on its path, such as a NetworkPolicy that selects
// other Pods, the controller's ConfigMap or a Namespace. This file builds an input for each definition.

import { deepEqual, type KubeObject, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { conflictingDefinitionsOf } from '../cluster/doubt.ts'
import { followConnection } from '../engine/diagnosis.ts'
import { createExplainContext, type EngineOptions } from '../engine/explain-context.ts'
import { decidingHop, type Hop } from '../engine/hop.ts'
import { parseConnectionTarget, type Question } from '../engine/read-question.ts'
import { ArgumentError } from '../errors.ts'
import { changedInput } from '../input/changed-input.ts'
import { directoriesDefining, printObjectRef, routesHost } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { splitIntoEnvironments } from './split-environments.ts'

/** An input with only one definition, which is among `chosen`, of each conflicting object. */
export interface Redefinition {
  readonly input: Input
  readonly chosen: readonly KubeObject[]
}

/** Lists the definitions of each conflicting object. Within one directory, only the last definition counts. */
const conflictsOf = memoizeByIdentity((input: Input): readonly (readonly KubeObject[])[] => {
  const conflicts = [...conflictingDefinitionsOf(input).values()]
  const directories = conflicts.length > 0 ? (input.directories?.() ?? []) : []
  const overridden = new Set(
    directories.flatMap(({ objects }) =>
      [...Map.groupBy(objects, printObjectRef).values()].flatMap((all) => all.slice(0, -1)),
    ),
  )
  return conflicts.map((all) => all.filter((one) => !overridden.has(one))).filter(differ)
})

const differ = (definitions: readonly KubeObject[]): boolean =>
  definitions.some((one) => !deepEqual(one, definitions[0]))

export function hostOf(question: Question): string {
  const { host, hostHeader } = parseConnectionTarget(question)
  return hostHeader ?? host
}

/**
 * Reports whether the environments that `explain` follows have every object, none has conflicting definitions, and each
 * denies after the same stages. A directory without the Service would deny every client.
 */
export async function followsEachDefinition(
  input: Input,
  question: Question,
  options: EngineOptions,
): Promise<boolean> {
  const conflicts = conflictsOf(input)
  if (conflicts.length === 0) return true
  if (redefinesParentDirectory(input)) return false
  const context = createExplainContext(input, options, question)
  const hops = await followConnection(context, question)
  const environments = splitIntoEnvironments(context, hops, hostOf(question))
  const contents = environments.map(({ objects }) => new Set(objects))
  if (
    !input.objects.every((one) => contents.some((objects) => objects.has(one))) ||
    contents.some((objects) => conflicts.some((all) => differ(all.filter((one) => objects.has(one)))))
  )
    return false
  const stages = await Promise.all(environments.map((one) => stagesIn(one, question, options)))
  return stages.every((own) => deepEqual(own, stagesOf(hops)))
}

/** A subdirectory may be applied on top of its parent, and then keeps the parent's other objects. */
const redefinesParentDirectory = memoizeByIdentity((input: Input): boolean => {
  const names = new Set(conflictsOf(input).flat().map(printObjectRef))
  const paths = directoriesDefining(input, names).map(({ directory = '.' }) => directory.replace(/^\.?$/, '.'))
  return paths.some((path) => paths.some((parent) => path !== parent && isBelow(path, parent)))
})

const isBelow = (path: string, parent: string): boolean =>
  parent === '.' ? !/^(?:\.\.|\/)/.test(path) : path.startsWith(`${parent}/`)

const stagesOf = (hops: readonly Hop[]): readonly unknown[] => [
  decidingHop(hops)?.stage,
  ...hops.map(({ stage }) => stage),
]

/** Returns `undefined` if the environment lacks the client. */
async function stagesIn(
  input: Input,
  question: Question,
  options: EngineOptions,
): Promise<readonly unknown[] | undefined> {
  try {
    return stagesOf(await followConnection(createExplainContext(input, options, question), question))
  } catch (error) {
    if (!(error instanceof ArgumentError)) throw error
    return undefined
  }
}

const redefinitionsOf = memoizeByIdentity((_: Input) => new Map<string, readonly Redefinition[]>())

/**
 * Returns an input with the first definition of each conflicting object, one with the second, and so on. An environment
 * in which the host's Ingress or route has another host does not count.
 */
export function listRedefinitions(input: Input, host: string): readonly Redefinition[] {
  const conflicts = conflictsOf(input)
  if (conflicts.length === 0) return []
  const namesHost = (object: KubeObject): boolean => routesHost(object, host)
  const environmentOf = ({ cluster, directory }: Input): string | undefined => cluster ?? directory
  const routing = directoriesDefining(input, new Set(conflicts.flat().filter(namesHost).map(printObjectRef)))
  const serving = routing.filter(({ objects }) => objects.some(namesHost))
  const others = new Set(routing.map(environmentOf)).difference(new Set(serving.map(environmentOf)))
  const [cache, key] = [redefinitionsOf(input), [...others].join()]
  // Each input holds its own indexes and models, so only the latest result is kept.
  if (!cache.has(key)) cache.clear()
  return cache.getOrInsertComputed(key, () => {
    const directories = input.directories?.().filter((one) => others.has(environmentOf(one))) ?? []
    const ignored = new Set(directories.flatMap(({ objects }) => objects))
    const kept = new Set(input.objects.filter((object) => !ignored.has(object)).map(printObjectRef))
    const deleted = [...ignored].filter((object) => !kept.has(printObjectRef(object)))
    const definitions = conflicts.map((all) => all.filter((object) => !ignored.has(object)))
    const count = definitions.reduce((most, { length }) => Math.max(most, length), 0)
    return Array.from({ length: count }, (_, rank) => {
      const apply = definitions.flatMap((all) => all[rank] ?? all.slice(-1))
      const change = { apply, delete: deleted.map((object) => refOf(withDefaultNamespace(object))) }
      return { input: changedInput(input, change), chosen: apply }
    })
  })
}
