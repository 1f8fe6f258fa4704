// Reports changes to the ConfigMaps, environment variables and flags of applications, whose effect `diff` cannot
// evaluate. The result has two lists. `harmless` names the changed ConfigMaps, because most settings do not affect who
// can access an application. `mayAffectAccess` names the changed settings whose names suggest access control, such as
// `BASIC_AUTH`. A ConfigMap can appear in both.

import { type ConfigMap, deepEqual, type KubeObject, type Secret } from '@kubewire/kube-model'
import { podTemplateOf, withApiDefaults } from '@kubewire/kube-model/infer'
import { digestOf, leafDigests, parseYamlOrKeepText } from '../../input/digest.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { predecessorsOf } from '../samples/predecessors.ts'
import { accessSettingNames, looksLikeAccessControl } from './access-words.ts'
import {
  type ChangedValues,
  compareDigests,
  type DigestsByPath,
  type NamedDigests,
  titledListLines,
} from './compare-digests.ts'
import { createProxyConfigMapFilter, nameWithoutKustomizeHash } from './known-proxies.ts'
import { hasUnresolvedReferrer } from './unresolved-references.ts'
import { comparableContentOf } from './whole-objects.ts'

/**
 * Returns the report lines for changed application settings.
 *
 * @param reportedSubjects - the headings under which `diff` already reports changes. A ConfigMap that is named by one
 *   of them is skipped.
 */
export function applicationSettingChanges(
  [before, after]: readonly [Input, Input],
  reportedSubjects: ReadonlySet<string>,
): ChangedValues {
  const configuresProxy = createProxyConfigMapFilter([...before.objects, ...after.objects])
  const oldMaps = configMapsOf(before)
  const changedConfigMaps = [...configMapsOf(after)].flatMap(([name, newMap]) => {
    const oldMap = oldMaps.get(name)
    if (
      oldMap === undefined ||
      reportedSubjects.has(name) ||
      deepEqual(comparableContentOf(oldMap), comparableContentOf(newMap))
    )
      return []
    // A ConfigMap that configures a proxy or network plugin is reported separately, by report-lines.ts.
    return [oldMap, newMap].some(configuresProxy) ? [] : { name, oldMap, newMap }
  })
  const workloads = pairWorkloads(before, after)
  // A `NamedDigests` is an object's name, with a digest of each of its values by path.
  const oldSettings = [
    ...changedConfigMaps.map(({ name, oldMap }): NamedDigests => [name, configMapAccessDigests(oldMap, after)]),
    ...workloads.map(({ name, before }): NamedDigests => [name, containerAccessDigests(before)]),
    ...passwordFilesOfSecretsInBoth(before, after),
  ]
  const newSettings = [
    ...changedConfigMaps.map(({ name, newMap }): NamedDigests => [name, configMapAccessDigests(newMap, after)]),
    ...workloads.map(({ name, after }): NamedDigests => [name, containerAccessDigests(after)]),
    ...passwordFilesOfSecretsInBoth(after, before),
  ]
  const { mayAffectAccess } = compareDigests(oldSettings, newSettings, before.harmlessValues)
  return {
    mayAffectAccess: titledListLines('settings of applications that may decide who gets in', mayAffectAccess),
    harmless: titledListLines(
      'the effect of changed ConfigMaps on their applications',
      changedConfigMaps.map(({ name }) => name).sort(),
    ),
    // The user is not advised to ignore any of these settings, because they may control access.
    suggestedHarmlessPaths: [],
  }
}

function configMapsOf({ objects }: Input): ReadonlyMap<string, ConfigMap> {
  return new Map(objects.filter(({ kind }) => kind === 'ConfigMap').map((one) => [nameWithoutKustomizeHash(one), one]))
}

/**
 * Returns the htpasswd files of each Secret that `other` also contains. Other keys, such as `AUTH_TOKEN`, mostly hold
 * the application's own credentials. If the login of an unresolved route uses the Secret, all keys count but
 * those of a server's certificate.
 */
function passwordFilesOfSecretsInBoth(input: Input, other: Input): readonly NamedDigests[] {
  const secretsOf = ({ objects }: Input): readonly KubeObject[] => objects.filter(({ kind }) => kind === 'Secret')
  const namesInOtherInput = new Set(secretsOf(other).map(nameWithoutKustomizeHash))
  return [...Map.groupBy(secretsOf(input), nameWithoutKustomizeHash)]
    .filter(([name]) => namesInOtherInput.has(name))
    .map(([name, definitions]) => {
      const entries = definitions.map(withApiDefaults).flatMap(({ data }: Secret) => Object.entries(data ?? {}))
      const isForLogin = definitions.some((one) => [input, other].some((side) => hasUnresolvedReferrer(side, one)))
      const counts = (key: string): boolean => /htpasswd/i.test(key) || (isForLogin && !/^tls\.(?:crt|key)$/.test(key))
      const files = [...Map.groupBy(entries, ([key]) => key)].filter(([key]) => counts(key))
      return [name, Object.fromEntries(files.map(([key, versions]) => [key, digestOf(versions)]))]
    })
}

/** Returns the old and the new definitions of each workload that both sides have, or that has a predecessor. */
function pairWorkloads(
  before: Input,
  after: Input,
): readonly { readonly name: string; readonly before: readonly KubeObject[]; readonly after: readonly KubeObject[] }[] {
  const byName = ({ objects }: Input): ReadonlyMap<string, readonly KubeObject[]> =>
    Map.groupBy(objects.filter(podTemplateOf), printObjectRef)
  const oldByName = byName(before)
  return [...byName(after)].flatMap(([name, definitions]) => {
    const old = oldByName.get(name) ?? oldByName.get(predecessorsOf(before)(after).get(name) ?? '')
    return old ? { name, before: old, after: definitions } : []
  })
}

/**
 * Returns digests of the variables and flags whose names suggest access control, keyed by paths such as
 * `env.BASIC_AUTH` and `args.--anonymous-auth`. Values of several containers with the same path are combined.
 */
function containerAccessDigests(definitions: readonly KubeObject[]): DigestsByPath {
  const digests: Record<string, string> = {}
  const add = (path: string, value: unknown): void => {
    if (looksLikeAccessControl(path)) digests[path] = digestOf([digests[path], value])
  }
  const containers = definitions.flatMap((one) => podTemplateOf(one)?.spec?.containers ?? [])
  for (const { env, command, args } of containers) {
    // These fields are not validated when a manifest is read, so they may have any type.
    for (const variable of [env ?? []].flat()) add(`env.${variable?.name}`, variable)
    let flag = ''
    for (const arg of [command ?? [], args ?? []].flat().map(String)) {
      // An argument that is not a flag is the value of the preceding flag.
      flag = /^-[\w.-]+/.exec(arg)?.[0] ?? flag
      add(`args.${flag}`, arg)
    }
  }
  return digests
}

/**
 * Returns digests of a ConfigMap's settings whose names suggest access control. The ingress controller's own access
 * settings (`accessSettingNames`) are skipped, because `diff` simulates their effect. It cannot do so for a route or
 * Gateway that lacks the value of a variable, so all keys count if one of those names the ConfigMap.
 */
function configMapAccessDigests(configMap: ConfigMap, input: Input): DigestsByPath {
  const { data } = configMap
  if (hasUnresolvedReferrer(input, configMap)) return leafDigests(data ?? {})
  return Object.fromEntries(
    Object.entries(data ?? {})
      .filter(([key]) => !accessSettingNames.has(key))
      .flatMap(([key, text]) => splitIntoSettingDigests(key, String(text)))
      .filter(([path]) => looksLikeAccessControl(path)),
  )
}

/**
 * Splits the value of one ConfigMap key into settings. The value may be a scalar, a YAML or JSON file, or lines that
 * each start with a name, optionally in INI or TOML sections.
 */
function splitIntoSettingDigests(key: string, text: string): readonly (readonly [path: string, digest: string])[] {
  const parsed = /\.(?:ya?ml|json)$/.test(key) ? parseYamlOrKeepText(text) : text
  if (typeof parsed !== 'string')
    return Object.entries(leafDigests(parsed)).map(([path, digest]) => [`${key}.${path}`, digest])
  if (!text.includes('\n')) return [[key, digestOf(text)]]
  const digests = new Map<string, string>()
  let section = key
  for (const line of text.split('\n').map((one) => one.trim())) {
    if (line === '' || /^[#;]/.test(line)) continue
    const heading = /^\[\[?([\w.-]+)\]\]?$/.exec(line)?.[1]
    if (heading !== undefined) {
      section = `${key}.${heading}`
      continue
    }
    const name = /^([\w.-]+)[\s:=]/.exec(line)?.[1]
    // In the key `app.ini`, `enabled = true` under `[auth]` has the path `app.ini.auth.enabled`. A line without a name
    // gets the path of its section. Lines with the same path are combined into one digest.
    const path = name === undefined ? section : `${section}.${name}`
    digests.set(path, digestOf([digests.get(path), line]))
  }
  return [...digests]
}
