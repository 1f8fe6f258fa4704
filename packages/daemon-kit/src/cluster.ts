// Turns a daemon's connection flags into an API server connection, using a kubeconfig, the Pod's service account, or a
// server URL with TLS files.

import type { Cluster } from '@kubewire/informer'
import { connectCluster as connectInformerCluster } from '@kubewire/informer/connect'

/**
 * Options of `connectCluster`. By default it tries `$KUBECONFIG`, `~/.kube/config` and the Pod's service account, in
 * that order.
 */
export interface ConnectClusterOptions {
  /** The path of a kubeconfig file. */
  readonly kubeconfig?: string
  /** The kubeconfig context to use. Defaults to the current context. */
  readonly context?: string
  /**
   * The URL of the API server. It overrides the server in `kubeconfig`; without `kubeconfig`, no kubeconfig is read.
   */
  readonly server?: string
  /** Paths of the CA, the client certificate and its key. Used only if `server` is set and `kubeconfig` is not. */
  readonly tlsFiles?: { readonly ca?: string; readonly cert?: string; readonly key?: string }
  /** The maximum number of requests per second, not counting watches. Unlimited by default. */
  readonly qps?: number
  /** The number of requests that may be sent at once before `qps` applies. */
  readonly burst?: number
  /** The `User-Agent` header, which identifies the program in audit logs. */
  readonly userAgent?: string
  /** Called once for each distinct warning of the API server. */
  readonly onWarning?: (text: string) => void
}

/**
 * Returns a cluster connection, with `source` for lists and watches and `request` for other calls. It only reads the
 * configuration and sends no request.
 *
 * @throws A `WatchError` of `@kubewire/informer`, with the code `INF_CONNECT`, if no usable configuration is found
 */
export function connectCluster(options: ConnectClusterOptions = {}): Promise<Cluster> {
  const { kubeconfig, context, server, tlsFiles = {}, ...client } = options
  if (kubeconfig === undefined && server !== undefined) {
    return connectInformerCluster({ ...client, text: kubeconfigOf(server, tlsFiles) })
  }
  return connectInformerCluster({
    ...client,
    ...(kubeconfig === undefined ? {} : { path: kubeconfig }),
    ...(context === undefined ? {} : { context }),
    ...(server === undefined ? {} : { server }),
  })
}

/** Returns the text of a kubeconfig with a single context for the given server and TLS files. */
function kubeconfigOf(server: string, files: NonNullable<ConnectClusterOptions['tlsFiles']>): string {
  const cluster = { server, ...(files.ca === undefined ? {} : { 'certificate-authority': files.ca }) }
  const user = {
    ...(files.cert === undefined ? {} : { 'client-certificate': files.cert }),
    ...(files.key === undefined ? {} : { 'client-key': files.key }),
  }
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'given',
    clusters: [{ name: 'given', cluster }],
    users: [{ name: 'given', user }],
    contexts: [{ name: 'given', context: { cluster: 'given', user: 'given' } }],
  })
}
