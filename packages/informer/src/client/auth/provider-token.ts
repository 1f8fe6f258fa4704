// Supports the `auth-provider` field of a kubeconfig user, such as OIDC, by delegating to `@kubernetes/client-node`.
// That library is slow to load, so it is imported on first use.

import type { KubeConfig } from '@kubernetes/client-node'

/** Returns the token file of a user of client-node, which its `loadFromCluster` sets as an auth provider. */
export function providerTokenFile(user: unknown): string | undefined {
  const path = ['authProvider', 'config', 'tokenFile'].reduce(fieldOf, user)
  return typeof path === 'string' && path !== '' ? path : undefined
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
}

/** Returns a function that obtains the provider's bearer token. client-node refreshes the token when it expires. */
export function createProviderTokenReader(server: string, authProvider: unknown): () => Promise<string | undefined> {
  let config: Promise<KubeConfig> | undefined
  let pendingToken: Promise<string | undefined> | undefined
  const fetchToken = async (): Promise<string | undefined> => {
    config ??= loadConfig(server, authProvider)
    // client-node provides the token by writing an Authorization header into the request options that it is given.
    const headers: Record<string, string> = {}
    await (await config).applyToHTTPSOptions({ headers })
    return headers['Authorization']?.replace('Bearer ', '')
  }
  return () => {
    // A refresh token may be valid only once, so concurrent requests share a refresh.
    pendingToken ??= fetchToken().finally(() => {
      pendingToken = undefined
    })
    return pendingToken
  }
}

/** Builds a minimal `KubeConfig` whose only purpose is to run the auth provider. */
async function loadConfig(server: string, authProvider: unknown): Promise<KubeConfig> {
  const clientNode = await import('@kubernetes/client-node/dist/config.js')
  const config = new clientNode.KubeConfig()
  config.loadFromClusterAndUser({ name: 'cluster', server, skipTLSVerify: false }, { name: 'user', authProvider })
  return config
}
