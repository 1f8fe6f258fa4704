// API client settings that the daemons share: the user agent, the list mode and the host label of the client metrics.

import type { WatchResourceOptions } from '@kubewire/informer'
import { readKubeconfig } from '@kubewire/informer/kubeconfig'
import { joinHostPort } from '@kubewire/kube-model'
import type { ConnectClusterOptions } from './cluster.ts'
import type { Log } from './log.ts'

/**
 * Informer options for large collections. They load the initial objects with paged list requests instead of a watch
 * with `sendInitialEvents`, because pages compress well. API servers before 1.37 do not compress a watch, which makes
 * it eight times the size. Later versions compress it event by event, which costs them more CPU.
 */
export const pagedListOptions: WatchResourceOptions = { initialList: 'paged' }

/**
 * Returns connection options that set a client-go style user agent, for audit logs, and log the API server's warnings.
 */
export function apiClientOptions(program: string, version: string, log: Pick<Log, 'warn'>): ConnectClusterOptions {
  return {
    userAgent: `${program}/v${version} (${process.platform}/${process.arch})`,
    onWarning: (text) => log.warn(`Warning from the API server: ${text}`),
  }
}

/**
 * Returns the host, and the port if it has one, of the API server that these options select. The daemons use it as the
 * `host` label of their API request metrics, as client-go does.
 */
export async function apiServerHost({
  kubeconfig: path,
  context = '',
  server,
}: ConnectClusterOptions): Promise<string> {
  const kubeconfigServer = async (): Promise<string | undefined> => {
    const selected = await readKubeconfig({ ...(path && { path }), context }).catch(() => undefined)
    return selected?.cluster.server
  }
  const url = server ?? (await kubeconfigServer())
  if (url !== undefined) return URL.canParse(url) ? new URL(url).host : url
  // Without a server URL or a usable kubeconfig, the in-cluster address from the environment applies.
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port } = process.env
  return joinHostPort(host, Number(port))
}
