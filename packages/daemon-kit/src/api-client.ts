// API client settings that the daemons share: the user agent, the list mode and the host label of the client metrics.

import type { WatchResourceOptions } from '@kubewire/informer'
import { readKubeconfig } from '@kubewire/informer/kubeconfig'
import { joinHostPort } from '@kubewire/kube-model'
import type { ConnectClusterOptions } from './cluster.ts'
import type { Log } from './log.ts'

/**
 * Watch options for large collections, which load the initial objects with a paged list instead of a streamed one. API
 * servers before 1.37 compress only a paged list, so a streamed one is eight times the size. Later versions also
 * compress a stream, but event by event, which costs them more CPU.
 */
export const compressedList: WatchResourceOptions = { initialList: 'paged' }

/**
 * Returns connection options that set a client-go style user agent, for audit logs, and log the API server's warnings.
 */
export function clientIdentity(program: string, version: string, log: Pick<Log, 'warn'>): ConnectClusterOptions {
  return {
    userAgent: `${program}/v${version} (${process.platform}/${process.arch})`,
    onWarning: (text) => log.warn(`Warning from the API server: ${text}`),
  }
}

/**
 * Returns the `host:port` of the API server that `connectCluster` would use with these options. The value is used as
 * the `host` label of the client-go metrics.
 */
export async function apiServerHost({
  kubeconfig: path,
  context = '',
  server,
}: ConnectClusterOptions): Promise<string> {
  // Without a server URL or a usable kubeconfig, the in-cluster address from the environment applies.
  const kubeconfigServer = async (): Promise<string | undefined> => {
    const selected = await readKubeconfig({ ...(path && { path }), context }).catch(() => undefined)
    return selected?.cluster.server
  }
  const url = server ?? (await kubeconfigServer())
  if (url !== undefined) return URL.canParse(url) ? new URL(url).host : url
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port } = process.env
  return joinHostPort(host, Number(port))
}
