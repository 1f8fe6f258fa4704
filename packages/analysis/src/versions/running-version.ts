// Which version of a program runs, and what the table of changes says about it.

import { type KubeObject, type ObjectRef, printRef, quoteFound, refOf } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { ArgumentError } from '../errors.ts'
import { type Program, type VersionChange, versionChanges } from './version-changes.ts'

/** A version such as `1.11.8`, and where it was found. */
export interface RunningVersion {
  readonly number: string
  readonly source: ObjectRef
}

/** A change in words, with the objects that it affects; none if it affects the whole program. */
export interface Advice {
  readonly change: string
  readonly fix: string
  /** The key or flag that `fix` sets. */
  readonly setting?: string
  readonly objects: readonly string[]
}

const images: { readonly [P in Program]: RegExp } = {
  'ingress-nginx': /(?:ingress-nginx[/-]|nginx-ingress-)controller[\w-]*:v?([01]\.\d+(?:\.\d+)?)/,
  CoreDNS: /coredns:v?(1\.\d+\.\d+)/,
  'kube-proxy': /kube-proxy(?:-a\w+64)?:v?(1\.\d+\.\d+)/,
}

/**
 * The given version, or else those of the program's images, the oldest first.
 *
 * @throws ArgumentError when the given text is not a version
 */
export function runningVersions(
  program: Program,
  objects: readonly KubeObject[],
  given = '',
): readonly RunningVersion[] {
  const number = /^v?([01]\.\d+(?:\.\d+)?)(?:[-+].*)?$/.exec(given)?.[1]
  if (number !== undefined) return [{ number, source: { kind: 'Flag', name: '--running-version' } }]
  if (given !== '')
    throw new ArgumentError(`expected --running-version as in the image of ${program}, found ${quoteFound(given)}`)
  const found = objects.flatMap((object) => {
    const tag = images[program].exec(JSON.stringify(podTemplateOf(object)?.spec?.containers ?? []))?.[1]
    return tag === undefined ? [] : { number: tag, source: refOf(object, object.kind ?? '') }
  })
  return found.sort((a, b) => compareVersions(a.number, b.number))
}

function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true })
}

/** Whether a version is `since` or later, and before `until`. */
export function isWithin(
  { number }: RunningVersion,
  { since = '0', until }: Pick<VersionChange, 'since' | 'until'>,
): boolean {
  return compareVersions(number, since) >= 0 && (until === undefined || compareVersions(number, until) < 0)
}

/** The changes that matter for a configuration. If the version is not known, any may. */
export function changesSince(
  program: Program,
  version: RunningVersion | undefined,
  configuration: string,
): readonly VersionChange[] {
  return versionChanges[program].filter(
    (change) => (!version || isWithin(version, change)) && (change.uses?.test(configuration) ?? true),
  )
}

/** `CoreDNS 1.11.4, according to Pod kube-system/coredns-0` */
export function printVersion(program: Program, version: RunningVersion | undefined): string {
  return version === undefined
    ? `the version of ${program} is not known; pass --running-version to see what has changed since`
    : `${program} ${version.number}, according to ${printRef(version.source)}`
}

/** Puts a row of the table into words. */
export function adviceOf(
  { since, until, was, setting, risk, fix = '' }: VersionChange,
  objects: readonly string[] = [],
): Advice {
  const change = `${since ? `from ${since} and ` : ''}${until ? `before ${until}` : 'in every version'}, ${was}`
  if (setting === undefined) return { change, fix, objects }
  const [name, value] = setting
  const step = name.startsWith('--') ? `pass ${name}=${value}` : `set ${name}: "${value}" in the ConfigMap`
  return { change, fix: `${step} (risk: ${risk})`, setting: name, objects }
}

/** One line. */
export function printAdvice({ change, fix, objects }: Advice): string {
  return `${change}${objects.length > 0 ? ` (${objects.join(', ')})` : ''}. To do: ${fix}`
}
