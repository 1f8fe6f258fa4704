// The ConfigMaps of applications. Their effect is not known, so each changed one is named. Most hold nothing about
// access, so only a setting whose name suggests it counts as a change that was not compared.

import { type ConfigMap, deepEqual } from '@kubewire/kube-model'
import { digestOf, leafDigests, meaningOf } from '../../input/digest.ts'
import type { Input } from '../../input/input.ts'
import { type ChangedValues, changedValues, listed, type Valued } from './changed-values.ts'
import { accessKeys } from './may-be-harmless.ts'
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
    changed.map(({ name, was }) => [name, accessSettings(was)]),
    changed.map(({ name, is }) => [name, accessSettings(is)]),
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

const accessWords =
  /\b(?:auth[nz]?|authenticat\w+|authoriz\w+|anonymous|oidc|login|acl|hba|rbac|cors|trusted|(?:allow|deny|white|black) ?list|(?:allow|allowed|deny|permit) (?:users|groups|hosts|origins|ips|from|empty))\b/i

/** The keys of the ingress controller are left to its simulation. */
function accessSettings({ data }: ConfigMap): Valued[1] {
  const wordsOf = (path: string): string => path.replaceAll(/(?<=[a-z])(?=[A-Z])|[\W_]+/g, ' ')
  return Object.fromEntries(
    Object.entries(data ?? {})
      .filter(([key]) => !accessKeys.has(key))
      .flatMap(([key, text]) => settingsIn(key, String(text)))
      .filter(([path]) => accessWords.test(wordsOf(path))),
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
