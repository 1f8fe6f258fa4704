// What the daemon is started with, and what everything in its process shares.

import type { Clock, ConnectClusterOptions, Log, Shutdown } from '@kubewire/daemon-kit'
import type { Cluster, Informer } from '@kubewire/informer'
import type { NftLayout } from '@kubewire/iptables-gen'
import type { LoadedConfiguration, NodeIps, ProxyConfiguration } from '@kubewire/iptables-gen/config'
import type { Node } from '@kubewire/kube-model'
import type { ConfigFile } from './config/watch-config.ts'
import type { ProxyHealth } from './health/proxy-health.ts'
import type { ProcessFacts } from './health/zpages.ts'
import type { ProxyMetrics } from './metrics/metrics.ts'

/** What the daemon is started with. */
export interface ServeOptions {
  readonly configuration: ProxyConfiguration
  /** Undefined without `--config`. */
  readonly configFile: ConfigFile | undefined
  /** The configuration that a start with the same flags would get from a file with this text. */
  readonly loadText: (text: string) => Promise<LoadedConfiguration>
  readonly master: string
  readonly nftablesLayout: NftLayout
  /** Facts for `/flagz` and `/statusz`. */
  readonly process: ProcessFacts
  readonly log: Log
  readonly shutdown: Shutdown
  /** Ends the process with status 1 so that its supervisor starts it again. */
  readonly fail: (reason: string) => void
}

/** What everything in the process shares. */
export interface Shared {
  readonly options: ServeOptions
  readonly cluster: Cluster
  readonly clock: Clock
  readonly nodeName: string
  readonly nodeIps: NodeIps
  readonly nodeInformer: Informer<Node>
  readonly metrics: ProxyMetrics
  readonly state: { health: ProxyHealth; hasSynced: boolean }
}

/** How a configuration and `--master` reach the API server. */
export function clusterOptions({ qps, burst, kubeconfig }: ProxyConfiguration, master: string): ConnectClusterOptions {
  return { qps, burst, ...(kubeconfig === '' ? {} : { kubeconfig }), ...(master === '' ? {} : { server: master }) }
}
