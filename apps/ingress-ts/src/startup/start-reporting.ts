// Sets up the controller's reporting, for serve.ts:
//
// - log lines, Events and metrics for each sync, that is, each update of nginx to match the cluster
// - the Unix sockets on which nginx sends request metrics and OpenTelemetry spans
// - the writers of Ingress and Gateway API statuses
// - the writer of the ConfigMap that records which namespace owns each host name, for `--host-ownership`
// - a timer that drops obsolete metric series, and cached Secrets that nothing refers to
//
// The `Pipeline` generates nginx's configuration, and provides the state that is reported.

import { join } from 'node:path'
import { type Ingress, keyOf } from '@kubewire/kube-model'
import type { Pipeline, SyncReport } from '@kubewire/nginx-gen/internal'
import type { ClusterState } from '../cluster/cluster-state.ts'
import { registerRequestMetrics } from '../config/controller-options.ts'
import type { DaemonContext } from '../daemon-context.ts'
import type { RequestMetrics } from '../metrics/request-metrics.ts'
import { serveBatches } from '../nginx/serve-batches.ts'
import { createGatewayWriter, type GatewayWriter } from '../report/gateway-writer.ts'
import { createHostOwnersWriter, type HostOwnersWriter } from '../report/owner-writer.ts'
import { problemPollMs } from '../report/problem-reporter.ts'
import { createReporter, type Reporter } from '../report/report.ts'
import { createIngressStatusWriter, type IngressStatusWriter } from '../report/status.ts'
import { createSpanQueue } from '../tracing/span-queue.ts'

/** How often unreferenced Secrets and obsolete metric series are dropped. Each scrape also drops obsolete series. */
const sweepMs = 300_000

/** The callbacks for `serve`, and the Ingress status writer, which exists only with `--update-status`. */
type Reporting = Omit<Reporter, 'reportDeferredProblems'> & {
  readonly ingressStatusWriter: IngressStatusWriter | undefined
  readonly onStreamPortsChanged: () => void
}

/**
 * Starts the reporter and the writers. The caller must close `ingressStatusWriter` before it stops the sync controller.
 */
export async function startReporting(
  context: DaemonContext,
  { state, pipeline, runDir }: { readonly state: ClusterState; readonly pipeline: Pipeline; readonly runDir: string },
): Promise<Reporting> {
  const { log, shutdown } = context
  const requestMetrics = await startRequestMetrics(context, join(runDir, 'metrics.sock'))
  const reporter = createReporter(context, pipeline, requestMetrics)
  const spans = createSpanQueue(context, () => pipeline.settings?.baseModel.settings)
  const spanSocket = await serveBatches(join(runDir, 'spans.sock'), spans, log)
  shutdown.defer('spans', () => spans.close().finally(() => spanSocket.close()))
  const { gatewayWriter, hostOwnersWriter, ingressStatusWriter } = startApiWriters(context, state, pipeline)
  setInterval(() => {
    state.dropUnreferencedSecrets((key) => pipeline.dependsOn({ kind: 'secrets', key }))
    reporter.refreshMetrics()
  }, sweepMs).unref()
  const polling = setInterval(reporter.reportDeferredProblems, problemPollMs).unref()
  shutdown.defer('problem reports', () => clearInterval(polling))
  const report = (result: SyncReport): void => {
    reporter.report(result)
    // Queue the updates that this sync requires in the ConfigMap of host owners.
    hostOwnersWriter.queueUpdate()
    // Statuses describe only what nginx has accepted.
    if (result.kind !== 'accepted') return
    gatewayWriter?.onConfigAccepted(result)
    if (result.ingresses.length > 0) ingressStatusWriter?.scheduleReconcile(result.ingresses.map(keyOf))
  }
  // Called when the TCP and UDP ports change. The Services and statuses of Gateways depend on them, so it counts as a
  // change of Gateways.
  const onStreamPortsChanged = (): void => gatewayWriter?.onConfigAccepted({ routes: [], haveGatewaysChanged: true })
  return { report, refreshMetrics: reporter.refreshMetrics, ingressStatusWriter, onStreamPortsChanged }
}

interface ApiWriters {
  readonly gatewayWriter: GatewayWriter | undefined
  readonly hostOwnersWriter: HostOwnersWriter
  readonly ingressStatusWriter: IngressStatusWriter | undefined
}

/** Starts the writers that the flags enable, and notifies them of changes in the cluster. */
function startApiWriters(context: DaemonContext, state: ClusterState, pipeline: Pipeline): ApiWriters {
  const { flags, cluster, log, shutdown } = context
  // The Service that selects the controller's Pods. Its endpoints are copied to the Services of Gateways.
  const controllerService = flags['gateway-endpoints-service'] || flags['publish-service']
  const gatewayWriter = flags['enable-gateway-api']
    ? createGatewayWriter({ cluster, log, pipeline, controllerService })
    : undefined
  if (gatewayWriter !== undefined) shutdown.defer('Gateway API writer', () => gatewayWriter.close())
  const hostOwnersWriter = createHostOwnersWriter(cluster, pipeline, log)
  shutdown.defer('record of host owners', () => hostOwnersWriter.close())
  const ingressStatusWriter = startIngressStatusWriter(context, pipeline, gatewayWriter, hostOwnersWriter)
  // Without --update-status there is no leader election, so every replica writes the ConfigMap that records who owns
  // each host name.
  if (ingressStatusWriter === undefined) hostOwnersWriter.onLeadershipChange(true)
  state.changes$.subscribe((change) => {
    gatewayWriter?.onChange(change)
    // An update of only an Ingress's status (`previousIfSameConfig` is set) triggers no sync, so reconcile it here.
    if (change.kind === 'ingresses' && change.previousIfSameConfig !== undefined)
      ingressStatusWriter?.scheduleReconcile([change.key])
    if (change.kind === 'services' && change.key === flags['publish-service']) ingressStatusWriter?.scheduleReconcile()
  })
  return { gatewayWriter, hostOwnersWriter, ingressStatusWriter }
}

async function startRequestMetrics(context: DaemonContext, socket: string): Promise<RequestMetrics | undefined> {
  const requestMetrics = registerRequestMetrics(context.flags, context.metrics, context.labels)
  if (requestMetrics === undefined) return undefined
  const batches = await serveBatches(socket, requestMetrics, context.log)
  context.shutdown.defer('request metrics', () => void batches.close())
  return requestMetrics
}

function startIngressStatusWriter(
  context: DaemonContext,
  pipeline: Pipeline,
  gatewayWriter: GatewayWriter | undefined,
  hostOwnersWriter: HostOwnersWriter,
): IngressStatusWriter | undefined {
  const { flags, cluster, pod, log, controllerMetrics } = context
  if (!flags['update-status']) return undefined
  return createIngressStatusWriter({
    cluster,
    pod,
    servedIngresses: (keys) => servedIngresses(pipeline, keys),
    publishStatusAddress: flags['publish-status-address'],
    publishService: flags['publish-service'],
    usesInternalAddresses: flags['report-node-internal-ip-address'],
    intervalMs: Math.max(5, flags['status-update-interval']) * 1000,
    clearsOnShutdown: flags['update-status-on-shutdown'],
    election: flags['disable-leader-election']
      ? undefined
      : { id: flags['election-id'], ttlMs: flags['election-ttl'] > 0 ? flags['election-ttl'] : 30_000 },
    onLeadershipChange: (isLeader) => {
      controllerMetrics.isLeader(flags['election-id'], isLeader)
      gatewayWriter?.onLeadershipChange(isLeader)
      hostOwnersWriter.onLeadershipChange(isLeader)
    },
    onAddresses: gatewayWriter?.onAddresses,
    onLastReplicaStopping: gatewayWriter?.removeClassFinalizers,
    log,
  })
}

/**
 * Returns the Ingresses that nginx serves, limited to `keys` if given. The version that nginx accepted may have an
 * outdated status, so each Ingress is taken from the informer cache (`view`).
 */
function servedIngresses({ quarantine, view }: Pipeline, keys: ReadonlySet<string> | undefined): readonly Ingress[] {
  const accepted = quarantine.lastGood.ingresses
  const current = view.snapshot().ingresses
  return [...(keys ?? accepted.keys())].flatMap((key) => {
    const { name = '', namespace } = accepted.get(key)?.metadata ?? {}
    return current.get(name, namespace) ?? []
  })
}
