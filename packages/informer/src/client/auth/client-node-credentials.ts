// Obtains the server URL and credentials from a `KubeConfig` of `@kubernetes/client-node` that the caller passed to
// `connectCluster`. Only its public methods are used.
//
// The caller may go on using its `KubeConfig` and select another context. So this file works on a *view*: an object
// that inherits from the `KubeConfig`, in which a context can be selected or a method replaced without changing it.

import { WatchError } from '../../api/watch-error.ts'
import type { ApiServerAuth, Credentials } from '../http/login.ts'
import type { TlsMaterial } from '../transport/tls-material.ts'
import { createExecCredentialProvider } from './exec-credentials.ts'
import { normalizeServerUrl } from './kubeconfig.ts'
import type { ExecPlugin } from './kubeconfig-schema.ts'

/**
 * The methods of client-node's `KubeConfig` that this package uses. Any version of client-node matches, and its type
 * declarations are not needed.
 */
export interface LoadedKubeConfig {
  setCurrentContext(context: string): void
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string | undefined } | null
  applyToHTTPSOptions(options: object): Promise<void>
  getCurrentContext?(): string
  getCurrentUser?(): LoadedUser | null
}

interface LoadedUser {
  readonly name?: string
  readonly exec?: ExecPlugin | null | undefined
  readonly impersonateUser?: string | undefined
}

/**
 * Returns the server and credentials of the current context. If `config` has `getCurrentContext`, as client-node's
 * does, selecting another context later has no effect on them. The HTTP client calls `credentials` for each request,
 * and `refresh` to discard cached credentials, for example after a 401.
 */
export function clientNodeCredentials(config: LoadedKubeConfig): ApiServerAuth {
  const cluster = config.getCurrentCluster()
  if (!cluster?.server) {
    const message = 'expected a current cluster in the KubeConfig'
    throw new WatchError({ code: 'INF_CONNECT', step: 'connect', message })
  }
  const server = normalizeServerUrl(cluster.server)
  const { exec, impersonateUser } = config.getCurrentUser?.() ?? {}
  // client-node rejects plain HTTP, which `kubectl proxy` needs. Bypass client-node for such servers, and send no
  // credentials.
  if (!server.startsWith('https:')) {
    const headers = impersonateUser ? { 'impersonate-user': impersonateUser } : {}
    return { server, credentials: async () => ({ headers, tls: {} }), refresh: () => {} }
  }
  const configView = withoutExecPlugin(config)
  const execProvider = exec
    ? createExecCredentialProvider(exec, async () => clusterInfo(server, (await readRequestOptions(configView)).tls))
    : undefined
  return {
    server,
    credentials: async (signal) => {
      const { headers, tls } = await readRequestOptions(configView)
      // As in kubectl, static credentials take precedence over the exec plugin.
      const hasStaticCredentials = 'Authorization' in headers || Boolean(tls.cert)
      if (execProvider === undefined || hasStaticCredentials) return { headers, tls }
      const { token, clientCertificateData: cert, clientKeyData: key } = await execProvider.credentials(signal)
      return {
        headers: token ? { ...headers, Authorization: `Bearer ${token}` } : headers,
        tls: cert && key ? { ...tls, cert, key } : tls,
      }
    },
    refresh: () => execProvider?.forget(),
  }
}

/**
 * Returns a view of `config` that has `context` selected, by default the current one. Selecting a context in one does
 * not affect the other, but renewed credentials are shared.
 *
 * A custom implementation without `getCurrentContext` may get no view. `config` itself is returned if no `context` is
 * given, or if its methods fail on a view; in the second case, `context` is selected on `config`.
 */
export function contextView(config: LoadedKubeConfig, context?: string): LoadedKubeConfig {
  const selected = context ?? config.getCurrentContext?.()
  if (selected === undefined) return config
  const configView = writableView(config)
  try {
    configView.setCurrentContext(selected)
    // This call only tests that the view works. It throws if the method reads private fields.
    configView.getCurrentCluster()
    return configView
  } catch (error) {
    // A view cannot access the private fields of a custom class, which causes a TypeError. If that class has no
    // `getCurrentContext`, select the context on `config` itself.
    if (!(error instanceof TypeError) || config.getCurrentContext !== undefined) throw error
    config.setCurrentContext(selected)
    return config
  }
}

/**
 * Returns an object that inherits from `config`. Read-only properties, as in a frozen object, are copied as writable
 * ones, because inherited read-only properties cannot be assigned.
 */
function writableView(config: LoadedKubeConfig): LoadedKubeConfig {
  const readOnly = Object.entries(Object.getOwnPropertyDescriptors(config)).filter(
    ([, descriptor]) => descriptor.writable === false,
  )
  return Object.create(
    config,
    Object.fromEntries(readOnly.map(([name, descriptor]) => [name, { ...descriptor, writable: true }])),
  )
}

// Returns a view of `config` whose user has no exec plugin. This package runs the plugin itself, because client-node
// cannot cancel it and does not set KUBERNETES_EXEC_INFO. If the context has no user, the view gets an empty one,
// because client-node would otherwise not apply the cluster's CA.
function withoutExecPlugin(config: LoadedKubeConfig): LoadedKubeConfig {
  // Without `getCurrentContext`, `contextView` would return the caller's own object, which must not be modified. Such a
  // `config` keeps its plugin.
  if (config.getCurrentContext === undefined) return config
  const configView = contextView(config)
  configView.getCurrentUser = () => {
    const user = config.getCurrentUser?.call(configView)
    return user && !user.exec ? user : { ...user, exec: undefined }
  }
  return configView
}

/** Returns the headers and TLS options that client-node would set on a request. */
async function readRequestOptions(config: LoadedKubeConfig): Promise<Credentials> {
  const options: TlsMaterial & { headers?: Credentials['headers']; auth?: string; agent?: unknown } = {}
  await config.applyToHTTPSOptions(options)
  // `auth` is `user:password`. The agent is dropped, because this package opens its own connections.
  const { headers, auth, agent: _agent, ...tls } = options
  const basic = auth ? { Authorization: `Basic ${Buffer.from(auth).toString('base64')}` } : {}
  return { headers: { ...basic, ...headers }, tls }
}

/** Returns the `spec.cluster` field of an ExecCredential. */
function clusterInfo(server: string, { ca, servername, rejectUnauthorized }: TlsMaterial): object {
  return {
    server,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'tls-server-name': servername,
    'insecure-skip-tls-verify': rejectUnauthorized === false,
  }
}
