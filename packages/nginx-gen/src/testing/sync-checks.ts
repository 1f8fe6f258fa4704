// Helpers with which the tests of control/ inspect a simulated cluster, its pipeline and its nginx. Not exported from
// the package.
//
// The pipeline computes nginx.conf and the data in nginx's shared memory from the cluster's objects. nginx.conf has a
// base configuration and settings classes.

import { type Problem, printProblem } from '@kubewire/kube-model'
import { defaultCertificateFile } from '../control/quarantine/state-options.ts'
import { captureCheckpoint } from '../control/sync/checkpoint.ts'
import { allDynamicData } from '../control/sync/pending.ts'
import { renderRouted } from '../generate/routing/render-routed.ts'
import { matchRoute } from '../generate/routing/table/match.ts'
import { lookupIn } from '../generate/routing/table/table.ts'
import { dynamicData } from '../generate/shared-memory/backends.ts'
import { translateCluster } from '../generate/translate-cluster.ts'
import { printConfig } from '../language/syntax/print.ts'
import type { Model } from '../read/model/model.ts'
import type { SimulatedCluster } from './sync-cluster.ts'
import type { SyncSimulation } from './sync-simulation.ts'

type WithRunningNginx = Pick<SyncSimulation, 'nginx'>

/** Returns the nginx.conf and shared memory that the pipeline currently wants nginx to have. */
export function desiredNginxState(cluster: SimulatedCluster): WithRunningNginx {
  const { baseConfig, outputs } = cluster.updatePipeline()
  return {
    nginx: { text: baseConfig.printWithClasses(outputs.settingsClasses.values()), data: allDynamicData(outputs) },
  }
}

/**
 * Acts as if nginx had accepted the pipeline's current output, and returns what has changed since the last acceptance.
 */
export function acceptPipelineOutput(cluster: SimulatedCluster): ReturnType<ReturnType<typeof captureCheckpoint>> {
  const pipeline = cluster.updatePipeline()
  // `commit` records a table's current values as delivered to nginx.
  for (const table of [...Object.values(pipeline.outputs.sharedDictData), pipeline.outputs.files]) table.commit()
  // `captureCheckpoint` notes the current state, and the function that it returns marks that state as accepted.
  return captureCheckpoint(pipeline)()
}

/** Returns the pipeline's problems as sorted `CODE object-name` strings. */
export function problemsOf(cluster: SimulatedCluster): readonly string[] {
  return cluster
    .updatePipeline()
    .outputs.problems.values()
    .map(({ code, object }) => `${code} ${object?.name}`)
    .sort()
}

/** Returns the sorted Ingress hosts in the Lua routing table of the running nginx. */
export function routingTableHosts({ nginx }: WithRunningNginx): readonly string[] {
  return (
    Object.keys(nginx?.data.routes ?? {})
      // Skip the catch-all host `_`, and the keys that start with a capital, which hold Gateway API or shared data.
      .filter((key) => /^[a-z*]/.test(key))
      .sort()
  )
}

/**
 * Returns what serves a request to a host in the routing table: the Ingress as `namespace/name`, `503` for a denied
 * path, `404` for the default backend, or `redirect` or `none`.
 */
export function describeRouteFor({ nginx }: WithRunningNginx, host: string, uri = '/'): string {
  const match = matchRoute(lookupIn(nginx?.data.routes ?? {}), { host, uri, args: '', variable: () => '' })
  // A match of kind `class` is a route, which is served by the named location `match.class`.
  if (match.kind !== 'class') return match.kind
  // The text of the route's named location, up to the next one.
  const body = nginx?.text.split(`location ${match.class} {`)[1]?.split('location @')[0] ?? ''
  if (body.includes('return 503')) return '503'
  const { namespace, ingress_name: name, proxy_upstream_name: backend } = match.set
  return backend === 'upstream-default-backend' ? '404' : `${namespace}/${name}`
}

/**
 * Returns the incremental pipeline's output and the result of translating the whole cluster at once, in that order. The
 * two should be equal.
 */
export function incrementalAndFullOutputs(cluster: SimulatedCluster): readonly [object, object] {
  const pipeline = cluster.updatePipeline()
  const { value: model, problems } = translateCluster(cluster.snapshot(), pipeline.options.options)
  const { baseConfig, outputs } = pipeline
  // Only the file's name is needed, so its fallback content is empty.
  const defaultCertificate = `/files/${defaultCertificateFile(model, '').name}`
  const fullRender = renderRouted(model, { filesDir: '/files', defaultCertificate })
  const incremental = {
    data: allDynamicData(outputs),
    classes: outputs.settingsClasses
      .entries()
      .map(([name]) => name)
      .sort(),
    baseConfigId: baseConfig.id,
    problems: comparableProblems(outputs.problems.values()),
    model: comparableModel(pipeline.model()),
  }
  const full = {
    data: dynamicData(model, (name) => cluster.dnsAddresses.get(name) ?? [], fullRender.table),
    classes: fullRender.classes,
    // `frame` is the hash of the base configuration. The pipeline identifies a configuration without settings classes
    // by its whole text instead.
    baseConfigId: fullRender.classes.length > 0 ? fullRender.frame : printConfig(fullRender.tree),
    problems: comparableProblems(problems),
    model: comparableModel(model),
  }
  return [incremental, full]
}

/**
 * Prints and sorts problems for comparison. It ignores `NGX_BACKEND`: the pipeline reports a missing Service for every
 * Ingress that uses it, and the full translation only for the first.
 */
function comparableProblems(problems: readonly Problem[]): readonly string[] {
  return [...new Set(problems.filter(({ code }) => code !== 'NGX_BACKEND').map(printProblem))].sort()
}

/**
 * Prepares a model for comparison. It clears `files` and the Secrets and ConfigMaps that they come from
 * (`gateway.loaded`), because the pipeline keeps both outside its model.
 */
function comparableModel({ gateway, ...model }: Model): object {
  return { ...model, gateway: gateway && { ...gateway, loaded: [] }, files: [] }
}
