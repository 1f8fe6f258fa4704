// The wiring of the daemon, from a checked configuration to its end.

import { hostname } from 'node:os'
import { connectCluster, createMetrics, type Log, systemClock } from '@kubewire/daemon-kit'
import { clientIdentity, compressedList, createContactMetric } from '@kubewire/daemon-kit/internal'
import { type Cluster, createInformer, type Informer } from '@kubewire/informer'
import { EndpointSlices, ServiceCidrs } from '@kubewire/informer/resources'
import { detectNodeIps, nodeAddresses } from '@kubewire/iptables-gen/config'
import { ipvsChanges } from '@kubewire/iptables-gen/internal'
import {
  type EndpointSlice,
  type KubeObject,
  type Node,
  objectKey,
  type Service,
  type ServiceCidr,
} from '@kubewire/kube-model'
import { recordEvent } from './events.ts'
import { initialHealth, isNodeEligible } from './health/proxy-health.ts'
import { listenUntilBound, serveHealth, serveMetrics } from './health/servers.ts'
import { hasIpvsInterface } from './kernel/ipvs-cleanup.ts'
import { familyName, setOomScore, usableFamilies, writeSysctls } from './kernel/platform.ts'
import { needsRouteLocalnet, readSysctl, routeLocalnet, writeSysctl } from './kernel/sysctls.ts'
import { createProxyMetrics } from './metrics.ts'
import { awaitNode, type NodeBasis, nodeBasis, nodeFault, nodeFaultMessages, watchNode } from './node.ts'
import { restartObstacles } from './restart-obstacles.ts'
import { serviceSource } from './service-source.ts'
import { clusterOptions, type ServeOptions, type Shared } from './shared.ts'
import { checkStart } from './start-checks.ts'
import type { WatchedObjects } from './start-family.ts'
import { startProxying } from './start-proxying.ts'
import { version } from './version.ts'
import { watchConfig } from './watch-config.ts'

/** Starts everything; returns when the first sync is on its way. Rejects when the node cannot be served. */
export async function serve(options: ServeOptions): Promise<void> {
  const { configuration, log, shutdown, master } = options
  const clock = systemClock
  await setOomScore(configuration.oomScoreAdj, log)
  const registry = createMetrics()
  const access = { ...clusterOptions(configuration, master), ...clientIdentity('kube-proxy-ts', version, log) }
  const cluster = createContactMetric(registry)(await connectCluster(access))
  shutdown.defer('cluster', () => cluster.close())
  // The lists are under way while the rest of the start waits for the node and for programs.
  const watched = watchObjects(cluster, options)
  const nodeName = configuration.hostnameOverride || hostname().trim().toLowerCase()
  const nodeInformer = watchNode(cluster, nodeName)
  reportErrors(nodeInformer, log)
  shutdown.defer('node', () => nodeInformer.close())
  const usesPodCidrs = configuration.detectLocalMode === 'NodeCIDR'
  log.info('Waiting for the API server; installed rules stay until the first sync', { node: nodeName })
  const node = await awaitNode(nodeInformer, { nodeName, usesPodCidrs, clock, log, signal: shutdown.signal })
  const nodeIps = detectNodeIps(nodeAddresses(node), configuration.bindAddress)
  await writeSysctls(configuration, log)
  const families = await usableFamilies(configuration.mode, nodeIps, log, options.nftablesLayout)
  const podCidrs = node?.spec?.podCIDRs ?? []
  const facts = {
    configuration,
    podCidrs,
    families: families.map((one) => one.family),
    primaryFamily: nodeIps.primaryFamily,
  }
  const { warnings, fatal } = checkStart(facts)
  for (const warning of warnings) log.warn(warning)
  if (hasIpvsInterface())
    for (const { field, change, action } of ipvsChanges(configuration))
      log.warn(`Leaving IPVS mode: ${change} ${action}`, { field })
  if (fatal.length > 0) throw new Error(fatal.join('; '))
  if (needsRouteLocalnet(configuration, nodeIps, facts.families)) await writeSysctl(routeLocalnet, 1)
  const metrics = createProxyMetrics(
    families.map((one) => familyName(one.family)),
    configuration.mode,
    registry,
  )
  const shared: Shared = {
    options,
    cluster,
    clock,
    nodeName,
    nodeIps,
    nodeInformer,
    metrics,
    state: { health: initialHealth, hasSynced: false },
  }
  // Before anything says that the proxy is up: a node that goes during the start must end it too.
  watchNodeFaults(shared, nodeBasis(node), usesPodCidrs)
  followConfigFile(shared)
  await startServers(shared)
  const isTcpLiberal = ((await readSysctl('net/netfilter/nf_conntrack_tcp_be_liberal')) ?? 0) !== 0
  await startProxying(shared, families, watched, isTcpLiberal)
}

/** Says what keeps the cluster from being seen, as it happens. */
function reportErrors({ errors$ }: Pick<Informer<KubeObject>, 'errors$'>, log: Log): void {
  errors$.subscribe(({ message }) =>
    log.warn('Failed to list or watch; keeping the current rules and retrying', { err: message }),
  )
}

async function startServers(shared: Shared): Promise<void> {
  const { options, cluster, metrics, clock, nodeInformer, nodeName, state } = shared
  const { configuration, log, shutdown } = options
  const node = (): Node | undefined => nodeInformer.store.getByKey(objectKey(undefined, nodeName))
  const common = {
    configuration,
    process: options.process,
    metrics,
    clock,
    wallMs: Date.now,
    log,
    health: () => state.health,
    hasSynced: () => state.hasSynced,
    isNodeEligible: () => isNodeEligible(node()),
  }
  const binding = { clock, log, isFatal: configuration.bindAddressHardFail, signal: shutdown.signal }
  const start = async (name: 'healthz' | 'metrics', listen: () => ReturnType<typeof serveHealth>): Promise<void> => {
    try {
      const server = await listenUntilBound(name, listen, binding)
      if (server !== undefined) shutdown.defer(name, () => server.close())
    } catch (error) {
      const note = `${name} server failed: ${error instanceof Error ? error.message : String(error)}`
      await recordEvent(cluster, nodeName, serverEvent(nodeName, name, note), Date.now(), log)
      throw new Error(note)
    }
  }
  const servers = [
    ...(configuration.healthzBindAddress === '' ? [] : [start('healthz', () => serveHealth(common))]),
    ...(configuration.metricsBindAddress === '' ? [] : [start('metrics', () => serveMetrics(common))]),
  ]
  // An address that is taken must not hold up the rules unless the configuration says that it is fatal.
  if (configuration.bindAddressHardFail) await Promise.all(servers)
}

/** Everything rules are made of, as it is in the cluster. */
function watchObjects(cluster: Cluster, { configuration, log, shutdown }: ServeOptions): WatchedObjects {
  const options = { ...compressedList, resyncPeriodMs: configuration.configSyncPeriodMs }
  const services = createInformer<Service>(serviceSource(cluster), options)
  const slices = createInformer<EndpointSlice>(
    cluster.source(EndpointSlices, { labelSelector: '!service.kubernetes.io/headless' }),
    options,
  )
  const serviceCidrs =
    configuration.mode === 'nftables' ? createInformer<ServiceCidr>(cluster.source(ServiceCidrs)) : undefined
  const all = [serviceCidrs, services, slices].filter((informer) => informer !== undefined)
  for (const informer of all) {
    reportErrors(informer, log)
    informer.start()
  }
  shutdown.defer('informers', async () => void (await Promise.all(all.map((informer) => informer.close()))))
  return { services, slices, serviceCidrs }
}

function serverEvent(nodeName: string, server: 'healthz' | 'metrics', note: string) {
  return {
    type: 'Warning',
    reason: server === 'healthz' ? 'FailedToStartProxierHealthcheck' : 'FailedToStartMetricServer',
    action: 'StartKubeProxy',
    note,
    regarding: { kind: 'Node', name: nodeName },
  } as const
}

function watchNodeFaults({ options, nodeInformer, nodeName }: Shared, basis: NodeBasis, usesPodCidrs: boolean): void {
  const check = (): void => {
    const fault = nodeFault(basis, nodeInformer.store.getByKey(objectKey(undefined, nodeName)), usesPodCidrs)
    if (fault !== undefined) options.fail(`Node ${nodeName} ${nodeFaultMessages[fault]}; the proxy has to be restarted`)
  }
  nodeInformer.changes$.subscribe(check)
  // What happened between the waiting for the node and the subscription.
  check()
}

function followConfigFile({ options, metrics, nodeInformer, nodeName }: Shared): void {
  if (options.configFile === undefined) return
  const subscription = watchConfig({
    file: options.configFile,
    obstaclesTo: (text) => restartObstacles(text, options, nodeInformer.store.getByKey(objectKey(undefined, nodeName))),
    onPending: (isPending) => metrics.restartPending.set(Number(isPending)),
    restart: options.fail,
    log: options.log,
  })
  options.shutdown.defer('configuration file', () => subscription.unsubscribe())
}
