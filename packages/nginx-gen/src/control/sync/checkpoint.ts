// Records a rendered state of the cluster as accepted, once nginx serves it.
//
// The pipeline translates the cluster's objects into key-value tables. To *commit* a value is to record it as handled,
// and a table's `uncommittedChanges()` lists the entries that differ from their committed value.

import type { Ingress } from '@kubewire/kube-model'
import type { PipelineTable } from '../graph/graph.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { addedEntries } from './pending.ts'
import type { AcceptedChanges } from './sync-port.ts'

/**
 * Captures the pipeline's current state, and returns a function to call once nginx serves that state, even if the
 * pipeline has changed since. That function:
 *
 * - records the captured Ingresses and settings as the last good versions, the fallback if later ones are rejected;
 * - commits the captured changes;
 * - returns the changed Ingresses and routes and the new problems (`AcceptedChanges`), for statuses, Events and
 *   metrics.
 */
export function captureCheckpoint(pipeline: Pipeline): () => Omit<AcceptedChanges, 'certificates'> {
  const { outputs, quarantine, gateway, settings } = pipeline
  const { lastGood } = quarantine
  const tables = [
    outputs.servedIngresses,
    outputs.problems,
    outputs.backends,
    ...pipeline.statusTables(),
  ] as PipelineTable<unknown>[]
  const captured = tables.map((table) => ({ table, changes: table.uncommittedChanges() }))
  // `servedIngresses` has each Ingress that is served, in its current or its last good version.
  const served = outputs.servedIngresses.uncommittedChanges()
  const accepted = {
    problems: addedEntries(outputs.problems).map(([, problem]) => problem),
    routes: gateway.routesWithStatus.uncommittedChanges().map(([key]) => key),
    haveGatewaysChanged:
      gateway.gatewayModel.uncommittedChanges().length + gateway.backendTlsPolicies.uncommittedChanges().length > 0 ||
      pipeline.hasNewBaseConfig(),
  }
  return () => {
    const ingresses: Ingress[] = []
    for (const [key, entry] of served) {
      if (entry === undefined) {
        lastGood.ingresses.delete(key)
        continue
      }
      const { ingress } = entry
      const before = lastGood.ingresses.get(key)
      lastGood.ingresses.set(key, ingress)
      const isUnchanged = before?.metadata?.uid === ingress.metadata?.uid && isSameIngress(before ?? {}, ingress)
      if (!isUnchanged) ingresses.push(ingress)
    }
    lastGood.settings = settings.configMapData
    lastGood.extension = settings.extension
    for (const { table, changes } of captured) table.commitValues(changes)
    return { ...accepted, ingresses }
  }
}
