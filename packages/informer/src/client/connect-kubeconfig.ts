// The entry `@kubewire/informer/kubeconfig`, which connects to the cluster of a kubeconfig context.

import type { Cluster } from '../api/source.ts'
import { findContextProblem } from './auth/context-conflict.ts'
import { loginOf } from './auth/context-login.ts'
import { type KubeconfigContext, type KubeconfigOptions, kubeconfigError, readKubeconfig } from './auth/kubeconfig.ts'
import type { ClientOptions } from './http/client-options.ts'
import { createHttpCluster } from './http/http-cluster.ts'

export { type KubeconfigContext, type KubeconfigOptions, loginOf, readKubeconfig }

/**
 * Connects with a kubeconfig. Unlike `connectCluster`, it never falls back to the Pod's service account. Rejects with
 * a `WatchError` of code `INF_CONNECT` if the kubeconfig is unusable, for example if it lacks the selected context.
 */
export async function connectKubeconfig(
  options: KubeconfigOptions & ClientOptions = {},
): Promise<Cluster & AsyncDisposable> {
  return connectContext(await readKubeconfig(options), options)
}

/**
 * Connects with a context from `readKubeconfig`, through its `proxy-url` or else the proxy set in the environment.
 * Throws `INF_CONNECT` if the context has invalid or conflicting settings.
 */
export function connectContext(
  context: KubeconfigContext,
  options: Pick<KubeconfigOptions, 'env'> & ClientOptions = {},
): Cluster & AsyncDisposable {
  const conflict = findContextProblem(context)
  if (conflict !== undefined) throw kubeconfigError(`context "${context.contextName}": ${conflict}`)
  const { 'proxy-url': proxyUrl, 'disable-compression': isUncompressed } = context.cluster
  return createHttpCluster(loginOf(context), { ...options, proxyUrl, isCompressed: !isUncompressed })
}
