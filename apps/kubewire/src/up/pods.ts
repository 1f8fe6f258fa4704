// Runs the mock Pods of the demo cluster (`kubewire up`), and keeps them in sync with the EndpointSlices. A mock Pod is
// a socket that replies with a description of each request. One child process (echo-child.ts) serves all of them.

import { createSyncLoop } from '@kubewire/daemon-kit'
import { type Cluster, createInformer } from '@kubewire/informer'
import { EndpointSlices } from '@kubewire/informer/resources'
import type { EndpointSlice } from '@kubewire/kube-model'
import { startChild } from './child.ts'
import { addressLines, DemoError, hasIpv6, ipBatch } from './netns.ts'
import { isIpv4, type PodEndpoints, podEndpoints } from './pod-endpoints.ts'
import { whenAborted } from './until-signal.ts'

/** The running mock Pods. */
export interface DemoPods {
  /** The number of endpoints that are listening. */
  readonly count: number
  close(): Promise<void>
}

/** Where the mock Pods listen. */
export interface PodNetwork {
  /** The network namespace. If absent, they listen on the host, and no addresses are assigned. */
  readonly namespace?: string
  /** Returns the IP addresses to assign, and the endpoints (address, port and protocol) to listen on. */
  listeners(slices: Iterable<EndpointSlice>): PodEndpoints
}

/** Places the mock Pods in a network namespace, at their own addresses. */
export function podsIn(namespace: string): PodNetwork {
  return { namespace, listeners: (slices) => podEndpoints(hasIpv6 ? slices : [...slices].filter(isIpv4)) }
}

/** Starts the mock Pods and keeps them in sync. Resolves when the initial endpoints listen, or when `signal` aborts. */
export async function startPods(
  { namespace, listeners }: PodNetwork,
  cluster: Cluster,
  note: (text: string) => void,
  signal: AbortSignal,
): Promise<DemoPods> {
  // `__echo` is the hidden kubewire subcommand that serves the mock Pods.
  const child = startChild(namespace, ['__echo'])
  const slices = createInformer(cluster.source(EndpointSlices)).start()
  await slices.synced()
  let installed: PodEndpoints = { addresses: [], endpoints: [] }
  // After `markDirty`, the loop calls `snapshot`, `plan`, `apply` and `accept` in turn, and retries after a failure. A
  // plan of `undefined` means that there is nothing to do.
  const loop = createSyncLoop<PodEndpoints, PodEndpoints>({
    snapshot: () => listeners(slices.store),
    plan: (wanted) => (JSON.stringify(wanted) === JSON.stringify(installed) ? undefined : wanted),
    apply: async (wanted) => {
      const added = wanted.addresses.filter((address) => !installed.addresses.includes(address))
      const gone = installed.addresses.filter((address) => !wanted.addresses.includes(address))
      // Add addresses (`ip address replace`) before the child binds to them, and delete old ones after it has switched.
      // The child receives the complete list of endpoints, and replies `ok` or with its errors.
      if (namespace !== undefined) await ipBatch(namespace, addressLines('replace', added, 'lo'))
      const answer = await child.ask(JSON.stringify(wanted.endpoints))
      if (answer !== 'ok') throw new DemoError(answer)
      if (namespace !== undefined) await ipBatch(namespace, addressLines('del', gone, 'lo'))
    },
    accept: (wanted) => {
      installed = wanted
    },
    onFailure: (error) => note(`pods: ${error instanceof Error ? error.message : String(error)}\n`),
    minIntervalMs: 20,
    retryMs: 200,
  })
  const subscription = slices.events$.subscribe(() => loop.markDirty())
  loop.markDirty()
  await Promise.race([loop.idle(), whenAborted(signal)])
  return {
    get count() {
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
