// Checks the selected kubeconfig context for invalid or conflicting settings before connecting. The rules are based on
// kubectl's. Source: client-go `clientcmd/validation.go`, `transport.TLSConfigFor`.

import { parseProxyUrl } from '../transport/proxy-of.ts'
import { type KubeconfigContext, normalizeServerUrl } from './kubeconfig.ts'
import type { ClusterEntry, ExecPlugin, UserEntry } from './kubeconfig-schema.ts'

const execVersions = ['client.authentication.k8s.io/v1', 'client.authentication.k8s.io/v1beta1']
const interactiveModes = ['Never', 'IfAvailable', 'Always']
const exclusiveUserFields = [
  ['client-certificate', 'client-certificate-data'],
  ['client-key', 'client-key-data'],
  ['token', 'username'],
  ['token', 'password'],
  ['tokenFile', 'username'],
  ['exec', 'auth-provider'],
] as const

/** Returns a message for the first invalid or conflicting setting, or `undefined` if the context is valid. */
export function findContextProblem({ cluster, user }: KubeconfigContext): string | undefined {
  return findClusterProblem(cluster) ?? findUserProblem(user) ?? (user.exec && findExecProblem(user.exec))
}

function findClusterProblem(cluster: ClusterEntry): string | undefined {
  const { 'certificate-authority': caFile, 'certificate-authority-data': caData, 'proxy-url': proxy } = cluster
  // `normalizeServerUrl` turns a bare `host:port` into `http://host:port`.
  const server = normalizeServerUrl(cluster.server ?? '')
  if (!/^https?:/.test(server) || !URL.canParse(server)) return 'server is not a valid URL or host:port'
  if (proxy && !parseProxyUrl(proxy)) return 'proxy-url is not a valid http, https or socks5 URL'
  if (caFile && caData) return 'set only one of certificate-authority and certificate-authority-data'
  const skipsVerification = server.startsWith('https:') && cluster['insecure-skip-tls-verify']
  if (skipsVerification && (caFile || caData))
    return 'insecure-skip-tls-verify cannot be combined with a certificate authority'
  return undefined
}

function findUserProblem(user: UserEntry): string | undefined {
  const conflictingFields = exclusiveUserFields.find((fields) => fields.every((field) => user[field]))
  if (conflictingFields) return `set only one of ${conflictingFields.join(' and ')}`
  const hasCertificate = user['client-certificate'] || user['client-certificate-data']
  const hasKey = user['client-key'] || user['client-key-data']
  if (hasCertificate && !hasKey) return 'a client certificate needs client-key or client-key-data'
  const hasImpersonationDetails =
    user['as-uid'] || user['as-groups']?.length || Object.keys(user['as-user-extra'] ?? {}).length
  return hasImpersonationDetails && !user.as ? 'as-uid, as-groups and as-user-extra need a user in "as"' : undefined
}

// Checks the settings of a credential plugin. kubectl requires `apiVersion` and, for v1, `interactiveMode`. Both may be
// omitted here, because this package has defaults for them.
function findExecProblem({ command, apiVersion, interactiveMode, env }: ExecPlugin): string | undefined {
  if (!command) return 'exec.command is missing'
  if (apiVersion && !execVersions.includes(apiVersion)) return `exec.apiVersion must be ${execVersions.join(' or ')}`
  if (interactiveMode && !interactiveModes.includes(interactiveMode))
    return `exec.interactiveMode must be one of ${interactiveModes.join(', ')}`
  return env?.some(({ name }) => name === '') ? 'exec.env has an item without a name' : undefined
}
