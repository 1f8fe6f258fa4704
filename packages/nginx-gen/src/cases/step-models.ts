// Translates the objects of a test scenario after each of its steps. Used by run-ingress-case.ts. It runs the
// controller's incremental `Pipeline`, so the last good version of an Ingress stays in service when an update is
// rejected.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { Pipeline } from '../control/pipeline/pipeline.ts'
import { checkpoint } from '../control/sync/pending.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { Model } from '../read/model/model.ts'
import { indexSlices } from '../read/translate/endpoints.ts'

/**
 * Returns a function to call once per step, in order. It takes all objects of the cluster and returns the served model.
 */
export function createStepModels(): (objects: readonly KubeObject[], options: Partial<ControllerOptions>) => Model {
  let snapshot = snapshotOf([])
  let slicesOf = indexSlices(snapshot)
  const pipeline = new Pipeline(
    {
      snapshot: () => snapshot,
      slicesOf: (key) => {
        const [namespace = '', name = ''] = key.split('/')
        return slicesOf(namespace, name)
      },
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
    // Act as if nginx had accepted this state at once, which records its objects as the last good versions.
    checkpoint(pipeline)()
    return pipeline.model()
  }
}
