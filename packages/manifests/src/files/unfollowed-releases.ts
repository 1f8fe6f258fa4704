// Reads the values of the ingress controllers among the Flux and Argo CD objects that are not followed, such as those
// in a file that is named by `-f`.

import type { ManifestFile, Skipped } from '@kubewire/analysis'
import type { InternalSkipped } from '@kubewire/analysis/internal'
import { isEmpty, stringsOf } from '../fields.ts'
import { ReleaseQueue } from '../gitops/release-queue.ts'
import { readControllerValues } from '../repository/controller-values.ts'

/** Matches `controller.service` in values, or in the path of a JSON patch. */
const servicePattern = /\bcontroller"?:\s*[{#\n].*\bservice"?:|\/controller\/service\b/s

/** Adds `controller` to each entry of `skipped` that is a release of an ingress chart in `files`. */
export function withControllerValues(
  skipped: readonly Skipped[],
  files: readonly ManifestFile[],
  namespace: string | undefined,
): readonly InternalSkipped[] {
  if (!skipped.some(({ reason }) => reason === 'release')) return skipped
  const queue = new ReleaseQueue()
  for (const file of files) queue.add(namespace ? { namespace, ...file } : file, file.name)
  const controllers = new Map<string, InternalSkipped['controller']>()
  // A kustomization may have inline patches.
  const patchFiles = new Set(
    skipped.filter(({ reason }) => reason === 'patch' || reason === 'kustomization').map(({ name }) => name),
  )
  const patches = files.filter(({ name }) => patchFiles.has(name)).map(({ text }) => text)
  const otherValues = new Map<string, readonly string[]>()
  const nextBatch = () => queue.takeNextBatch(/* mustGoFirst */ () => false)
  for (let batch = nextBatch(); batch.length > 0; batch = nextBatch()) {
    for (const { release } of batch) {
      const { name, helm, kustomizeEdits } = release
      patches.push(...stringsOf(kustomizeEdits?.['patches']))
      // Values files are relative to a repository, which is not read.
      const controller = readControllerValues(release, helm?.valuesFiles.length === 0 ? helm.values : undefined)
      // A second definition may be a patch.
      if (controller !== undefined) controllers.set(name, controllers.has(name) ? 'unreadable' : controller)
      else if (helm) otherValues.set(name, [...(otherValues.get(name) ?? []), ...helm.values])
    }
  }
  return skipped.map((entry) => {
    const controller = controllers.get(entry.name)
    if (controller === undefined) return entry
    const isPatched = [...patches, ...(otherValues.get(entry.name) ?? [])].some((text) => servicePattern.test(text))
    return { ...entry, controller: isPatched && mayBePrivate(controller) ? 'unreadable' : controller }
  })
}

/** Reports whether the values have a setting that may deny a client at the load balancer, and that a patch may undo. */
function mayBePrivate(controller: NonNullable<InternalSkipped['controller']>): boolean {
  if (controller === 'unreadable') return false
  return controller.services.some(({ metadata, spec, status }) =>
    [
      metadata?.annotations,
      spec?.loadBalancerClass,
      spec?.loadBalancerSourceRanges,
      status?.loadBalancer?.ingress,
    ].some((setting) => !isEmpty(setting)),
  )
}
