// Reads the values of the ingress controllers among the Flux and Argo CD objects that are not followed, such as those
// in a file that is named by `-f`, and finds the patches that may change the values of any unrendered controller.

import { join, resolve } from 'node:path'
import type { ManifestFile } from '@kubewire/analysis'
import type { InternalSkipped } from '@kubewire/analysis/internal'
import { deepEqual } from '@kubewire/kube-model'
import { fieldsOf, listOf, textOf } from '../fields.ts'
import type { Release } from '../gitops/release.ts'
import { ReleaseQueue } from '../gitops/release-queue.ts'
import { ingressCharts, readControllerValues } from '../repository/controller-values.ts'

/**
 * Adds `controller` to each entry of `skipped` that is a release of an ingress chart in `files`.
 *
 * @param followed - the releases whose entries already have it
 */
export function withControllerValues(
  skipped: readonly InternalSkipped[],
  files: readonly ManifestFile[],
  namespace: string | undefined,
  followed: ReadonlySet<string> = new Set(),
): readonly InternalSkipped[] {
  const names = new Set(skipped.flatMap(({ name, reason }) => (reason === 'release' ? name : [])))
  if (names.size === 0 || !files.some(({ text }) => ingressCharts.some((chart) => text.includes(chart)))) return skipped
  const releases = releasesIn(files, namespace).filter(({ name }) => names.has(name))
  const unfollowed = Map.groupBy(
    releases.filter(({ name }) => !followed.has(name)),
    ({ name }) => name,
  )
  const lastEntries = new Map(skipped.map((entry) => [entry.name, entry]))
  const entries = skipped.flatMap((entry): readonly InternalSkipped[] => {
    // A release has one entry for each of its definitions. An Application's definition may have several sources.
    const isLast = lastEntries.get(entry.name) === entry
    const own = unfollowed.get(entry.name)?.splice(0, isLast ? releases.length : 1) ?? []
    const controllers = own.flatMap((release) => readControllerValues(release, valuesOf(release, files)) ?? [])
    return controllers.length === 0 ? [entry] : controllers.map((controller) => ({ ...entry, controller }))
  })
  const kustomization = files.find(
    ({ name, text }) => /kustomization\.ya?ml$/.test(name) && /patches|components|replacements/.test(text),
  )
  return entries.map((entry) => {
    const { name, controller } = entry
    if (typeof controller !== 'object') return entry
    // A second definition that names no chart is a patch. If it names the chart, it may still leave out the class.
    const isPartial = (other: InternalSkipped): boolean =>
      typeof other.controller === 'object'
        ? !followed.has(name) && !deepEqual(other.controller.classNames, controller.classNames)
        : !other.controller && (!followed.has(name) || name.startsWith('HelmRelease '))
    const partial = entries.find((one) => one.name === name && isPartial(one))
    const patch = releases.find((one) => mayPatch(one, name, followed.has(one.name))) ?? kustomization ?? partial
    return patch ? { ...entry, controller: { ...controller, unappliedPatch: patch.name } } : entry
  })
}

function releasesIn(files: readonly ManifestFile[], namespace: string | undefined): readonly Release[] {
  const queue = new ReleaseQueue()
  for (const file of files) queue.add(namespace ? { namespace, ...file } : file, file.name)
  const releases: Release[] = []
  const nextBatch = () => queue.takeNextBatch(/* mustGoFirst */ () => false)
  for (let batch = nextBatch(); batch.length > 0; batch = nextBatch())
    for (const { release } of batch) releases.push(release)
  return releases
}

/** Values files are relative to a repository, which is not read. So they are known only if they are among `files`. */
function valuesOf({ helm, position }: Release, files: readonly ManifestFile[]): readonly string[] | undefined {
  const texts = helm?.valuesFiles.flatMap(
    (path) => findFromRoot(files, join('/', path), resolve(position?.file ?? ''))?.text ?? [],
  )
  return helm && texts?.length === helm.valuesFiles.length ? [...texts, ...helm.values] : undefined
}

/** Each file that ends with `path` implies a repository root. Prefers one that contains `manifest`, then the outermost. */
function findFromRoot(files: readonly ManifestFile[], path: string, manifest: string): ManifestFile | undefined {
  const rootOf = ({ name }: ManifestFile): string => resolve(name).slice(0, -path.length).concat('/')
  const all = files.filter(({ name }) => resolve(name).endsWith(path))
  const own = all.filter((one) => manifest.startsWith(rootOf(one)))
  const found = own.length > 0 ? own : all
  const roots = found.map(rootOf)
  return found[roots.findIndex((root) => !roots.some((other) => other !== root && root.startsWith(other)))]
}

/** Reports whether a release may edit the Flux or Argo CD object `target`, which is given as `Kind namespace/name`. */
function mayPatch({ kustomizeEdits = {} }: Release, target: string, isFollowed: boolean): boolean {
  const [kind = '', , name = ''] = target.split(/[ /]/)
  const selects = (pattern: unknown, value: string): boolean =>
    pattern === value || !/^[\w-]+$/.test(textOf(pattern) ?? '')
  const applies = (entry: unknown): boolean => {
    const { target: selector, patch } = fieldsOf(entry)
    const wanted = fieldsOf(selector)
    if (selector !== undefined && selects(wanted['kind'], kind)) return selects(wanted['name'], name)
    // The patch names its object itself, or adds a patch to another release.
    return JSON.stringify(patch ?? '').includes(kind)
  }
  return (!isFollowed && 'components' in kustomizeEdits) || listOf(kustomizeEdits['patches']).some(applies)
}
