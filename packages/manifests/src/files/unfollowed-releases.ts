// Reads the values of the ingress controllers among the Flux and Argo CD objects that are not followed, such as those
// in a file that is named by `-f`.

import type { Input, ManifestFile, Skipped } from '@kubewire/analysis'
import { type InternalSkipped, mayBePrivate } from '@kubewire/analysis/internal'
import { ReleaseQueue } from '../gitops/release-queue.ts'
import { ingressCharts, readControllerValues } from '../repository/controller-values.ts'

/** Adds `controller` to each entry of `skipped` that is a release of an ingress chart in `files`. */
export function withControllerValues(
  input: Input,
  skipped: readonly Skipped[],
  files: readonly ManifestFile[],
  namespace: string | undefined,
): readonly InternalSkipped[] {
  if (!skipped.some(({ reason }) => reason === 'release')) return skipped
  if (!files.some(({ text }) => ingressCharts.some((chart) => text.includes(chart)))) return skipped
  const queue = new ReleaseQueue()
  for (const file of files) queue.add(namespace ? { namespace, ...file } : file, file.name)
  const controllers = new Map<string, InternalSkipped['controller']>()
  const nextBatch = () => queue.takeNextBatch(/* mustGoFirst */ () => false)
  for (let batch = nextBatch(); batch.length > 0; batch = nextBatch()) {
    for (const { release } of batch) {
      const { name, helm } = release
      // Values files are relative to a repository, which is not read.
      const controller = readControllerValues(release, helm?.valuesFiles.length === 0 ? helm.values : undefined)
      if (controller === undefined) continue
      // Patches are not applied either, and one may make a private load balancer public. A second definition may be one.
      const isTrusted =
        controller !== 'unreadable' &&
        !controller.services.some((one) => mayBePrivate(input, one)) &&
        !controllers.has(name)
      controllers.set(name, isTrusted ? controller : 'unreadable')
    }
  }
  return skipped.map((entry) => {
    const controller = controllers.get(entry.name)
    return controller === undefined ? entry : { ...entry, controller }
  })
}
