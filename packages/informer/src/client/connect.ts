// Connects with whatever is there: a kubeconfig, the service account, or a `KubeConfig` of the caller.

import type { Cluster } from '../api/source.ts'
import { WatchError } from '../api/watch-error.ts'
import { type KubeconfigContext, type KubeconfigOptions, readKubeconfig } from './auth/kubeconfig.ts'
import { connectContext } from './connect-kubeconfig.ts'
import { createHttpCluster } from './http/http-cluster.ts'
import type { Credentials, Login, TlsMaterial } from './http/login.ts'
import type { RateLimit } from './http/throttle.ts'
import { connectInCluster } from './in-cluster.ts'

/** The part of client-node's `KubeConfig` that is used. Any version fits, and its type declarations are not needed. */
interface LoadedKubeConfig {
  setCurrentContext(context: string): void
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string | undefined } | null
  applyToHTTPSOptions(options: object): Promise<void>
}

/** Options of `connectCluster`. */
export interface ConnectOptions extends KubeconfigOptions, RateLimit {
  /** A `KubeConfig` of client-node that is loaded already; everything else is then ignored but `context` and the rate limit. */
  readonly kubeConfig?: LoadedKubeConfig
}

/**
 * Connects to a cluster with a `KubeConfig` of client-node, or as kubectl does: with `$KUBECONFIG` or `~/.kube/config`,
 * else with the service account of the Pod. Rejects with `INF_CONNECT` if none of these exists.
 *
 * @example
 * const cluster = await connectCluster({ context: 'staging' })
 * const same = await connectCluster(kubeConfig)
 */
export async function connectCluster(options: ConnectOptions | LoadedKubeConfig = {}): Promise<Cluster> {
  if ('applyToHTTPSOptions' in options) return clientNodeCluster(options, {})
  if (options.kubeConfig !== undefined) return clientNodeCluster(options.kubeConfig, options)
  const context = await findContext(options)
  return context === undefined ? connectInCluster(options) : connectContext(context, options)
}

async function findContext(options: ConnectOptions): Promise<KubeconfigContext | undefined> {
  const { env = process.env } = options
  const isNamed = options.path !== undefined || options.text !== undefined || Boolean(env['KUBECONFIG'])
  try {
    return await readKubeconfig(options)
  } catch (error) {
    if (isNamed || !env['KUBERNETES_SERVICE_HOST']) throw error
    return undefined
  }
}

/** A cluster whose credentials come from `KubeConfig.applyToHTTPSOptions`. */
function clientNodeCluster(config: LoadedKubeConfig, connect: ConnectOptions): Cluster {
  if (connect.context !== undefined) config.setCurrentContext(connect.context)
  const server = config.getCurrentCluster()?.server
  if (!server)
    throw new WatchError({
      code: 'INF_CONNECT',
      step: 'connect',
      message: 'expected a current cluster in the KubeConfig',
    })
  let proxyAgent: Credentials['agent']
  const login: Login = {
    server,
    credentials: async () => {
      const options: { readonly agent?: unknown; readonly headers?: unknown } = {}
      // client-node refuses plain http although `kubectl proxy` needs it; such servers take no credentials.
      if (server.startsWith('https:')) await config.applyToHTTPSOptions(options)
      const { ca, cert, key, servername, rejectUnauthorized } = options as TlsMaterial
      // A new agent comes with every call; only the way through a proxy is worth keeping, once.
      if (config.getCurrentCluster()?.proxyUrl) proxyAgent ??= options.agent as Credentials['agent']
      return {
        headers: (options.headers ?? {}) as Credentials['headers'],
        tls: {
          ...(ca === undefined ? {} : { ca }),
          ...(cert === undefined ? {} : { cert }),
          ...(key === undefined ? {} : { key }),
          ...(servername === undefined ? {} : { servername }),
          ...(rejectUnauthorized === undefined ? {} : { rejectUnauthorized }),
        },
        ...(proxyAgent === undefined ? {} : { agent: proxyAgent }),
      }
    },
    refresh: () => {
      proxyAgent = undefined
    },
  }
  return createHttpCluster(login, connect)
}
