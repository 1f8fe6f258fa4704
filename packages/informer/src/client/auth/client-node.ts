// Auth providers and proxy agents from client-node, which is loaded only when a login needs one of them.

import type { Agent } from 'node:https'
import type { KubeConfig, User } from '@kubernetes/client-node'
import type { Login } from '../http/login.ts'

type RequestOptions = Parameters<KubeConfig['applyToHTTPSOptions']>[0]

/** The login, through an HTTP or SOCKS proxy if one is given. */
export function throughProxy(login: Login, proxyUrl: string | undefined): Login {
  if (!proxyUrl) return login
  let agent: Promise<Agent> | undefined
  return {
    ...login,
    credentials: async () => {
      // The agent only opens the tunnel; TLS material comes with each request.
      agent ??= configOf(login.server, { name: 'user' }, proxyUrl)
        .then(optionsOf)
        .then((options) => withoutTls(options.agent as Agent))
      return { agent: await agent, ...(await login.credentials()) }
    },
  }
}

/** Reads the bearer token of a kubeconfig's `auth-provider`; client-node refreshes it when it expires. */
export function providerToken(server: string, authProvider: unknown): () => Promise<string | undefined> {
  let config: Promise<KubeConfig> | undefined
  return async () => {
    config ??= configOf(server, { name: 'user', authProvider })
    const { headers = {} } = await optionsOf(await config)
    return (headers as Readonly<Record<string, string>>)['Authorization']?.replace(/^Bearer /, '')
  }
}

// An agent's options replace those of the request, even where their value is `undefined`.
function withoutTls(agent: Agent): Agent {
  for (const name of ['ca', 'cert', 'key', 'servername', 'rejectUnauthorized'] as const) delete agent.options[name]
  return agent
}

async function configOf(server: string, user: User, proxyUrl?: string): Promise<KubeConfig> {
  const clientNode = await import('@kubernetes/client-node/dist/config.js')
  const config = new clientNode.KubeConfig()
  config.loadFromClusterAndUser(
    { name: 'cluster', server, skipTLSVerify: false, ...(proxyUrl ? { proxyUrl } : {}) },
    user,
  )
  return config
}

async function optionsOf(config: KubeConfig): Promise<RequestOptions> {
  const options: RequestOptions = {}
  await config.applyToHTTPSOptions(options)
  return options
}
