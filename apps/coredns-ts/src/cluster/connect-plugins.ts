// Connects the plugins of a configuration to their API servers, before they start.

import type { ClusterAccess, KubernetesConfig, Ports } from '@kubewire/dns-core'
import type { ServerPlan } from '@kubewire/dns-core/corefile'
import type { ClusterLease } from './shared-clusters.ts'

/** No settings: the Pod's service account, with client-go's rate limits. */
const defaultAccess: ClusterAccess = { qps: 0, burst: 0, maxInflight: 0 }

/** Resolves to the ports through which the plugins watch. Rejects with the name of a plugin that cannot connect. */
export async function connectPlugins(
  plans: readonly ServerPlan[],
  clusters: ClusterLease,
): Promise<Required<Pick<Ports, 'sharedIndex' | 'watchObjects'>>> {
  const users = plans.flatMap((plan) =>
    plan.plugins.flatMap(({ definition, config }) => {
      const user = { name: definition.name, block: plan.facts }
      if (user.name === 'kubernetes') return [{ ...user, access: (config as KubernetesConfig).watch.access }]
      const own = definition.connection?.(config)
      if (own === undefined) return []
      const inherited = own.kubeconfig === undefined ? kubernetesAccess([plan, ...plans]) : undefined
      return [{ ...user, access: inherited ?? { ...own, ...defaultAccess } }]
    }),
  )
  for (const { name, access } of users) {
    await clusters.connect(access).catch((cause: unknown) => {
      throw new Error(`plugin/${name}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
    })
  }
  return {
    sharedIndex: clusters.sharedIndex,
    watchObjects(resource, sink, reader) {
      const user = users.find(({ name, block }) => name === reader.name && block === reader.block)
      return clusters.watchObjects(user?.access ?? defaultAccess, resource, sink)
    },
  }
}

/** That of the first `kubernetes` plugin. */
function kubernetesAccess(plans: readonly ServerPlan[]): ClusterAccess | undefined {
  const found = plans.flatMap(({ plugins }) => plugins).find(({ definition }) => definition.name === 'kubernetes')
  return (found?.config as KubernetesConfig | undefined)?.watch.access
}
