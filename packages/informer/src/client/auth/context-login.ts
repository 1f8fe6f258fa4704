// Derives the request headers and TLS options from a kubeconfig context, for `connectContext`. Source: client-go
// `clientcmd`, `transport`.

import { resolve } from 'node:path'
import type { Credentials, Login } from '../http/login.ts'
import type { TlsMaterial } from '../transport/tls-material.ts'
import { execCredentials } from './exec-credentials.ts'
import { type KubeconfigContext, serverUrl } from './kubeconfig.ts'
import type { UserEntry } from './kubeconfig-schema.ts'
import { providerToken } from './provider-token.ts'
import { type FileReader, fileReader } from './read-file.ts'

/**
 * Returns the server URL and a credential provider for a kubeconfig context. Most programs call `connectCluster`
 * instead.
 */
export function loginOf({ cluster, user, directory, userDirectory = directory }: KubeconfigContext): Login {
  const server = serverUrl(cluster.server ?? '')
  // Never send credentials over plain HTTP.
  if (!server.startsWith('https:'))
    return { server, credentials: async () => ({ headers: impersonationHeaders(user), tls: {} }), refresh: () => {} }
  const file = (path: string | undefined, base = userDirectory): FileReader | undefined =>
    path ? fileReader(resolve(base, path)) : undefined
  const files = {
    ca: file(cluster['certificate-authority'], directory),
    cert: file(user['client-certificate']),
    key: file(user['client-key']),
    // If both `tokenFile` and `token` are set, `token` is used only until the file can be read.
    token: user.tokenFile ? fileReader(resolve(userDirectory, user.tokenFile), user.token || undefined) : undefined,
  }
  // A command with a slash is relative to the kubeconfig; a bare name is looked up in $PATH.
  const exec = user.exec?.command?.includes('/')
    ? { ...user.exec, command: resolve(userDirectory, user.exec.command) }
    : user.exec
  const plugin =
    exec && !hasStaticCredentials(user)
      ? execCredentials(exec, async () => clusterInfo(cluster, await files.ca?.read()))
      : undefined
  const fromProvider = user['auth-provider'] ? providerToken(server, user['auth-provider']) : undefined
  const staticToken = async (): Promise<string | undefined> =>
    files.token ? (await files.token.read()).trim() : user.token
  return {
    server,
    credentials: async (signal): Promise<Credentials> => {
      const fromPlugin = await plugin?.credentials(signal)
      const token = fromPlugin?.token ?? (await fromProvider?.()) ?? (await staticToken())
      const tls: TlsMaterial = {
        ...tlsOption('ca', cluster['certificate-authority-data'], await files.ca?.read()),
        ...tlsOption(
          'cert',
          user['client-certificate-data'],
          fromPlugin?.clientCertificateData ?? (await files.cert?.read()),
        ),
        ...tlsOption('key', user['client-key-data'], fromPlugin?.clientKeyData ?? (await files.key?.read())),
        ...(cluster['insecure-skip-tls-verify'] === true ? { rejectUnauthorized: false } : {}),
        ...(cluster['tls-server-name'] ? { servername: cluster['tls-server-name'] } : {}),
      }
      return { headers: { ...authorizationHeader(user, token), ...impersonationHeaders(user) }, tls }
    },
    refresh: () => {
      plugin?.forget()
      for (const reader of Object.values(files)) reader?.forget()
    },
  }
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

// Returns one TLS option. As in client-go, inline base64 data takes precedence over a file.
function tlsOption(name: 'ca' | 'cert' | 'key', data: string | undefined, fromFile: string | undefined): TlsMaterial {
  if (data) return { [name]: Buffer.from(data, 'base64') }
  return fromFile ? { [name]: fromFile } : {}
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

/** Returns the `spec.cluster` field of an ExecCredential. */
function clusterInfo(cluster: KubeconfigContext['cluster'], caFile: string | undefined): object {
  const { 'certificate-authority': _path, extensions, ...rest } = cluster
  return {
    'certificate-authority-data': caFile && Buffer.from(caFile).toString('base64'),
    ...rest,
    config: extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension,
  }
}
