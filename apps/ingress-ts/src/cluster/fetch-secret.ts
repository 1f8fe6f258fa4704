// Fetches single Secrets for the Secret cache (referenced-secrets.ts). The roles of ingress-nginx allow `list` but not
// `get` on Secrets, so a forbidden GET falls back to a list with a field selector on the name.

import { type Cluster, resourcePath, type WatchError } from '@kubewire/informer'
import { Secrets } from '@kubewire/informer/resources'
import type { Secret } from '@kubewire/kube-model'

export interface SecretFetcher {
  /** For a missing Secret, a GET rejects with a 404, and a list resolves to `undefined`. */
  fetch(namespace: string, name: string): Promise<Secret | undefined>
  /** Makes the next fetch in this namespace try GET again, even if that was forbidden before. */
  forgetForbiddenGet(namespace: string): void
}

export function createSecretFetcher(cluster: Cluster): SecretFetcher {
  // The namespaces where RBAC allows `list` but not `get` on Secrets.
  const listOnlyNamespaces = new Set<string>()
  return {
    async fetch(namespace, name) {
      if (!listOnlyNamespaces.has(namespace)) {
        try {
          return await cluster.request<Secret>({ method: 'GET', path: resourcePath(Secrets, { namespace, name }) })
        } catch (error) {
          if ((error as WatchError).status?.code !== 403) throw error
        }
      }
      const list = await cluster.request<{ readonly items?: readonly Secret[] }>({
        method: 'GET',
        path: resourcePath(Secrets, { namespace }),
        query: { fieldSelector: `metadata.name=${name}` },
      })
      const secret = list.items?.find((item) => item.metadata?.name === name)
      // A list also succeeds in a namespace that a client of the webhook has made up.
      if (secret !== undefined) listOnlyNamespaces.add(namespace)
      return secret
    },
    forgetForbiddenGet: (namespace) => void listOnlyNamespaces.delete(namespace),
  }
}
