// Starts the full demo cluster of `kubewire up`, which needs root: network namespaces, API server, mock Pods and
// daemons. The parts are stopped in reverse order, also after a failure.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startApiRelay } from './api-relay.ts'
import { type DemoApiServer, startDemoApiServer } from './api-server.ts'
import { createDemoContext, type DemoContext } from './context.ts'
import { proxyLogPath, startDaemons } from './daemons.ts'
import { waitForClusterDns } from './first-answer.ts'
import { DemoError } from './netns.ts'
import { createNetwork, removeNetwork } from './network.ts'
import { type DemoLayout, demoNetwork } from './plan.ts'
import { placePodsInNamespace, startMockPods } from './pods.ts'
import { withProxyLog } from './proxy-failure.ts'
import type { DemoInput } from './read-demo-input.ts'
import { acquireStateDirectory, releaseStateDirectory } from './state-directory.ts'
import { hasNginx } from './why-no-demo.ts'
import { startWorkloadController } from './workloads.ts'

/** A running demo. */
export interface Demo {
  /** The handle through which the demo's checks run commands in it. */
  readonly context: DemoContext
  readonly api: DemoApiServer
  /** Resolves with the reason if a daemon exits unexpectedly. */
  readonly crashed: Promise<string>
  close(): Promise<void>
}

/**
 * Starts the demo. `layout` names its network namespaces and state directory, and `input` locates the manifests that
 * fill its API server. On an error, or if `signal` aborts, the parts that were already started are stopped.
 */
export function startFullDemo(
  layout: DemoLayout,
  input: DemoInput,
  report: (text: string) => void,
  signal: AbortSignal,
): Promise<Demo> {
  return startWithCleanup(async (closers) => {
    if (await acquireStateDirectory(layout)) report('cleaned up after an earlier demo')
    closers.push(() => releaseStateDirectory(layout))
    report('network: namespaces for a node, its Pods, a client Pod and an external client')
    // The cleanup is registered first, so that a partly created network is removed too.
    closers.push(() => removeNetwork(layout))
    await createNetwork(layout)
    throwIfInterrupted(signal)
    report(`API server: watching ${input.path}`)
    const api = await startDemoApiServer(layout.stateDirectory, input, report)
    closers.push(() => api.close())
    throwIfInterrupted(signal)
    // The API server listens on the host's loopback. The relay makes it reachable inside the network namespaces, and
    // the daemons there get a kubeconfig with the relay's address.
    const relay = await startApiRelay(layout, api.port)
    closers.push(() => relay.close())
    const innerKubeconfig = join(layout.stateDirectory, 'kubeconfig-inside')
    const urlInside = `https://${demoNetwork.apiAddress}:${demoNetwork.apiPort}`
    await writeFile(innerKubeconfig, api.kubeconfigTextFor(urlInside), { mode: 0o600 })
    // The workload controller creates the Pod objects of Deployments. The mock Pods are the listeners that reply.
    const workloads = await startWorkloadController(api.cluster, report, signal)
    closers.push(() => workloads.close())
    const pods = await startMockPods(placePodsInNamespace(layout.networkNamespaces.pods), api.cluster, report, signal)
    closers.push(() => pods.close())
    throwIfInterrupted(signal)
    report(`pods: ${pods.endpointCount} echo endpoints`)
    const context = { ...createDemoContext(layout, api.cluster, input), hasIngress: hasNginx() }
    report(`daemons: coredns-ts, kube-proxy-ts${context.hasIngress ? ', ingress-ts' : ''}`)
    try {
      const daemons = await startDaemons(layout, api.cluster, innerKubeconfig, context.hasIngress, signal)
      closers.push(() => daemons.close())
      // The daemons report ready before kube-proxy-ts has its first rules in the kernel.
      await waitForClusterDns(context)
      return { context, api, crashed: Promise.race(daemons.processes.map((daemon) => daemon.crashed)) }
    } catch (error) {
      // The cause may be that kube-proxy-ts could not install its rules, so the error is extended from its log.
      throw error instanceof DemoError && !signal.aborted ? await withProxyLog(error, proxyLogPath(layout)) : error
    }
  })
}

/**
 * Calls `start`, which pushes a cleanup function for each part that it starts. They run in reverse order when the demo
 * is closed, or when `start` throws.
 */
export async function startWithCleanup(
  start: (closers: (() => Promise<void>)[]) => Promise<Omit<Demo, 'close'>>,
): Promise<Demo> {
  const closers: (() => Promise<void>)[] = []
  const close = async (): Promise<void> => {
    for (let next = closers.pop(); next !== undefined; next = closers.pop()) await next()
  }
  try {
    return { ...(await start(closers)), close }
  } catch (error) {
    await close()
    throw error
  }
}

function throwIfInterrupted(signal: AbortSignal): void {
  if (signal.aborted) throw new DemoError(`interrupted: ${String(signal.reason)}`)
}
