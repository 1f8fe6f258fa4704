// Opens the health and metrics servers at `healthzBindAddress` and `metricsBindAddress`.

import { type Node, objectKey } from '@kubewire/kube-model'
import { isNodeEligible } from '../health/proxy-health.ts'
import { listenUntilBound, serveHealth, serveMetrics } from '../health/servers.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { recordEvent } from '../report/events.ts'

/**
 * Starts each server whose address is not empty. If an address cannot be bound and `bindAddressHardFail` is set, this
 * rejects. Without that setting, it keeps retrying in the background.
 */
export async function startServers(context: ProxyContext): Promise<void> {
  const { options, cluster, metrics, clock, nodeInformer, nodeName, healthState } = context
  const { configuration, log, shutdown } = options
  const node = (): Node | undefined => nodeInformer.store.getByKey(objectKey(undefined, nodeName))
  const serverOptions = {
    configuration,
    processInfo: options.processInfo,
    metrics,
    clock,
    wallMs: Date.now,
    log,
    health: () => healthState.health,
    hasSynced: () => healthState.hasSynced,
    isNodeEligible: () => isNodeEligible(node()),
  }
  const listenOptions = { clock, log, isFatal: configuration.bindAddressHardFail, signal: shutdown.signal }
  const start = async (name: 'healthz' | 'metrics', listen: () => ReturnType<typeof serveHealth>): Promise<void> => {
    try {
      const server = await listenUntilBound(name, listen, listenOptions)
      if (server !== undefined) shutdown.defer(name, () => server.close())
    } catch (error) {
      const note = `${name} server failed: ${error instanceof Error ? error.message : String(error)}`
      await recordEvent(cluster, nodeName, serverFailureEvent(nodeName, name, note), Date.now(), log)
      throw new Error(note)
    }
  }
  const servers = [
    ...(configuration.healthzBindAddress === '' ? [] : [start('healthz', () => serveHealth(serverOptions))]),
    ...(configuration.metricsBindAddress === '' ? [] : [start('metrics', () => serveMetrics(serverOptions))]),
  ]
  // Wait for the servers only if a bind failure is fatal. Otherwise an address that is in use would delay the first
  // sync of the proxy rules.
  if (configuration.bindAddressHardFail) await Promise.all(servers)
}

function serverFailureEvent(nodeName: string, server: 'healthz' | 'metrics', note: string) {
  return {
    type: 'Warning',
    reason: server === 'healthz' ? 'FailedToStartProxierHealthcheck' : 'FailedToStartMetricServer',
    action: 'StartKubeProxy',
    note,
    regarding: { kind: 'Node', name: nodeName },
  } as const
}
