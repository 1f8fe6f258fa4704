// The ConfigMaps, variables and flags of applications, whose effect is not known. Each changed ConfigMap is named. Most
// settings are not about access, so only one whose name suggests it counts as a change that was not compared.

import { type ConfigMap, deepEqual, groupBy, type KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { digestOf, leafDigests, meaningOf } from '../../input/digest.ts'
import { nameOfObject } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { type ChangedValues, changedValues, listed, type Valued } from './changed-values.ts'
import { accessKeys, suggestsAccess } from './may-be-harmless.ts'
import { contentOf } from './not-modelled.ts'
import { configMapName, configuresProxy } from './uncompared.ts'

/** @param compared - the subjects of the changes that a model has shown */
export function applicationChanges(
  [before, after]: readonly [Input, Input],
  compared: ReadonlySet<string>,
): ChangedValues {
  const old = configMapsOf(before)
  const changed = [...configMapsOf(after)].flatMap(([name, is]) => {
    const was = old.get(name)
    if (was === undefined || compared.has(name) || deepEqual(contentOf(was), contentOf(is))) return []
    return [was, is].some(configuresProxy) ? [] : { name, was, is }
  })
  const { differing } = changedValues(
    [...changed.map(({ name, was }): Valued => [name, accessSettings(was)]), ...keptWorkloads(before, after)],
    [...changed.map(({ name, is }): Valued => [name, accessSettings(is)]), ...keptWorkloads(after, before)],
    before.harmlessValues,
  )
  return {
    differing: listed('settings of applications that may decide who gets in', differing),
    harmless: listed('the effect of changed ConfigMaps on their applications', changed.map(({ name }) => name).sort()),
    paths: [],
  }
}

function configMapsOf({ objects }: Input): ReadonlyMap<string, ConfigMap> {
  return new Map(objects.filter(({ kind }) => kind === 'ConfigMap').map((one) => [configMapName(one), one]))
}

/** The workloads that the other side has too. */
function keptWorkloads({ objects }: Input, other: Input): readonly Valued[] {
  const isWorkload = (object: KubeObject): boolean => podTemplateOf(object) !== undefined
  const kept = new Set(other.objects.filter(isWorkload).map(nameOfObject))
  return [...groupBy(objects.filter(isWorkload), nameOfObject)]
    .filter(([name]) => kept.has(name))
    .map(([name, definitions]) => [name, containerSettings(definitions)])
}

/** By paths such as `env.BASIC_AUTH` and `args.--anonymous-auth`. Several containers may have the same path. */
function containerSettings(definitions: readonly KubeObject[]): Valued[1] {
  const digests: Record<string, string> = {}
  const add = (path: string, value: unknown): void => {
    if (suggestsAccess(path)) digests[path] = digestOf([digests[path], value])
  }
  const containers = definitions.flatMap((one) => podTemplateOf(one)?.spec?.containers ?? [])
  for (const { env, command, args } of containers) {
    // Reading a manifest does not check these fields, so they may have any shape.
    for (const variable of [env ?? []].flat()) add(`env.${variable?.name}`, variable)
    let flag = ''
    for (const word of [command ?? [], args ?? []].flat().map(String)) {
      flag = /^-[\w.-]+/.exec(word)?.[0] ?? flag
      add(`args.${flag}`, word)
    }
  }
  return digests
}

/** The keys of the ingress controller are left to its simulation. */
function accessSettings({ data }: ConfigMap): Valued[1] {
  return Object.fromEntries(
    Object.entries(data ?? {})
      .filter(([key]) => !accessKeys.has(key))
      .flatMap(([key, text]) => settingsIn(key, String(text)))
      .filter(([path]) => suggestsAccess(path)),
  )
}

/** One key holds a value, a YAML or JSON file, or lines that each begin with a name, perhaps in INI or TOML sections. */
function settingsIn(key: string, text: string): readonly (readonly [path: string, digest: string])[] {
  const meaning = /\.(?:ya?ml|json)$/.test(key) ? meaningOf(text) : text
  if (typeof meaning !== 'string')
    return Object.entries(leafDigests(meaning)).map(([path, digest]) => [`${key}.${path}`, digest])
  if (!text.includes('\n')) return [[key, digestOf(text)]]
  const digests = new Map<string, string>()
  let section = key
  for (const line of text.split('\n').map((one) => one.trim())) {
    const [, heading, name] = /^\[\[?([\w.-]+)\]\]?$|^([\w.-]+)[\s:=]/.exec(line) ?? []
    if (heading !== undefined) section = `${key}.${heading}`
    if (line === '' || /^[#;]/.test(line) || heading !== undefined) continue
    const path = name === undefined ? section : `${section}.${name}`
    digests.set(path, digestOf([digests.get(path), line]))
  }
  return [...digests]
}
