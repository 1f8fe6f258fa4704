// Waits for the plugins that read the cluster to sync, that is, to receive their initial lists from the API server.
// The server waits like this before it serves a Corefile, at startup and on each reload.

import type { Log } from '@kubewire/daemon-kit'
import type { DnsServer } from '@kubewire/dns-core'
import { isKubernetes } from '@kubewire/dns-core/internal'
import { monotonicMs } from '../process/clock.ts'

/** How long to wait for plugins other than `kubernetes`. It is the default of that plugin's `startup_timeout`. */
const startupTimeoutMs = 5000

/** A plugin that reads the cluster. */
interface ClusterPlugin {
  readonly name: string
  /** How long the server waits for the plugin's initial lists. */
  readonly timeoutMs: number
  hasSynced(): boolean
}

export function haveAllPluginsSynced(server: DnsServer): boolean {
  return clusterPluginsOf(server).every(({ hasSynced }) => hasSynced())
}

function clusterPluginsOf({ blocks }: DnsServer): ClusterPlugin[] {
  const clusterPlugins: ClusterPlugin[] = []
  for (const { name, plugin } of blocks.flatMap((block) => block.plugins)) {
    if (isKubernetes(plugin)) {
      clusterPlugins.push({
        name,
        timeoutMs: plugin.config.watch.startupTimeoutMs,
        hasSynced: () => plugin.index.hasSynced(),
      })
    } else if (plugin.inputs !== undefined) {
      // Other plugins have `inputs` only if they watch cluster objects.
      clusterPlugins.push({ name, timeoutMs: startupTimeoutMs, hasSynced: plugin.inputs.hasSynced })
    }
  }
  return clusterPlugins
}

/**
 * Waits until each plugin has synced or timed out. The timeouts run one after another. The polling and its log
 * line follow CoreDNS (plugin/kubernetes/kubernetes.go InitKubeCache).
 */
export async function pollUntilSynced(server: DnsServer, log: Log): Promise<void> {
  for (const { name, timeoutMs, hasSynced } of clusterPluginsOf(server)) {
    const deadlineMs = monotonicMs() + timeoutMs
    for (let pollCount = 1; !hasSynced(); pollCount++) {
      if (monotonicMs() >= deadlineMs) break
      if (pollCount % 5 === 0) log.info(`plugin/${name}: waiting for Kubernetes API before starting server`)
      // Most API servers respond within a few milliseconds, so the first three polls use a shorter delay.
      await new Promise((resolve) => setTimeout(resolve, pollCount < 4 ? 20 : 100))
    }
  }
}
