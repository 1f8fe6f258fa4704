// The models of a scenario's steps. As in the controller, a rejected update leaves the last good version served.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { Pipeline } from '../control/pipeline/pipeline.ts'
import { checkpoint } from '../control/sync/pending.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { Model } from '../read/model/model.ts'
import { indexSlices } from '../read/translate/endpoints.ts'

/** Returns a function that takes the objects of one step after another. */
export function createStepModels(): (objects: readonly KubeObject[], options: Partial<ControllerOptions>) => Model {
  let snapshot = snapshotOf([])
  let slicesOf = indexSlices(snapshot)
  const pipeline = new Pipeline(
    {
      snapshot: () => snapshot,
      slicesOf: (service) => slicesOf(...(service.split('/') as [string, string])),
      unreadSecrets: () => new Set(),
      resolve: () => [],
    },
    { options: {}, paths: {}, routes: 'static', filesDir: '', fallbackCertificate: '' },
  )
  return (objects, options) => {
    snapshot = snapshotOf(objects)
    slicesOf = indexSlices(snapshot)
    pipeline.configure(options)
    pipeline.update()
    checkpoint(pipeline)()
    return pipeline.model()
  }
}
