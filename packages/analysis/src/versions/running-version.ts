// Detects the running version of ingress-nginx, CoreDNS or kube-proxy, and selects and formats the entries of
// `versionChanges` that apply to it. Each entry describes a behaviour (`was`) that the versions from `since` up to, but
// excluding, `until` have and that Kubewire does not.

import { type KubeObject, type ObjectRef, printRef, quoteFound, refOf } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { ArgumentError } from '../errors.ts'
import { type ReplacedProgram, type VersionChange, versionChanges } from './version-changes.ts'

/** A version such as `1.11.8`, and the object, file or flag that it came from. */
export interface RunningVersion {
  readonly number: string
  readonly source: ObjectRef
}

/**
 * A version change and its fix, as text. `objects` lists the affected objects, and is empty if the change affects the
 * whole program.
 */
export interface UpgradeAdvice {
  readonly change: string
  readonly fix: string
  /** The ConfigMap key or flag that `fix` sets. */
  readonly setting?: string
  readonly objects: readonly string[]
}

/** Matches each program's container image and captures its version. `-a\w+64` is a suffix like `-amd64` or `-arm64`. */
const imagePatterns: { readonly [P in ReplacedProgram]: RegExp } = {
  'ingress-nginx': /(?:ingress-nginx[/_.-]|nginx-ingress-)controller[\w-]*:v?([01]\.\d+(?:\.\d+)?)/,
  CoreDNS: /coredns:v?(1\.\d+\.\d+)/,
  'kube-proxy': /kube-proxy(?:-a\w+64)?:v?(1\.\d+\.\d+)/,
}

/**
 * Returns the version in `flagValue` (the value of `--running-version`), or else the versions in the program's image
 * tags, oldest first.
 *
 * @throws ArgumentError if `flagValue` is neither empty nor a version
 */
export function detectRunningVersions(
  program: ReplacedProgram,
  objects: readonly KubeObject[],
  flagValue = '',
): readonly RunningVersion[] {
  const number = /^v?([01]\.\d+(?:\.\d+)?)(?:[-+].*)?$/.exec(flagValue)?.[1]
  if (number !== undefined) return [{ number, source: { kind: 'Flag', name: '--running-version' } }]
  if (flagValue !== '')
    throw new ArgumentError(`expected --running-version as in the image of ${program}, found ${quoteFound(flagValue)}`)
  const versions = objects.flatMap((object) => {
    const tag = imagePatterns[program].exec(JSON.stringify(podTemplateOf(object)?.spec?.containers ?? []))?.[1]
    return tag === undefined ? [] : { number: tag, source: refOf(object, object.kind ?? '') }
  })
  return versions.sort((a, b) => compareVersions(a.number, b.number))
}

function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true })
}

/** Reports whether a version is at least `since` and lower than `until`. */
export function isVersionInRange(
  { number }: RunningVersion,
  { since = '0', until }: Pick<VersionChange, 'since' | 'until'>,
): boolean {
  return compareVersions(number, since) >= 0 && (until === undefined || compareVersions(number, until) < 0)
}

/**
 * Returns the changes that apply to a version and whose `appliesIf` pattern, if they have one, matches the
 * configuration. If the version is unknown, only the configuration is checked.
 */
export function applicableVersionChanges(
  program: ReplacedProgram,
  version: RunningVersion | undefined,
  configuration: string,
): readonly VersionChange[] {
  return versionChanges[program].filter(
    (change) => (!version || isVersionInRange(version, change)) && (change.appliesIf?.test(configuration) ?? true),
  )
}

/** Prints a version with its source, for example `CoreDNS 1.11.4, according to Pod kube-system/coredns-0`. */
export function printVersion(program: ReplacedProgram, version: RunningVersion | undefined): string {
  return version === undefined
    ? `the version of ${program} is not known; pass --running-version to see what has changed since`
    : `${program} ${version.number}, according to ${printRef(version.source)}`
}

/** Turns an entry of `versionChanges` into a description and a fix. */
export function buildUpgradeAdvice(
  { since, until, was, setting, risk, fix = '' }: VersionChange,
  objects: readonly string[] = [],
): UpgradeAdvice {
  const change = `${since ? `from ${since} and ` : ''}${until ? `before ${until}` : 'in every version'}, ${was}`
  if (setting === undefined) return { change, fix, objects }
  const [name, value] = setting
  const step = name.startsWith('--') ? `pass ${name}=${value}` : `set ${name}: "${value}" in the ConfigMap`
  return { change, fix: `${step} (risk: ${risk})`, setting: name, objects }
}

/** Prints the change, the affected objects and the fix on one line. */
export function printUpgradeAdvice({ change, fix, objects }: UpgradeAdvice): string {
  return `${change}${objects.length > 0 ? ` (${objects.join(', ')})` : ''}. To do: ${fix}`
}
