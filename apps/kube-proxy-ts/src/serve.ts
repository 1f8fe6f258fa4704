// The top-level wiring of the daemon, called by main.ts. It starts the informers, prepares the node, opens the health
// and metrics ports, and then keeps the rules in sync with the cluster.

import { hostname } from 'node:os'
import { connectCluster, createMetrics, systemClock } from '@kubewire/daemon-kit'
import {
  addHttpShedMetric,
  apiClientOptions,
  apiServerHost,
  createApiSilenceMetric,
} from '@kubewire/daemon-kit/internal'
import { captureNodeState } from '@kubewire/iptables-gen/internal'
import { awaitNode, watchNode } from './cluster/node.ts'
import { watchObjects } from './cluster/watch-objects.ts'
import { initialHealth } from './health/proxy-health.ts'
import { familyName, setOomScore } from './kernel/platform.ts'
import { registerBuildInfo } from './metrics/build-info.ts'
import { createProxyMetrics } from './metrics/metrics.ts'
import { createRestClientMetrics } from './metrics/rest-client-metrics.ts'
import { clusterOptions, type ProxyContext, type ProxyServeOptions } from './proxy-context.ts'
import { prepareNode } from './startup/prepare-node.ts'
import { exitOnConfigFileChange, exitOnNodeChange } from './startup/restart-triggers.ts'
import { startProxying } from './startup/start-proxying.ts'
import { startServers } from './startup/start-servers.ts'
import { version } from './version.ts'

/** Starts the proxy, and resolves after the first sync attempt. Rejects if the proxy cannot run on this node. */
export async function serve(options: ProxyServeOptions): Promise<void> {
  const { configuration, log, shutdown, master } = options
  const clock = systemClock
  const registry = createMetrics()
  addHttpShedMetric(registry)
  await setOomScore(configuration.oomScoreAdj, log)

  // Watch Services, EndpointSlices and this Node. The initial lists load while the rest of the startup continues.
  const connectOptions = {
    ...clusterOptions(configuration, master),
    ...apiClientOptions('kube-proxy-ts', version, log),
  }
  const [connection, server] = await Promise.all([connectCluster(connectOptions), apiServerHost(connectOptions)])
  // Wrap the API client, so that metrics record its requests and the time since the API server was last heard from.
  const withLastContactMetric = createApiSilenceMetric(registry)
  const withRequestMetrics = createRestClientMetrics(registry)
  const cluster = withLastContactMetric(withRequestMetrics(connection, server))
  shutdown.defer('cluster', () => cluster.close())
  const informers = watchObjects(cluster, options, registerBuildInfo(registry, cluster, log))
  const nodeName = configuration.hostnameOverride || hostname().trim().toLowerCase()
  const nodeInformer = watchNode(cluster, nodeName, log)
  shutdown.defer('node', () => nodeInformer.close())

  // Wait for the Node, whose addresses determine the primary IP family. Then write the sysctls, and find the IP
  // families that the kernel supports. `isTcpLiberal` is the value of the sysctl `nf_conntrack_tcp_be_liberal`.
  log.info('Waiting for the API server; installed rules stay until the first sync', { server, node: nodeName })
  const usesPodCidrs = configuration.detectLocalMode === 'NodeCIDR'
  const node = await awaitNode(nodeInformer, { nodeName, usesPodCidrs, clock, log, signal: shutdown.signal })
  const { nodeIps, families, isTcpLiberal } = await prepareNode(node, options)

  // Exit for a restart when the Node or the configuration file changes, and serve health and metrics. The servers start
  // last, so that if the Node is deleted during startup, the proxy exits before it reports healthy.
  const familyNames = families.map(({ family }) => familyName(family))
  const metrics = createProxyMetrics(familyNames, configuration.mode, registry)
  const healthState = { health: initialHealth, hasSynced: false }
  const context: ProxyContext = { options, cluster, clock, nodeName, nodeIps, nodeInformer, metrics, healthState }
  exitOnNodeChange(context, captureNodeState(node))
  exitOnConfigFileChange(context)
  await startServers(context)

  // Generate and apply the rules of each IP family, now and after every change.
  await startProxying(context, families, informers, isTcpLiberal)
}
