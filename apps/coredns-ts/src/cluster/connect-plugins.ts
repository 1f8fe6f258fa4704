// Connects every plugin that reads Kubernetes objects to its API server.

import type { ClusterAccess, Ports } from '@kubewire/dns-core'
import type { PlannedPlugin, ServerPlan } from '@kubewire/dns-core/corefile'
import type { KubernetesConfig } from '@kubewire/dns-core/internal'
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
 * @param plans - the server blocks of the Corefile
 * @param clusterLease - opens API server connections and watches, or reuses those that an earlier Corefile load opened
 */
export async function connectPlugins(
  plans: readonly ServerPlan[],
  clusterLease: ClusterLease,
): Promise<Required<Pick<Ports, 'sharedIndex' | 'watchObjects'>>> {
  // Each plugin that reads the cluster, with its server block and its API server settings.
  const clusterPlugins = plans.flatMap((plan) =>
    plan.plugins.flatMap((plugin) => {
      // The plugin's own block comes first, so that its `kubernetes` plugin is preferred to those of other blocks.
      const access = clusterAccessOf(plugin, [plan, ...plans])
      return access === undefined ? [] : [{ name: plugin.definition.name, block: plan.facts, access }]
    }),
  )
  for (const { name, access } of clusterPlugins) {
    await clusterLease.connect(access).catch((cause: unknown) => {
      throw new Error(`plugin/${name}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
    })
  }
  return {
    // Gives a `kubernetes` plugin the index of Services and endpoints from which it answers queries.
    sharedIndex: clusterLease.sharedIndex,
    // Sends the objects of `resource` to `sink`, for any other plugin. `reader` identifies that plugin and its block.
    watchObjects(resource, sink, reader) {
      const clusterPlugin = clusterPlugins.find(({ name, block }) => name === reader.name && block === reader.block)
      return clusterLease.watchObjects(clusterPlugin?.access ?? defaultAccess, resource, sink)
    },
  }
}

/** Returns a plugin's API server settings, or `undefined` if it does not read the cluster. */
function clusterAccessOf(
  { definition, config }: PlannedPlugin,
  plans: readonly ServerPlan[],
): ClusterAccess | undefined {
  if (definition.name === 'kubernetes') return (config as KubernetesConfig).watch.access
  // Any other plugin that reads the cluster says so through `connection`, which may name a kubeconfig.
  const connection = definition.connection?.(config)
  if (connection === undefined) return undefined
  const inherited = connection.kubeconfig === undefined ? kubernetesAccess(plans) : undefined
  return inherited ?? { ...connection, ...defaultAccess }
}

/** Returns the API server settings of the first `kubernetes` plugin in these server blocks. */
function kubernetesAccess(plans: readonly ServerPlan[]): ClusterAccess | undefined {
  const kubernetesPlugin = plans
    .flatMap(({ plugins }) => plugins)
    .find(({ definition }) => definition.name === 'kubernetes')
  return (kubernetesPlugin?.config as KubernetesConfig | undefined)?.watch.access
}
