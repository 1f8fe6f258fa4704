// Runs one scenario for `kubewire test`. A scenario is a file of assertions about a cluster, and its `area` is what it
// tests: DNS, proxy, ingress or connections. The result of one assertion is called a probe.
//
// The cluster's objects come from the scenario's `cluster` key, the manifests that it lists, or an environment: a named
// set of manifests and settings in the project's kubewire.yaml.

import { dirname, isAbsolute, join } from 'node:path'
import { ArgumentError } from '@kubewire/analysis/errors'
import type { ScenarioFileResult } from '@kubewire/analysis/internal'
import { isUnreadableInput } from '@kubewire/analysis/internal'
import { chooseEnvironment, type Environment, readNearestConfig } from '@kubewire/manifests/internal'
import { object, parse, partial } from 'valibot'
import type { ParsedCase } from '../cases/read-case.ts'
import { commonFileKeys } from '../cases/schemas/common.ts'
import { InputError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { writeStderrLines } from '../output/output.ts'
import type { ClusterLoader } from './load-scenario-cluster.ts'

const { cluster, complete, podCidr, reviewed } = commonFileKeys
const clusterKeys = partial(object({ cluster, complete, podCidr, private: commonFileKeys.private, reviewed }))

/**
 * Runs a scenario. An unexpected error while evaluating it, or a scenario without assertions, gives one failed probe.
 *
 * @throws InputError when one of its manifests cannot be read, or an assertion is malformed
 */
export async function runCase(scenario: ParsedCase, load: ClusterLoader, output: Output): Promise<ScenarioFileResult> {
  const { file, area, manifestPaths } = scenario
  const environment = findEnvironment(scenario)
  const startMs = performance.now()
  const { about } = file.data
  const paths = manifestPaths.map((path) => (isAbsolute(path) ? path : join(dirname(file.path), path)))
  const { input, clusterWith } = paths.length > 0 || environment ? await load(paths, environment) : {}
  const unreadable = input?.problems.find(isUnreadableInput)
  if (unreadable !== undefined) {
    const { position, message } = unreadable
    const location = position === undefined ? file.path : `${position.file}:${position.line}`
    throw new InputError(`${location}: ${message}`)
  }
  const resultOf = (probes: ScenarioFileResult['probes']): ScenarioFileResult => ({
    path: file.path,
    ...(typeof about === 'string' ? { about } : {}),
    probes:
      probes.length > 0 ? probes : [{ probe: 'file', outcome: 'failed', detail: 'the scenario has no assertions' }],
    durationMs: Math.round(performance.now() - startMs),
  })
  try {
    const own = parse(clusterKeys, file.data)
    const joined = (list: 'private' | 'reviewed'): string[] => [...(environment?.[list] ?? []), ...(own[list] ?? [])]
    const keys = { complete: environment?.complete, ...own, private: joined('private'), reviewed: joined('reviewed') }
    const manifests = clusterWith?.(keys)
    const onNote = (note: string): void => writeStderrLines(output, [`${file.path}: ${note}`])
    return resultOf(await area.run(file, { manifests, environment, onNote }))
  } catch (error) {
    if (error instanceof ArgumentError) throw new InputError(`${file.path}: ${error.message}`)
    return resultOf([
      { probe: 'file', outcome: 'failed', detail: error instanceof Error ? error.message : String(error) },
    ])
  }
}

/**
 * Returns the environment of kubewire.yaml that the scenario names. A scenario that names none and has no objects of
 * its own gets the only environment of the nearest kubewire.yaml, if that file exists.
 */
function findEnvironment({ file, manifestPaths, environmentName: name }: ParsedCase): Environment | undefined {
  const hasOwnObjects = manifestPaths.length > 0 || 'cluster' in file.data
  if (name === undefined && hasOwnObjects) return undefined
  const config = readNearestConfig(dirname(file.path))
  if (config === undefined && name !== undefined)
    throw new InputError(
      `${file.path}: found no kubewire.yaml for the environment ${name} in its directory, or above it in a Git repository`,
    )
  return config && chooseEnvironment(config, name)
}
