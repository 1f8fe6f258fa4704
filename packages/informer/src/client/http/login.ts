// The interface through which the HTTP client gets the server URL and credentials. It is implemented for kubeconfig
// contexts, service accounts and the `KubeConfig` class of `@kubernetes/client-node`.

import type { TlsMaterial } from '../transport/tls-material.ts'

/** The headers and TLS options that authenticate one request. */
export interface Credentials {
  /** An array value is sent as one header per element. */
  readonly headers: { readonly [name: string]: string | readonly string[] }
  readonly tls: TlsMaterial
}

/** The URL of an API server and a provider of credentials for it. */
export interface ApiServerAuth {
  /** The base URL, `http:` or `https:`. It may have a path prefix, for a server behind a reverse proxy. */
  readonly server: string
  /**
   * Returns the credentials for a request. It is called for every request, so implementations cache the result. Rejects
   * if the credentials cannot be read. `signal` cancels a credential plugin that this call starts.
   */
  credentials(signal?: AbortSignal): Promise<Credentials>
  /** Discards the cached credentials. Called after a 401 or a TLS error. */
  refresh(): void
}
