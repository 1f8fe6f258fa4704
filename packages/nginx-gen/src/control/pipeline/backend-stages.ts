// The stages of the pipeline (the incremental translation of cluster objects into nginx configuration) that give each
// backend its endpoints, so that an EndpointSlice change recomputes only the backends of that Service.
//
// A *stage* is a function that runs once for each key, such as a backend name. One such run is a *cell*. A cell runs
// again when something that it read changes, or when its key is added to the stage's `dirtyKeys` set. Stages pass
// values to each other in tables, most of which are in `outputs`. A table with a single value stores it under the key
// `''`.

import { deepEqual, type Problem } from '@kubewire/kube-model'
import { backendTexts, externalNames, forbiddenAddressProblems } from '../../generate/shared-memory/backends.ts'
import type { Model } from '../../read/model/model.ts'
import { externalNameTargetsOf, withCurrentEndpoints } from '../../read/translate/backend-endpoints.ts'
import { buildDefaultBackend } from '../../read/translate/backends.ts'
import { compareSortKeys } from '../../read/translate/select.ts'
import { readStreamServices } from '../../read/translate/stream.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { diagnoseConfigMaps, diagnoseEndpoints, diagnoseStreams } from './diagnostics.ts'
import type { BackendDefinition } from './outputs.ts'
import type { StageContext } from './stage-parts.ts'

/** Adds the stages `flag-services` and `backends`. `configMapStreams` has the ports of the TCP and UDP ConfigMaps. */
export function addBackendStages({ graph, outputs, settings }: StageContext): {
  readonly flagServicesStage: PipelineStage
  readonly configMapStreams: PipelineTable<Model['stream']>
} {
  const configMapStreams = graph.table<Model['stream']>({ isEqual: deepEqual })
  // Translates the Services that command-line flags select: the default backend, and those in the TCP and UDP
  // ConfigMaps. `slicesOf` looks up the EndpointSlices of a Service.
  const flagServicesStage = graph.stage('flag-services', () => {
    const { context, slicesOf } = settings()
    const problems: Problem[] = []
    const backend = buildDefaultBackend(context, slicesOf, problems)
    outputs.backendDefinitions.put(backend.name, { backend, hasResolvedEndpoints: true })
    const exposed = readStreamServices(context, slicesOf, problems)
    configMapStreams.put('', exposed)
    outputs.putProblems(problems)
    outputs.putDiagnostics([...diagnoseConfigMaps(context), ...diagnoseStreams(exposed, problems)])
  })
  // One cell for each backend. Several Ingresses and routes may define the same backend, and `takesPrecedence` picks
  // one definition. `getAllUntracked` reads the definitions without recording a dependency; `onBackendDefinition` below
  // reruns the cell instead.
  const backendStage = graph.stage('backends', (name) => {
    const definitions = outputs.backendDefinitions.getAllUntracked(name)
    if (definitions.length === 0) return
    const { context, slicesOf, resolve, baseModel } = settings()
    const definition = definitions.reduce((best, next) => (takesPrecedence(next, best) ? next : best))
    const backend = definition.hasResolvedEndpoints
      ? definition.backend
      : withCurrentEndpoints(definition.backend, context, slicesOf)
    outputs.backends.put(name, backend)
    outputs.putDiagnostics(diagnoseEndpoints(backend, definition.origin?.key, context, resolve))
    // `sharedDictData.backends` is the text that nginx's Lua balancer reads from shared memory.
    for (const [key, text] of Object.entries(backendTexts([backend], resolve, baseModel.options)))
      outputs.sharedDictData.backends.put(key, text)
    // Warn if an ExternalName Service points to an address that is not allowed as a destination. `backend.endpoints`
    // may already omit that target, so `externalNameTargetsOf` supplies it. `resolve` returns the addresses of a DNS
    // name.
    outputs.putProblems(
      forbiddenAddressProblems(
        { ...backend, endpoints: externalNameTargetsOf(backend, context) },
        resolve,
        baseModel.options,
      ),
    )
    // Register the DNS name of an ExternalName Service, so that the daemon resolves it.
    for (const external of externalNames({ ...baseModel, backends: [backend] }))
      outputs.externalNames.put(external, true)
  })
  outputs.onBackendDefinition = (name) => backendStage.dirtyKeys.add(name)
  return { flagServicesStage, configMapStreams }
}

/**
 * Reports whether the first definition of a backend takes precedence over the second, and so decides its load
 * balancing. The newest Ingress that uses the backend as `spec.defaultBackend` wins; if there is none, the oldest
 * Ingress wins.
 */
function takesPrecedence({ origin: first }: BackendDefinition, { origin: second }: BackendDefinition): boolean {
  // Only definitions from Ingresses have an origin and compete.
  if (first === undefined || second === undefined) return false
  if (first.isFromDefaultBackend !== second.isFromDefaultBackend) return first.isFromDefaultBackend
  const isOlder = compareSortKeys(first, second) < 0
  return first.isFromDefaultBackend ? !isOlder : isOlder
}
