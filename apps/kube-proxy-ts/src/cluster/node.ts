// Watches the Node that the proxy runs on, and waits for its addresses and pod CIDRs at startup.
// Source: kube-proxy 1.37 pkg/proxy/node.go.

import type { Clock, Log } from '@kubewire/daemon-kit'
import type { Cluster, Informer } from '@kubewire/informer'
import { Nodes } from '@kubewire/informer/resources'
import { nodeAddresses } from '@kubewire/iptables-gen/config'
import { type Node, objectKey, zoneLabel } from '@kubewire/kube-model'
import { createLoggingInformer } from './watch-objects.ts'

/** Returns the Node's topology zone, which is the only Node label that the rules depend on. */
export function zoneOf(node: Node | undefined): string | undefined {
  return node?.metadata?.labels?.[zoneLabel]
}

/** Starts an informer that watches only the named Node. */
export function watchNode(cluster: Cluster, nodeName: string, log: Log): Informer<Node> {
  return createLoggingInformer(
    'Node',
    cluster.source<Node>(Nodes, { fieldSelector: `metadata.name=${nodeName}` }),
    log,
  ).start()
}

export interface AwaitNodeOptions {
  readonly nodeName: string
  readonly usesPodCidrs: boolean
  readonly clock: Clock
  readonly log: Log
  /** Aborts the wait. */
  readonly signal: AbortSignal
}

const addressTimeoutMs = 30_000
const podCidrTimeoutMs = 5 * 60_000

/**
 * Waits until the Node has an IP address and, if `usesPodCidrs` is set (`detectLocalMode: NodeCIDR`), pod CIDRs.
 * Without `usesPodCidrs`, it gives up after 30 s: it logs an error and returns the Node without an address, or
 * `undefined` if the Node does not exist.
 *
 * @throws Error in NodeCIDR mode when the wait exceeds five minutes, or the signal's reason when it is aborted
 */
export async function awaitNode(informer: Informer<Node>, options: AwaitNodeOptions): Promise<Node | undefined> {
  const { nodeName, usesPodCidrs, clock, log, signal } = options
  // The timeouts start only after the initial list, so that time without an API server does not count.
  await informer.synced({ signal }).catch((error: unknown) => {
    // After an abort, throw the signal's reason instead of the informer's error.
    signal.throwIfAborted()
    throw error
  })
  const startMs = clock.nowMs()

  for (;;) {
    signal.throwIfAborted()
    const node = informer.store.getByKey(objectKey(undefined, nodeName))
    const waitedMs = clock.nowMs() - startMs
    const hasAddresses = nodeAddresses(node).length > 0
    const awaitsPodCidrs = usesPodCidrs && (node?.spec?.podCIDRs ?? []).length === 0
    if (hasAddresses && !awaitsPodCidrs) return node
    if (usesPodCidrs && waitedMs >= podCidrTimeoutMs)
      throw new Error(
        node === undefined
          ? `timeout waiting for node "${nodeName}" to exist; if it has another name, set --hostname-override`
          : `timeout waiting for PodCIDR allocation on node "${nodeName}"`,
      )
    if (!usesPodCidrs && waitedMs >= addressTimeoutMs) {
      const err = node ? 'it has no address' : 'it does not exist; if it has another name, set --hostname-override'
      log.error('Failed to retrieve node IPs', { node: nodeName, err })
      return node
    }
    // Poll quickly for the first two seconds, and then once a second.
    await clock.sleep(waitedMs < 2000 ? 50 : 1000, signal)
  }
}
