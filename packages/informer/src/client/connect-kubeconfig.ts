// From a kubeconfig to a connection.

import type { Cluster } from '../api/source.ts'
import { contextConflict } from './auth/context-conflict.ts'
import { loginOf } from './auth/context-login.ts'
import { type KubeconfigContext, type KubeconfigOptions, kubeconfigError, readKubeconfig } from './auth/kubeconfig.ts'
import type { ClientOptions } from './http/client-options.ts'
import { createHttpCluster } from './http/http-cluster.ts'

export { type KubeconfigContext, type KubeconfigOptions, loginOf, readKubeconfig }

/** Connects as a kubeconfig says. Rejects with `INF_CONNECT` when there is no such file, context or server. */
export async function connectKubeconfig(options: KubeconfigOptions & ClientOptions = {}): Promise<Cluster> {
  return connectContext(await readKubeconfig(options), options)
}

/** Connects with a context that has been read, through its `proxy-url` or else the proxy of the environment. */
export function connectContext(
  context: KubeconfigContext,
  options: Pick<KubeconfigOptions, 'env'> & ClientOptions = {},
): Cluster {
  const conflict = contextConflict(context)
  if (conflict !== undefined) throw kubeconfigError(`context "${context.contextName}": ${conflict}`)
  const { 'proxy-url': proxyUrl, 'disable-compression': isUncompressed } = context.cluster
  return createHttpCluster(loginOf(context), { ...options, proxyUrl, isCompressed: !isUncompressed })
}

/**
 * What in the context makes the whole of client-node load.
 *
 * @deprecated Since 0.2.0. Use `connectContext`, which handles every context.
 */
export function unsupportedIn({ cluster, user }: KubeconfigContext): string | undefined {
  if (user['auth-provider'] !== undefined) return 'an auth provider'
  return cluster['proxy-url'] === undefined ? undefined : 'a proxy'
}
