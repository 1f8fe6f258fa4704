// Runs the mock Pods of the demo cluster (`kubewire up`), and keeps them in sync with the EndpointSlices. A mock Pod is
// a socket that replies with a description of each request. One child process (echo-child.ts) serves all of them.

import { createSyncLoop } from '@kubewire/daemon-kit'
import { type Cluster, createInformer } from '@kubewire/informer'
import { EndpointSlices } from '@kubewire/informer/resources'
import type { EndpointSlice } from '@kubewire/kube-model'
import { startHelperProcess } from './child.ts'
import { DemoError, hasIpv6, ipAddressCommands, runIpBatch } from './netns.ts'
import { buildPodEndpoints, isIpv4Slice, type PodEndpoints } from './pod-endpoints.ts'
import { whenAborted } from './until-signal.ts'

/** The running mock Pods. */
export interface DemoPods {
  /** The number of endpoints that are listening. */
  readonly endpointCount: number
  close(): Promise<void>
}

/** Where the mock Pods listen. */
export interface MockPodPlacement {
  /** The network namespace. If absent, they listen on the host, and no addresses are assigned. */
  readonly networkNamespace?: string
  /** Returns the IP addresses to assign, and the endpoints (address, port and protocol) to listen on. */
  endpointsFor(slices: Iterable<EndpointSlice>): PodEndpoints
}

/** Places the mock Pods in a network namespace, at their own addresses. */
export function placePodsInNamespace(networkNamespace: string): MockPodPlacement {
  return {
    networkNamespace,
    endpointsFor: (slices) => buildPodEndpoints(hasIpv6 ? slices : [...slices].filter(isIpv4Slice)),
  }
}

/** Starts the mock Pods and keeps them in sync. Resolves when the initial endpoints listen, or when `signal` aborts. */
export async function startMockPods(
  { networkNamespace, endpointsFor }: MockPodPlacement,
  cluster: Cluster,
  logError: (text: string) => void,
  signal: AbortSignal,
): Promise<DemoPods> {
  // `__echo` is the hidden kubewire subcommand that serves the mock Pods.
  const child = startHelperProcess(networkNamespace, ['__echo'])
  const slices = createInformer(cluster.source(EndpointSlices)).start()
  await slices.synced()
  let installed: PodEndpoints = { addresses: [], endpoints: [] }
  // After `markDirty`, the loop calls `snapshot`, `plan`, `apply` and `accept` in turn, and retries after a failure. A
  // plan of `undefined` means that there is nothing to do.
  const loop = createSyncLoop<PodEndpoints, PodEndpoints>({
    snapshot: () => endpointsFor(slices.store),
    plan: (desired) => (JSON.stringify(desired) === JSON.stringify(installed) ? undefined : desired),
    apply: async (desired) => {
      const addedAddresses = desired.addresses.filter((address) => !installed.addresses.includes(address))
      const removedAddresses = installed.addresses.filter((address) => !desired.addresses.includes(address))
      // Add addresses (`ip address replace`) before the child binds to them, and delete old ones after it has switched.
      // The child receives the complete list of endpoints, and replies `ok` or with its errors.
      if (networkNamespace !== undefined)
        await runIpBatch(networkNamespace, ipAddressCommands('replace', addedAddresses, 'lo'))
      const reply = await child.sendAndReadLine(JSON.stringify(desired.endpoints))
      if (reply !== 'ok') throw new DemoError(reply)
      if (networkNamespace !== undefined)
        await runIpBatch(networkNamespace, ipAddressCommands('del', removedAddresses, 'lo'))
    },
    accept: (desired) => {
      installed = desired
    },
    onFailure: (error) => logError(`pods: ${error instanceof Error ? error.message : String(error)}\n`),
    minIntervalMs: 20,
    retryMs: 200,
  })
  const subscription = slices.events$.subscribe(() => loop.markDirty())
  loop.markDirty()
  await Promise.race([loop.idle(), whenAborted(signal)])
  return {
    get endpointCount() {
      return installed.endpoints.length
    },
    close: async () => {
      subscription.unsubscribe()
      await loop.close()
      await slices.close()
      await child.close()
    },
  }
}
