// The entry point `@kubewire/informer/connect`. `connectCluster` connects with a kubeconfig file, the Pod's service
// account, or a `KubeConfig` object of `@kubernetes/client-node` ("client-node").

import type { Cluster } from '../api/source.ts'
import { WatchError } from '../api/watch-error.ts'
import { clientNodeCredentials } from './auth/client-node-credentials.ts'
import { type KubeconfigOptions, readContextOrError } from './auth/kubeconfig.ts'
import { contextView, type LoadedKubeConfig } from './auth/kubeconfig-view.ts'
import { connectContext } from './connect-kubeconfig.ts'
import type { ClientOptions } from './http/client-options.ts'
import { createHttpCluster } from './http/http-cluster.ts'
import { connectInCluster } from './in-cluster.ts'

/** Options of `connectCluster`. */
export interface ConnectOptions extends KubeconfigOptions, ClientOptions {
  /**
   * An already loaded `KubeConfig` of client-node. If it is set, `path`, `text` and `server` are ignored, and `context`
   * selects a context without modifying the `KubeConfig`.
   *
   * A custom implementation may be modified, however: if it stores its current context in a closure, a private field or
   * another object, `context` changes it for all of its users. Pass an instance that nothing else uses.
   */
  readonly kubeConfig?: LoadedKubeConfig
}

/**
 * Connects to a cluster. Pass a `KubeConfig` of client-node, or options to connect as kubectl does: with `$KUBECONFIG`
 * or `~/.kube/config`, or with the Pod's service account if those select no context. Rejects with `INF_CONNECT` if none
 * of these exists, or if the kubeconfig is not valid.
 *
 * No request is sent yet. Pass `cluster.source(resource)` to `createInformer`, and call `cluster.close()` when you are
 * done, or declare the cluster with `await using`.
 *
 * @example
 * ```ts
 * import { connectCluster } from '@kubewire/informer/connect'
 *
 * const cluster = await connectCluster({ context: 'staging', userAgent: 'my-tool/1.0' })
 * console.log(await cluster.request({ method: 'GET', path: '/version' }))
 * await cluster.close()
 * ```
 */
export async function connectCluster(
  options: ConnectOptions | LoadedKubeConfig = {},
): Promise<Cluster & AsyncDisposable> {
  // Only a `KubeConfig` has this method.
  if ('applyToHTTPSOptions' in options) return connectWithClientNode(options, {})
  if (options.kubeConfig !== undefined) return connectWithClientNode(options.kubeConfig, options)
  const contextOrError = await readContextOrError(options)
  if (!(contextOrError instanceof WatchError)) return connectContext(contextOrError, options)
  // No context is selected; `readContextOrError` throws all other errors. Fall back to the service account, unless the
  // caller passed a kubeconfig as `text` or the process is not in a Pod.
  const { env = process.env, text } = options
  if (text !== undefined || !env['KUBERNETES_SERVICE_HOST']) throw contextOrError
  return connectInCluster(options)
}

function connectWithClientNode(config: LoadedKubeConfig, options: ConnectOptions): Cluster & AsyncDisposable {
  // `view` acts as `config` with the requested context selected.
  const view = contextView(config, options.context)
  return createHttpCluster(clientNodeCredentials(view), { ...options, proxyUrl: view.getCurrentCluster()?.proxyUrl })
}
