// Connects every plugin that reads Kubernetes objects to its API server. `startInstance` calls this before it starts
// the plugins of a Corefile.

import type { ClusterAccess, KubernetesConfig, Ports } from '@kubewire/dns-core'
import type { PlannedPlugin, ServerPlan } from '@kubewire/dns-core/corefile'
import type { ClusterLease } from './shared-clusters.ts'

/**
 * The access settings when the Corefile gives none: the Pod's service account. The zeros select client-go's default
 * rate limits and no limit on concurrent requests.
 */
const defaultAccess: ClusterAccess = { qps: 0, burst: 0, maxInflight: 0 }

/**
 * Opens the connections, and returns the functions with which the plugins start their watches. A plugin without a
 * kubeconfig of its own uses the connection of the `kubernetes` plugin, preferably the one in its server block. Rejects
 * with an error that names the plugin that failed to connect.
 *
 * @param clusters - this configuration's reference to the API server connections and watches, which are shared
 */
export async function connectPlugins(
  plans: readonly ServerPlan[],
  clusters: ClusterLease,
): Promise<Required<Pick<Ports, 'sharedIndex' | 'watchObjects'>>> {
  // Each plugin that reads the cluster, with its server block and its API server settings.
  const clusterPlugins = plans.flatMap((plan) =>
    plan.plugins.flatMap((plugin) => {
      const access = accessOf(plugin, [plan, ...plans])
      return access === undefined ? [] : [{ name: plugin.definition.name, block: plan.facts, access }]
    }),
  )
  for (const { name, access } of clusterPlugins) {
    await clusters.connect(access).catch((cause: unknown) => {
      throw new Error(`plugin/${name}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
    })
  }
  return {
    sharedIndex: clusters.sharedIndex,
    watchObjects(resource, sink, reader) {
      const clusterPlugin = clusterPlugins.find(({ name, block }) => name === reader.name && block === reader.block)
      return clusters.watchObjects(clusterPlugin?.access ?? defaultAccess, resource, sink)
    },
  }
}

/** Returns a plugin's API server settings, or `undefined` if it does not read the cluster. */
function accessOf({ definition, config }: PlannedPlugin, plans: readonly ServerPlan[]): ClusterAccess | undefined {
  if (definition.name === 'kubernetes') return (config as KubernetesConfig).watch.access
  const connection = definition.connection?.(config)
  if (connection === undefined) return undefined
  const inherited = connection.kubeconfig === undefined ? kubernetesAccess(plans) : undefined
  return inherited ?? { ...connection, ...defaultAccess }
}

/** Returns the API server settings of the first `kubernetes` plugin in these server blocks. */
function kubernetesAccess(plans: readonly ServerPlan[]): ClusterAccess | undefined {
  const found = plans.flatMap(({ plugins }) => plugins).find(({ definition }) => definition.name === 'kubernetes')
  return (found?.config as KubernetesConfig | undefined)?.watch.access
}
