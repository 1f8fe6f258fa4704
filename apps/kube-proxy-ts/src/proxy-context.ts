// The options with which the daemon's `serve` function starts the proxy, the process-wide state that it passes to the
// startup and sync code, and the API client options that follow from the configuration.

import type { Clock, ConnectClusterOptions, Log, Shutdown } from '@kubewire/daemon-kit'
import type { Cluster, Informer } from '@kubewire/informer'
import type { NftLayout } from '@kubewire/iptables-gen'
import type { LoadedConfiguration, NodeIps, ProxyConfiguration } from '@kubewire/iptables-gen/config'
import type { Node } from '@kubewire/kube-model'
import type { ProxyConfigFile } from './config/watch-config.ts'
import type { ProxyHealth } from './health/proxy-health.ts'
import type { ProcessInfo } from './health/zpages.ts'
import type { ProxyMetrics } from './metrics/metrics.ts'

/** The settings that main.ts derives from the flags and the configuration file. */
export interface ProxyServeOptions {
  readonly configuration: ProxyConfiguration
  /** Undefined without `--config`. */
  readonly configFile: ProxyConfigFile | undefined
  /** Returns the configuration that a restart with the same flags would load from a file with this text. */
  readonly loadConfigFromText: (text: string) => Promise<LoadedConfiguration>
  /** The value of `--master`, the API server's URL, or an empty string. */
  readonly master: string
  /** In nftables mode, whether each Service port has its own chains (`kube-proxy`) or only map elements (`flat`). */
  readonly nftablesLayout: NftLayout
  /** The process information for `/flagz` and `/statusz`. */
  readonly processInfo: ProcessInfo
  readonly log: Log
  readonly shutdown: Shutdown
  /** Shuts the process down with exit status 1, so that its supervisor restarts it. */
  readonly exitWithError: (reason: string) => void
}

/** The dependencies and state that both IP families and the HTTP servers share. */
export interface ProxyContext {
  readonly options: ProxyServeOptions
  readonly cluster: Cluster
  readonly clock: Clock
  readonly nodeName: string
  readonly nodeIps: NodeIps
  readonly nodeInformer: Informer<Node>
  readonly metrics: ProxyMetrics
  /** What `/healthz` reports. `hasSynced` is true once every IP family with Services has had its rules installed. */
  readonly healthState: { health: ProxyHealth; hasSynced: boolean }
}

/** Returns the API client options for a configuration and the `--master` flag. */
export function clusterOptions({ qps, burst, kubeconfig }: ProxyConfiguration, master: string): ConnectClusterOptions {
  return { qps, burst, ...(kubeconfig === '' ? {} : { kubeconfig }), ...(master === '' ? {} : { server: master }) }
}
