// The entry `@kubewire/informer/in-cluster`, which connects with the Pod's service account, like client-go's
// `rest.InClusterConfig`. It avoids loading `@kubernetes/client-node`, which would cost 80 MB and a second at startup.

import { readFile } from 'node:fs/promises'
import type { Cluster } from '../api/source.ts'
import { permanentError } from '../api/watch-error.ts'
import { createCachedFileReader } from './auth/read-file.ts'
import type { ClientOptions } from './http/client-options.ts'
import { createHttpCluster } from './http/http-cluster.ts'
import type { ApiServerAuth } from './http/login.ts'

/** Options of `connectInCluster`. The defaults work in any Pod that mounts its service account. */
export interface InClusterOptions extends ClientOptions {
  /**
   * The directory with `token`, `ca.crt` and `namespace`. Defaults to `/var/run/secrets/kubernetes.io/serviceaccount`.
   */
  readonly directory?: string
  /** The environment with `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. Defaults to `process.env`. */
  readonly env?: { readonly [name: string]: string | undefined }
}

/**
 * Connects with the Pod's service account. Rejects with `INF_CONNECT` outside a Pod, and with the file system's error
 * if the token cannot be read. The kubelet rotates the token, so the token and CA files are read again after a minute,
 * a 401 or a TLS error.
 */
export async function connectInCluster(options: InClusterOptions = {}): Promise<Cluster & AsyncDisposable> {
  const { directory = '/var/run/secrets/kubernetes.io/serviceaccount', env = process.env } = options
  const host = env['KUBERNETES_SERVICE_HOST']
  const port = env['KUBERNETES_SERVICE_PORT']
  if (!host || !port) {
    const message = 'not running in a Pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be set'
    throw permanentError({ code: 'INF_CONNECT', step: 'connect', message })
  }
  const tokenFile = createCachedFileReader(`${directory}/token`)
  // If the file cannot be read, the reader returns '', and an empty `ca` selects the system's CAs.
  const ca = createCachedFileReader(`${directory}/ca.crt`, '')
  const auth: ApiServerAuth = {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    credentials: async () => ({
      headers: { authorization: `Bearer ${(await tokenFile.read()).trim()}` },
      tls: { ca: await ca.read() },
    }),
    refresh: () => {
      tokenFile.expireCache()
      ca.expireCache()
    },
  }
  // Fail now if the token is missing. Otherwise the watches would retry forever.
  await readFile(`${directory}/token`)
  return createHttpCluster(auth, options)
}

/** Returns the Pod's namespace from its service account directory, or `undefined` if it cannot be read. */
export async function inClusterNamespace(options: InClusterOptions = {}): Promise<string | undefined> {
  const { directory = '/var/run/secrets/kubernetes.io/serviceaccount' } = options
  try {
    return (await readFile(`${directory}/namespace`, 'utf8')).trim() || undefined
  } catch {
    return undefined
  }
}
