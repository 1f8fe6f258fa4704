// Computes what the controller would serve after each step of a test scenario. A step changes the cluster's objects,
// and the result is a `Model`: the servers, backends and settings from which nginx.conf is generated.
//
// All steps run through one `Pipeline`, the controller's incremental translator. It remembers the last good version of
// each Ingress, and keeps that version in service when an update is rejected.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { Pipeline } from '../control/pipeline/pipeline.ts'
import { captureCheckpoint } from '../control/sync/checkpoint.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { Model } from '../read/model/model.ts'
import { indexEndpointSlices } from '../read/translate/endpoints.ts'

/**
 * Returns a function to call once per step, in order. It takes all objects of the cluster and returns the served model.
 */
export function createStepTranslator(): (objects: readonly KubeObject[], options: Partial<ControllerOptions>) => Model {
  let snapshot = snapshotOf([])
  let slicesOf = indexEndpointSlices(snapshot)
  const pipeline = new Pipeline(
    {
      snapshot: () => snapshot,
      endpointSlicesOf: (key) => {
        const [namespace = '', name = ''] = key.split('/')
        return slicesOf(namespace, name)
      },
      // No Secret is waiting to be fetched, and no DNS name resolves.
      unfetchedSecrets: () => new Set(),
      resolve: () => [],
    },
    // `configure` sets the options at each step. The paths are empty because no nginx runs.
    { options: {}, paths: {}, routes: 'static', filesDir: '', fallbackCertificate: '' },
  )
  return (objects, options) => {
    snapshot = snapshotOf(objects)
    slicesOf = indexEndpointSlices(snapshot)
    pipeline.configure(options)
    pipeline.update()
    // `captureCheckpoint` returns the function that the controller calls once nginx has accepted a configuration.
    // Calling it at once records the served Ingresses and settings as the last good versions.
    captureCheckpoint(pipeline)()
    return pipeline.model()
  }
}
