// The credentials of a `KubeConfig` of client-node that the caller has loaded, through its public members.

import { WatchError } from '../../api/watch-error.ts'
import type { Credentials, Login } from '../http/login.ts'
import type { TlsMaterial } from '../transport/trust.ts'
import { execCredentials } from './exec-credentials.ts'
import { serverUrl } from './kubeconfig.ts'
import type { ExecPlugin } from './kubeconfig-schema.ts'

/** The part of client-node's `KubeConfig` that is used. Any version fits, and its type declarations are not needed. */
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

/** The login of the current context. It keeps that context when the caller selects another. */
export function clientNodeLogin(config: LoadedKubeConfig): Login {
  const cluster = config.getCurrentCluster()
  if (!cluster?.server) {
    const message = 'expected a current cluster in the KubeConfig'
    throw new WatchError({ code: 'INF_CONNECT', step: 'connect', message })
  }
  const server = serverUrl(cluster.server)
  const { exec, impersonateUser } = config.getCurrentUser?.() ?? {}
  // client-node refuses plain HTTP although `kubectl proxy` needs it. Such servers get no credentials.
  if (!server.startsWith('https:')) {
    const headers = impersonateUser ? { 'impersonate-user': impersonateUser } : {}
    return { server, credentials: async () => ({ headers, tls: {} }), refresh: () => {} }
  }
  const view = withoutExecPlugin(config)
  const plugin = exec ? execCredentials(exec, async () => clusterInfo(server, (await applied(view)).tls)) : undefined
  return {
    server,
    credentials: async (signal) => {
      const { headers, tls } = await applied(view)
      if (plugin === undefined || 'Authorization' in headers || tls.cert) return { headers, tls }
      const { token, clientCertificateData: cert, clientKeyData: key } = await plugin.credentials(signal)
      return {
        headers: token ? { ...headers, Authorization: `Bearer ${token}` } : headers,
        tls: cert && key ? { ...tls, cert, key } : tls,
      }
    },
    refresh: () => plugin?.forget(),
  }
}

/**
 * A view of `config` that selects `context`, by default the current one. Selecting a context in the view or in `config`
 * does not affect the other, but renewed credentials are shared.
 */
export function contextView(config: LoadedKubeConfig, context?: string): LoadedKubeConfig {
  const selected = context ?? config.getCurrentContext?.()
  if (selected === undefined) return config
  const view = writableView(config)
  try {
    view.setCurrentContext(selected)
    view.getCurrentCluster()
    return view
  } catch (error) {
    // A view cannot reach the private fields of the caller's own class, so that object has to select the context itself.
    if (!(error instanceof TypeError) || config.getCurrentContext !== undefined) throw error
    config.setCurrentContext(selected)
    return config
  }
}

/** An inherited property that is read-only, as those of a frozen object are, could not be assigned. */
function writableView(config: LoadedKubeConfig): LoadedKubeConfig {
  const readOnly = Object.entries(Object.getOwnPropertyDescriptors(config)).filter(([, one]) => one.writable === false)
  return Object.create(config, Object.fromEntries(readOnly.map(([name, one]) => [name, { ...one, writable: true }])))
}

// client-node cannot cancel a credential plugin and gives it no KUBERNETES_EXEC_INFO, so the view hides it. Without any
// user, client-node would not apply the cluster's CA.
function withoutExecPlugin(config: LoadedKubeConfig): LoadedKubeConfig {
  if (config.getCurrentContext === undefined) return config
  const view = contextView(config)
  view.getCurrentUser = () => {
    const user = config.getCurrentUser?.call(view)
    return user && !user.exec ? user : { ...user, exec: undefined }
  }
  return view
}

async function applied(config: LoadedKubeConfig): Promise<Credentials> {
  const options: TlsMaterial & { headers?: Credentials['headers']; auth?: string; agent?: unknown } = {}
  await config.applyToHTTPSOptions(options)
  const { headers, auth, agent: _agent, ...tls } = options
  const basic = auth ? { Authorization: `Basic ${Buffer.from(auth).toString('base64')}` } : {}
  return { headers: { ...basic, ...headers }, tls }
}

/** `spec.cluster` of an ExecCredential. */
function clusterInfo(server: string, { ca, servername, rejectUnauthorized }: TlsMaterial): object {
  return {
    server,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'tls-server-name': servername,
    'insecure-skip-tls-verify': rejectUnauthorized === false,
  }
}
