// Connects to the Kubernetes API server with the options of a Corefile plugin, such as `kubernetes { endpoint URL }`.
// A `ClusterAccess` holds those options: the server, the credentials and the rate limits.

import { existsSync } from 'node:fs'
import { type ConnectClusterOptions, connectCluster, type Log } from '@kubewire/daemon-kit'
import { apiClientOptions, apiServerHost } from '@kubewire/daemon-kit/internal'
import type { ClusterAccess, MetricsPort } from '@kubewire/dns-core'
import type { Cluster } from '@kubewire/informer'
import { version } from '../version.ts'
import { meterCluster } from './metered-cluster.ts'

/**
 * Returns a rate-limited, instrumented client for the API server. Rejects if the kubeconfig or the in-cluster
 * configuration is missing or unusable.
 */
export async function connectToApiServer(
  access: ClusterAccess,
  metrics: MetricsPort,
  log: Pick<Log, 'warn'>,
): Promise<Cluster> {
  const clientOptions = chooseClientOptions(access, process.env)
  // Report a missing kubeconfig in the words of Go's os.Stat, as CoreDNS does.
  if (clientOptions.kubeconfig !== undefined && !existsSync(clientOptions.kubeconfig))
    throw new Error(`stat ${clientOptions.kubeconfig}: no such file or directory`)
  // `apiClientOptions` sets the User-Agent, and logs the API server's warnings.
  const cluster = await connectCluster({ ...clientOptions, ...apiClientOptions('coredns-ts', version, log) })
  return meterCluster(cluster, { limits: access, host: await apiServerHost(clientOptions), metrics })
}

/**
 * Chooses the server and credentials in the same order as CoreDNS: `kubeconfig`, then `endpoint` with `tls`, then the
 * Pod's service account. Throws if neither option is set and `env` lacks the in-cluster address of the API server.
 */
export function chooseClientOptions(
  { kubeconfig, endpoint, tls }: ClusterAccess,
  env: NodeJS.ProcessEnv,
): ConnectClusterOptions {
  if (kubeconfig !== undefined) return { kubeconfig: kubeconfig.file, context: kubeconfig.context ?? '' }
  if (endpoint !== undefined) {
    // An endpoint without a scheme uses HTTPS if `tls` is set, and HTTP otherwise (client-go `DefaultServerUrlFor`).
    const server = endpoint.includes('://') ? endpoint : `${tls === undefined ? 'http' : 'https'}://${endpoint}`
    return { server, tlsFiles: tls ?? {} }
  }
  // Empty options select the Pod's service account.
  if (env['KUBERNETES_SERVICE_HOST'] && env['KUBERNETES_SERVICE_PORT']) return {}
  const requirement = 'KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be defined'
  throw new Error(`unable to load in-cluster configuration, ${requirement}`)
}
