// Obtains the server URL and credentials from a `KubeConfig` of `@kubernetes/client-node` that the caller passed to
// `connectCluster`. Only its public methods are used.

import { permanentError } from '../../api/watch-error.ts'
import type { ApiServerAuth, Credentials } from '../http/login.ts'
import type { TlsMaterial } from '../transport/tls-material.ts'
import { createExecCredentialProvider } from './exec-credentials.ts'
import { normalizeServerUrl } from './kubeconfig.ts'
import { type LoadedKubeConfig, withoutExecPlugin } from './kubeconfig-view.ts'
import { type CachedFileReader, createCachedFileReader } from './read-file.ts'

/**
 * Returns the server and credentials of the current context. If `config` has `getCurrentContext`, as client-node's
 * does, selecting another context later has no effect on them. The HTTP client calls `credentials` for each request,
 * and `refresh` to discard cached credentials, for example after a 401.
 */
export function clientNodeCredentials(config: LoadedKubeConfig): ApiServerAuth {
  const cluster = config.getCurrentCluster()
  if (!cluster?.server) {
    const message = 'expected a current cluster in the KubeConfig'
    throw permanentError({ code: 'INF_CONNECT', step: 'connect', message })
  }
  const server = normalizeServerUrl(cluster.server)
  const user = config.getCurrentUser?.() ?? {}
  const { exec, impersonateUser } = user
  // client-node rejects plain HTTP, which `kubectl proxy` needs. Bypass client-node for such servers, and send no
  // credentials.
  if (!server.startsWith('https:')) {
    const headers = impersonateUser ? { 'impersonate-user': impersonateUser } : {}
    return { server, credentials: async () => ({ headers, tls: {} }), refresh: () => {} }
  }
  // The view inherits from `config`, but keeps the current context and hides the exec plugin, which is run here.
  const configView = withoutExecPlugin(config)
  const execProvider = exec
    ? createExecCredentialProvider(exec, async () => clusterInfo(server, (await readRequestOptions(configView)).tls))
    : undefined
  // client-node's `loadFromCluster` sets a token file as an auth provider. client-node keeps its content for a minute,
  // and cannot be made to read it sooner. So once its token has been rejected, the file is read here. A `token` of the
  // user takes precedence over the file.
  const tokenPath = 'token' in user && user.token ? undefined : textAt(user, 'authProvider', 'config', 'tokenFile')
  let tokenFile: CachedFileReader | undefined
  return {
    server,
    credentials: async (signal) => {
      const { headers, tls } = await readRequestOptions(configView)
      if (tokenFile !== undefined)
        return { headers: { ...headers, Authorization: `Bearer ${(await tokenFile.read()).trim()}` }, tls }
      // As in kubectl, static credentials take precedence over the exec plugin.
      const hasStaticCredentials = 'Authorization' in headers || Boolean(tls.cert)
      if (execProvider === undefined) requireProviderCredentials(configView.getCurrentUser?.(), { headers, tls })
      if (execProvider === undefined || hasStaticCredentials) return { headers, tls }
      const { token, clientCertificateData: cert, clientKeyData: key } = await execProvider.credentials(signal)
      return {
        headers: token ? { ...headers, Authorization: `Bearer ${token}` } : headers,
        tls: cert && key ? { ...tls, cert, key } : tls,
      }
    },
    refresh: () => {
      execProvider?.forget()
      if (tokenPath !== undefined) tokenFile ??= createCachedFileReader(tokenPath)
      tokenFile?.expireCache()
    },
  }
}

/**
 * Throws if the user has an auth provider that gave no credentials. client-node reports nothing if it lacks the provider
 * or cannot renew its token, and the request would be anonymous.
 */
function requireProviderCredentials(user: unknown, { headers, tls }: Credentials): void {
  if (!fieldOf(user, 'authProvider')) return
  const hasToken = Object.keys(headers).some((name) => name.toLowerCase() === 'authorization')
  const hasProvidedCertificate = tls.cert && !textAt(user, 'certData') && !textAt(user, 'certFile')
  if (hasToken || hasProvidedCertificate) return
  const name = JSON.stringify(textAt(user, 'authProvider', 'name') ?? '')
  throw new Error(`the auth provider ${name} of the KubeConfig gave no token; log in again, or use a credential plugin`)
}

/** Returns the non-empty string at a path of fields. */
function textAt(value: unknown, ...path: readonly string[]): string | undefined {
  const text = path.reduce(fieldOf, value)
  return typeof text === 'string' && text !== '' ? text : undefined
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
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
