// Applies to a scenario's objects the settings that every kind of scenario accepts, and the subdirectories of its
// `manifests` that were not read.

import { type ConfigMap, deepEqual, type KubeObject, printRef } from '@kubewire/kube-model'
import type { ProbeResult } from '@kubewire/kube-model/cases'
import { controllerOptionsOfArgs } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { type KnownObjects, subdirectoryDoubt } from '../cluster/doubt.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import type { CheckedCluster } from '../explain/checks.ts'
import { printObjectRef } from '../input/environments.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { applyDoubt, changedInput, pathOf } from './stages.ts'

/** A subdirectory that was not read. */
export interface UnreadSubdirectory {
  readonly directory: string
  /** Its plain manifests. */
  readonly input: Input
  /** True if it also has a chart, or networking objects in a kustomization, a release or an unreadable file. */
  readonly hasOtherSources: boolean
  readonly hasNetworkingObjects: boolean
}

export interface ScenarioCluster extends KnownObjects {
  readonly private?: readonly string[] | undefined
  /** The input with the plain manifests of the subdirectories. A result stands only if it is the same with each. */
  readonly withSubdirectories: readonly { readonly directory: string; readonly input: Input }[]
}

interface ClusterKeys {
  readonly cluster?: readonly KubeObject[] | undefined
  readonly complete?: boolean | undefined
  readonly private?: readonly string[] | undefined
  readonly podCidr?: string | undefined
}

export function buildScenarioCluster(
  manifests: Input,
  { cluster: apply, complete = false, private: privateNames, podCidr }: ClusterKeys,
  subdirectories: readonly UnreadSubdirectory[] = [],
): ScenarioCluster {
  const read = new Map(manifests.objects.map((object) => [printObjectRef(object), object]))
  const redefines = (object: KubeObject): boolean => !deepEqual(read.get(printObjectRef(object)) ?? object, object)
  const unreadSubdirectories = subdirectories
    .filter((one) => one.hasOtherSources || (one.hasNetworkingObjects && one.input.objects.some(redefines)))
    .map(({ directory }) => directory)
  const withKeys = (input: Input): Input => ({
    ...changedInput(input, { apply }),
    unreadSubdirectories,
    ...(podCidr !== undefined && { podCidrs: podCidr.split(',').map((text) => text.trim()) }),
  })
  const additions = subdirectories
    .map(({ directory, input }) => ({
      directory,
      objects: input.objects.filter((object) => !read.has(printObjectRef(object))),
      problems: input.problems.filter(({ code, object }) => code === 'CLI_REFUSED' && !read.has(printRef(object))),
    }))
    .filter(({ objects }) => objects.length > 0)
  const withSubdirectories = deployableTogether(additions).map((together) => {
    const added = changedInput(manifests, { apply: together.flatMap(({ objects }) => objects) })
    const problems = [...added.problems, ...together.flatMap((one) => one.problems)]
    return {
      directory: together.map(({ directory }) => directory).join(' or '),
      input: withKeys({ ...added, problems }),
    }
  })
  return { input: withKeys(manifests), isComplete: complete, private: privateNames, withSubdirectories }
}

/** Returns all directories as one group. If some define an object differently, each of those gets a group with the rest. */
function deployableTogether<T extends { readonly objects: readonly KubeObject[] }>(
  directories: readonly T[],
): readonly (readonly T[])[] {
  const definitions = directories.flatMap((directory) => directory.objects.map((object) => ({ directory, object })))
  const conflicting = new Set(
    [...Map.groupBy(definitions, ({ object }) => printObjectRef(object)).values()]
      .filter((group) => group.some(({ object }) => !deepEqual(object, group[0]?.object)))
      .flatMap((group) => group.map(({ directory }) => directory)),
  )
  const rest = directories.filter((directory) => !conflicting.has(directory))
  return [rest, ...[...conflicting].map((directory) => [directory, ...rest])].filter(({ length }) => length > 0)
}

/** Runs queries, flows or requests, and leaves each assertion undecided whose outcome a subdirectory changes. */
export async function runWithSubdirectories(
  cluster: ScenarioCluster | undefined,
  run: (manifests: KnownObjects | undefined) => Promise<readonly ProbeResult[]>,
): Promise<readonly ProbeResult[]> {
  const unchanged = await run(cluster)
  let results = unchanged
  for (const { directory, input } of cluster?.withSubdirectories ?? []) {
    const others = await run({ input, isComplete: cluster?.isComplete === true })
    // One assertion may have several results.
    const outcomesOf = (all: readonly ProbeResult[]) => Map.groupBy(all, ({ probe }) => pathOf(probe))
    const [own, changed] = [outcomesOf(unchanged), outcomesOf(others)]
    results = results.map((result) => {
      const outcomes = [own, changed].map((byPath) => byPath.get(pathOf(result.probe))?.map(({ outcome }) => outcome))
      return deepEqual(outcomes[0], outcomes[1])
        ? result
        : applyDoubt(result, [subdirectoryDoubt(directory, 'change the result')])
    })
  }
  return results
}

/** Returns the options of a scenario's flags, without the ports, which only a running controller needs. */
export function optionsOfScenarioFlags(flags: readonly string[]): IngressOptions {
  const { httpPort: _http, httpsPort: _https, ...options } = controllerOptionsOfArgs(flags)
  const assumedClasses = flags.flatMap((flag) => /^--gateway-class=(.+)/.exec(flag)?.[1] ?? [])
  return { ...options, ...(assumedClasses.length > 0 && { gateway: { ...offlineGatewayOptions, assumedClasses } }) }
}

/** Holds a scenario's `configMap` if the controller names no ConfigMap. */
export const scenarioConfigMap = 'kubewire-test/ingress-config'

export function configMapsOf(key: string, data: ConfigMap['data']): readonly ConfigMap[] {
  const [namespace = '', name = ''] = key.split('/')
  return data ? [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data }] : []
}

/** Returns the cluster for a scenario's connections. `config` overrides keys of the controller's ConfigMap. */
export function resolveConnectionScenario(
  { input, isComplete, private: privateNames, withSubdirectories }: ScenarioCluster,
  ingress: IngressOptions,
  config: ConfigMap['data'],
): CheckedCluster {
  const configure = (objects: Input): CheckedCluster => {
    const options = { isComplete, private: privateNames, ingress, syntax: 'scenario' } as const
    if (config === undefined) return { input: objects, options }
    const { options: flags, effective } = resolveCluster(objects, options).controller()
    const configMap = flags.configMap || scenarioConfigMap
    return {
      input: changedInput(objects, { apply: configMapsOf(configMap, { ...effective.config, ...config }) }),
      options: { ...options, ingress: { ...ingress, configMap } },
    }
  }
  return {
    ...configure(input),
    withSubdirectories: withSubdirectories.map((other) => ({ ...other, ...configure(other.input) })),
  }
}
