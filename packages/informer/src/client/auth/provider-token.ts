// Supports the `auth-provider` field of a kubeconfig user: an OIDC ID token, or the token file that client-node's
// `loadFromCluster` names there. Source: client-go `plugin/pkg/client/auth/oidc`.

import { resolve } from 'node:path'
import * as v from 'valibot'
import { type KubeconfigContext, kubeconfigError, userRereaderOf } from './kubeconfig.ts'
import { decodeAuthProvider, type ProviderConfig, type UserEntry } from './kubeconfig-schema.ts'
import { type CachedFileReader, createCachedFileReader } from './read-file.ts'

// COMPAT: client-go reads `exp` as a `json.Number`, which may be quoted.
const expirySchema = v.union([v.number(), v.pipe(v.string(), v.decimal(), v.transform(Number))])
const claimsSchema = v.pipe(v.string(), v.parseJson(), v.object({ exp: v.optional(expirySchema) }))

/**
 * Returns a reader of the provider's bearer token, or `undefined` if the user has no provider. Throws `INF_CONNECT` for
 * an unsupported provider.
 */
export function createProviderTokenReader({ contextName, user }: KubeconfigContext): CachedFileReader | undefined {
  if (!user['auth-provider']) return undefined
  const invalid = (problem: string): Error => kubeconfigError(`context "${contextName}": ${problem}`)
  const decoded = decodeAuthProvider(user['auth-provider'])
  if ('error' in decoded) throw invalid(`auth-provider: ${decoded.error}`)
  const { name, config } = decoded.value
  // COMPAT: client-node ignores the name of a provider with `tokenFile`, and reads the file from the working directory.
  if (config.tokenFile) return createCachedFileReader(resolve(config.tokenFile))
  if (name === 'oidc') return createIdTokenReader(contextName, user, config)
  if (name === 'tokenFile') throw invalid('auth-provider: config.tokenFile is missing')
  throw invalid(`auth-provider ${JSON.stringify(name)} is not supported; use a credential plugin (exec) instead`)
}

// The token is never refreshed here. The issuer may rotate the refresh token, and kubectl's login would end unless the
// new one were saved. So an expired token is looked up again in the file, where kubectl saves the one it has renewed.
function createIdTokenReader(contextName: string, user: UserEntry, config: ProviderConfig): CachedFileReader {
  const rereadUser = userRereaderOf(user)
  const advice = `run kubectl once with this context to renew it${rereadUser ? '' : ', and connect again'}`
  let token = config['id-token']
  return {
    read: async () => {
      if (stateOf(token) === 'valid') return token
      token = savedIdToken(await rereadUser?.(), config) ?? token
      const state = stateOf(token)
      if (state === 'valid') return token
      const problem =
        state === 'malformed' ? 'is not a valid JWT' : `${token ? 'has expired' : 'is missing'}; ${advice}`
      throw new Error(`kubeconfig: context "${contextName}": the OIDC ID token ${problem}`)
    },
    expireCache: () => {},
  }
}

/** Returns the user's ID token, unless the user now has another issuer or client. That token is not for this server. */
function savedIdToken(user: UserEntry | undefined, original: ProviderConfig): string | undefined {
  const decoded = decodeAuthProvider(user?.['auth-provider'] ?? {})
  if ('error' in decoded || decoded.value.name !== 'oidc') return undefined
  const { config } = decoded.value
  const isSameLogin =
    config['idp-issuer-url'] === original['idp-issuer-url'] && config['client-id'] === original['client-id']
  return isSameLogin ? config['id-token'] : undefined
}

/** Checks only the claim `exp` (RFC 7519, 4.1.4). The API server verifies the rest. */
function stateOf(token: string): 'valid' | 'needs-renewal' | 'malformed' {
  if (token === '') return 'needs-renewal'
  const parts = token.split('.')
  const claims = v.safeParse(claimsSchema, Buffer.from(parts[1] ?? '', 'base64url').toString())
  if (parts.length !== 3 || !claims.success) return 'malformed'
  const { exp: expirySeconds = Number.POSITIVE_INFINITY } = claims.output
  return Date.now() < expirySeconds * 1000 ? 'valid' : 'needs-renewal'
}
