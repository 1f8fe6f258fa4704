// The wiring of the daemon, from a Corefile to its end: start, reload, signals.

import { createMetrics } from '@kubewire/daemon-kit'
import { createContactMetric } from '@kubewire/daemon-kit/internal'
import {
  type ClusterAccess,
  createErrorBoundary,
  type DnsServer,
  divideMemory,
  type ErrorBoundary,
  type HealthConfig,
  metricDefinitions,
  type PluginDefinition,
} from '@kubewire/dns-core'
import { monotonicMs } from './clock.ts'
import { connectAccess } from './connect-access.ts'
import { type CorefileText, readCorefile } from './corefile-files.ts'
import type { DaemonLog } from './daemon-log.ts'
import { onUnusedPorts } from './free-port.ts'
import { InFlight } from './in-flight.ts'
import { configsOf, type Instance, startInstance } from './instance.ts'
import { createRequestCounter } from './metrics/count-requests.ts'
import type { HttpState } from './metrics/http-routes.ts'
import { createHttpServers } from './metrics/http-servers.ts'
import { createMetricStore, type MetricStore } from './metrics/metric-store.ts'
import { sumExpositions } from './metrics/sum-expositions.ts'
import { checkAddresses, createOpenListeners } from './open-listeners.ts'
import { memoryLimitBytes } from './process-memory.ts'
import { createReload } from './reload.ts'
import { shareClusters } from './shared-clusters.ts'
import { startLines } from './start-lines.ts'
import { chooseUdpBackend } from './udp/choose-udp-backend.ts'
import type { UdpBackend } from './udp/udp-backend.ts'
import { versionText } from './version.ts'
import { watchCluster } from './watch-cluster.ts'
import { createCorefileWatch } from './watch-corefile.ts'
import { watchObjects } from './watch-objects.ts'
import type { Group } from './workers/join-group.ts'

/** What the daemon is started with. */
export interface ServeOptions {
  /** The path of the Corefile, or its text. */
  readonly conf: string | CorefileText
  /** In addition to those of the extension. */
  readonly plugins?: readonly PluginDefinition<unknown>[]
  /** For plugins whose directives name no API server. */
  readonly cluster?: Pick<ClusterAccess, 'kubeconfig' | 'endpoint'>
  readonly defaultPort: number
  readonly isQuiet: boolean
  /** The file of `-extension`, or empty. */
  readonly extension: string
  /** `auto`, `dgram` or `batched`. */
  readonly udpBackend: string
  /** The other processes that serve with this one. */
  readonly group?: Group
  readonly log: DaemonLog
  readonly workers: number
  /** Fails if a port is in use. A daemon shares its ports, as CoreDNS does. */
  readonly isExclusive?: boolean
  /** Called once the plugins have started, before their first lists arrive. */
  onLoaded?(): void
  /** Called when the process has to end at once. */
  fatal(message: string): void
}

/** A serving daemon. */
export interface Serving {
  /** The lines that tell what is served; empty with `-quiet`. */
  readonly startText: string
  /** Logs and counts unexpected exceptions. */
  readonly boundary: ErrorBoundary
  server(): DnsServer
  /**
   * Reads the Corefile again, whether it changed or not; the old configuration stays when that fails, and the log says
   * what `cause` it was read for, by default the signal.
   */
  reload(cause?: string): Promise<boolean>
  /** Sleeps for the longest lameduck while still serving, answers the queries in flight, then closes everything. */
  shutDown(): Promise<void>
}

/** Starts serving. Rejects with a message for standard error when the start fails. */
export async function serve(options: ServeOptions): Promise<Serving> {
  const { log, defaultPort, group, extension } = options
  const metrics = createMetricStore(metricDefinitions)
  const processMetrics = createMetrics()
  const corefile = readCorefile(options.conf, defaultPort)
  const limits = divideMemory(memoryLimitBytes(options.workers))
  const boundary = createErrorBoundary({
    metrics,
    nowMs: monotonicMs,
    log: (_level, message) => log.error(message),
  })
  const schedule = (delayMs: number, callback: () => void): (() => void) => {
    const timer = setTimeout(runTimer, delayMs, callback)
    return () => clearTimeout(timer)
  }
  const runTimer = boundary.guard('timer', (callback: () => void) => callback())
  const udpBackend = (): UdpBackend => backend
  const trackContact = createContactMetric(processMetrics)
  const leaseClusters = shareClusters({
    connect(access) {
      const namesServer = access.kubeconfig !== undefined || access.endpoint !== undefined
      return connectAccess(namesServer ? access : { ...access, ...options.cluster }, metrics, log).then(trackContact)
    },
    watch: (cluster, request, index) => watchCluster(cluster, request, index, { log, metrics, boundary }),
    watchObjects: (cluster, resource) => watchObjects(cluster, resource, log),
  })
  const shared = {
    leaseClusters,
    log,
    metrics,
    defaultPort,
    extension,
    plugins: options.plugins ?? [],
    limits,
    boundary,
    schedule,
    udpBackend,
    fatal: options.fatal,
  }
  // rate() misses the first increase of a series that does not start at 0.
  for (const kind of ['query', 'connection', 'log']) metrics.add('kubewire_dns_shed_total', [kind], 0)
  log.onDrop = () => metrics.add('kubewire_dns_shed_total', ['log'])
  let instance = await startInstance(corefile, shared)
  // The native part takes its time to load: not before the first lists are asked for.
  const backend = chooseUdpBackend(options.udpBackend)
  const metricsText = async (): Promise<string> => `${metrics.text()}${await processMetrics.text()}`
  const state: HttpState = {
    server: instance.server,
    isListening: false,
    isShuttingDown: false,
    metricsText: group === undefined ? metricsText : async () => sumExpositions(await group.gather('metrics')),
    ...(group === undefined ? {} : { waiting: async () => (await group.gather('waiting')).flat() }),
  }
  options.onLoaded?.()
  const ways = { backend, checksPorts: group === undefined || group.isFirst }
  const inFlight = new InFlight(limits.cacheBytes, () => metrics.add('kubewire_dns_shed_total', ['query']))
  const listeners = createOpenListeners({ ...shared, ways, inFlight, count: createRequestCounter(metrics) })
  const http = createHttpServers(state, log, metrics)
  const corefileWatch = createCorefileWatch(options, () => void reload(changed))
  const enter = async (next: Instance): Promise<void> => {
    await listeners.switchTo(next.server)
    if (!next.hasSynced()) log.warn('plugin/kubernetes: starting server with unsynced Kubernetes API')
    instance = next
    state.server = next.server
    state.isListening = true
    next.onListening()
    recordInstance(metrics, next)
  }
  const reload = createReload({
    log,
    running: () => instance,
    prepare: async () => startInstance(readCorefile(options.conf, defaultPort), shared),
    async switchTo(next) {
      await checkAddresses(next.server)
      await http.switchTo(next.server, () => enter(next))
      corefileWatch.enter(next)
    },
    onStart: corefileWatch.stop,
    onFailure() {
      metrics.add('coredns_reload_failed_total', [])
      corefileWatch.goOn()
    },
    retry: () => (group === undefined ? void reload(changed) : group.reportChange()),
  })
  group?.answerWith({
    tell: (fact) => (fact === 'metrics' ? metricsText() : state.server.notReady()),
    reload: () => reload(changed),
  })
  try {
    // /health and /ready answer while the first lists are loading.
    await http.switchTo(instance.server)
    await instance.waitForClusters()
    await (options.isExclusive ? onUnusedPorts(instance.server, () => enter(instance)) : enter(instance))
  } catch (error) {
    await http.close()
    await instance.close()
    throw error
  }
  corefileWatch.enter(instance)
  return {
    startText: options.isQuiet ? '' : `${startLines(instance.server)}${versionText}\n`,
    boundary,
    server: () => instance.server,
    reload: (cause = 'SIGUSR1') => reload(cause),
    async shutDown() {
      corefileWatch.stop()
      state.isShuttingDown = true
      const lameduckMs = Math.max(0, ...configsOf<HealthConfig>(instance, 'health').map((config) => config.lameduckMs))
      if (lameduckMs > 0) {
        log.info(`plugin/health: Going into lameduck mode for ${lameduckMs / 1000}s`)
        await new Promise((resolve) => setTimeout(resolve, lameduckMs))
      }
      await inFlight.drain(drainMs)
      await listeners.close()
      await http.close()
      await instance.close()
    },
  }
}

/** How long shutdown waits for queries in flight (CoreDNS core/dnsserver, graceTimeout). */
const drainMs = 5000

/** What a changed Corefile that cannot be served is reported as. */
const changed = 'plugin/reload: Corefile changed but reload failed'

function recordInstance(metrics: MetricStore, { server, hash }: Instance): void {
  metrics.forget(['coredns_plugin_enabled', 'coredns_reload_version_info', 'coredns_build_info'])
  metrics.set('coredns_build_info', ['1.15.0', '', process.version], 1)
  metrics.set('coredns_reload_version_info', ['sha512', hash], 1)
  for (const { blocks, scheme, port, bind } of server.listeners) {
    for (const { plan, view, plugins } of blocks) {
      if (!plugins.some(({ name }) => name === 'prometheus')) continue
      for (const zone of plan.facts.zones) {
        for (const { name } of plugins) {
          if (withoutHandler.has(name)) continue
          metrics.set('coredns_plugin_enabled', [`${scheme}://${bind[0] ?? ''}:${port}`, zone, view, name], 1)
        }
      }
    }
  }
}

/** Plugins that only set something; the original does not list them. */
const withoutHandler: ReadonlySet<string> = new Set([
  ...['root', 'https', 'timeouts', 'multisocket', 'reload', 'bind', 'debug', 'ready', 'health', 'tls'],
])
