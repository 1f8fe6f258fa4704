// Derives the request headers and TLS options from a kubeconfig context, for `connectContext`. Source: client-go
// `clientcmd`, `transport`.

import { resolve } from 'node:path'
import type { ApiServerAuth, Credentials } from '../http/login.ts'
import type { TlsMaterial } from '../transport/tls-material.ts'
import { createExecCredentialProvider } from './exec-credentials.ts'
import { type KubeconfigContext, normalizeServerUrl } from './kubeconfig.ts'
import type { ExecPlugin, UserEntry } from './kubeconfig-schema.ts'
import { createProviderTokenReader } from './provider-token.ts'
import { type CachedFileReader, createCachedFileReader } from './read-file.ts'

/**
 * Returns the server URL and a credential provider for a kubeconfig context. Most programs call `connectCluster`
 * instead. The HTTP client calls `credentials` for each request, and `refresh` to discard the cached files and exec
 * plugin output, for example after a 401. Throws `INF_CONNECT` if the user has an unsupported `auth-provider`.
 */
export function loginOf(context: KubeconfigContext): ApiServerAuth {
  const { cluster, user, directory, userDirectory = directory } = context
  const server = normalizeServerUrl(cluster.server ?? '')
  // Never send credentials over plain HTTP. The impersonation headers hold no secret, so they are still sent.
  if (!server.startsWith('https:'))
    return { server, credentials: async () => ({ headers: impersonationHeaders(user), tls: {} }), refresh: () => {} }
  const fileReaders = createCredentialReaders({ cluster, user }, directory, userDirectory)
  const exec = user.exec && withResolvedCommand(user.exec, userDirectory)
  const execProvider =
    exec && !hasStaticCredentials(user)
      ? createExecCredentialProvider(exec, async () => clusterInfo(cluster, await fileReaders.ca?.read()))
      : undefined
  const providerToken = createProviderTokenReader(context)
  // As in kubectl, a token or a password takes precedence over the provider.
  const tokenReader = fileReaders.token ?? (user.token || user.username ? undefined : providerToken)
  const userToken = async (): Promise<string | undefined> => (await tokenReader?.read())?.trim() ?? user.token
  return {
    server,
    credentials: async (signal): Promise<Credentials> => {
      const pluginCredentials = await execProvider?.credentials(signal)
      const token = pluginCredentials?.token ?? (await userToken())
      const ca = await fileReaders.ca?.read()
      const cert = pluginCredentials?.clientCertificateData ?? (await fileReaders.cert?.read())
      const key = pluginCredentials?.clientKeyData ?? (await fileReaders.key?.read())
      const tls: TlsMaterial = {
        ...tlsOption('ca', cluster['certificate-authority-data'], ca),
        ...tlsOption('cert', user['client-certificate-data'], cert),
        ...tlsOption('key', user['client-key-data'], key),
        ...(cluster['insecure-skip-tls-verify'] === true ? { rejectUnauthorized: false } : {}),
        ...(cluster['tls-server-name'] ? { servername: cluster['tls-server-name'] } : {}),
      }
      return { headers: { ...authorizationHeader(user, token), ...impersonationHeaders(user) }, tls }
    },
    refresh: () => {
      execProvider?.forget()
      providerToken?.expireCache()
      for (const reader of Object.values(fileReaders)) reader?.expireCache()
    },
  }
}

/** Returns a caching reader for each file that the context names. */
function createCredentialReaders(
  { cluster, user }: Pick<KubeconfigContext, 'cluster' | 'user'>,
  clusterDirectory: string,
  userDirectory: string,
): Record<'ca' | 'cert' | 'key' | 'token', CachedFileReader | undefined> {
  const readerOf = (path: string | undefined, base: string): CachedFileReader | undefined =>
    path ? createCachedFileReader(resolve(base, path)) : undefined
  return {
    ca: readerOf(cluster['certificate-authority'], clusterDirectory),
    cert: readerOf(user['client-certificate'], userDirectory),
    key: readerOf(user['client-key'], userDirectory),
    // The second argument is a fallback: `user.token` is used until `tokenFile` has been read successfully.
    token: user.tokenFile
      ? createCachedFileReader(resolve(userDirectory, user.tokenFile), user.token || undefined)
      : undefined,
  }
}

/** A command with a slash is relative to the kubeconfig's directory. A bare name is looked up in $PATH. */
function withResolvedCommand(exec: ExecPlugin, directory: string): ExecPlugin {
  return exec.command?.includes('/') ? { ...exec, command: resolve(directory, exec.command) } : exec
}

/**
 * Reports whether the user has static credentials. If so, kubectl does not run the exec plugin (client-go
 * `Authenticator.UpdateTransportConfig`).
 */
function hasStaticCredentials(user: UserEntry): boolean {
  const hasCertificate = user['client-certificate'] || user['client-certificate-data']
  const hasKey = user['client-key'] || user['client-key-data']
  return Boolean(user.token || user.tokenFile || user.username || (hasCertificate && hasKey))
}

// Returns one TLS option. As in client-go, inline base64 data takes precedence over `pem`, which comes from a file or
// an exec plugin.
function tlsOption(name: 'ca' | 'cert' | 'key', base64: string | undefined, pem: string | undefined): TlsMaterial {
  if (base64) return { [name]: Buffer.from(base64, 'base64') }
  return pem ? { [name]: pem } : {}
}

function authorizationHeader(user: UserEntry, token: string | undefined): Credentials['headers'] {
  if (token) return { authorization: `Bearer ${token}` }
  if (!user.username) return {}
  const encoded = Buffer.from(`${user.username}:${user.password ?? ''}`).toString('base64')
  return { authorization: `Basic ${encoded}` }
}

function impersonationHeaders(user: UserEntry): Credentials['headers'] {
  const extra = Object.entries(user['as-user-extra'] ?? {}).map(
    ([key, values]) => [`impersonate-extra-${escapeHeaderName(key)}`, values] as const,
  )
  return {
    ...(user.as ? { 'impersonate-user': user.as } : {}),
    ...(user['as-uid'] ? { 'impersonate-uid': user['as-uid'] } : {}),
    ...(user['as-groups']?.length ? { 'impersonate-group': user['as-groups'] } : {}),
    ...Object.fromEntries(extra),
  }
}

/** Percent-encodes the characters that are not allowed in a header name. */
function escapeHeaderName(text: string): string {
  // `encodeURIComponent` leaves parentheses alone, but a header name cannot contain them.
  return encodeURIComponent(text).replaceAll('(', '%28').replaceAll(')', '%29')
}

/** Returns the cluster details for an exec plugin, which receives them as `spec.cluster` of an ExecCredential. */
function clusterInfo(cluster: KubeconfigContext['cluster'], caPem: string | undefined): object {
  const { 'certificate-authority': _path, extensions, ...rest } = cluster
  // The plugin gets the content of the CA file, not its path. `certificate-authority-data` in `rest` overrides it.
  return {
    'certificate-authority-data': caPem && Buffer.from(caPem).toString('base64'),
    ...rest,
    config: extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension,
  }
}
