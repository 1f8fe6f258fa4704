// Starts the full demo cluster of `kubewire up`, which needs root: network namespaces, API server, mock Pods and
// daemons. The parts are stopped in reverse order, also after a failure.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startApiRelay } from './api-relay.ts'
import { type DemoApi, startApi } from './api-server.ts'
import { type DemoContext, demoContext } from './context.ts'
import { proxyLogOf, startDaemons } from './daemons.ts'
import { waitForFirstAnswer } from './first-answer.ts'
import type { DemoInput } from './follow-input.ts'
import { DemoError } from './netns.ts'
import { createNetwork, removeNetwork } from './network.ts'
import { type DemoPlan, demoNetwork } from './plan.ts'
import { podsIn, startPods } from './pods.ts'
import { withProxyLog } from './proxy-failure.ts'
import { acquireStateDirectory, releaseStateDirectory } from './state-directory.ts'
import { hasNginx } from './why-no-demo.ts'
import { startWorkloads } from './workloads.ts'

/** A running demo. */
export interface Demo {
  /** The handle through which the demo's checks run commands in it. */
  readonly context: DemoContext
  readonly api: DemoApi
  /** Resolves with the reason if a daemon exits unexpectedly. */
  readonly crashed: Promise<string>
  close(): Promise<void>
}

/**
 * Starts the demo. `plan` names its network namespaces and state directory, and `input` locates the manifests that fill
 * its API server. On an error, or if `signal` aborts, the parts that were already started are stopped.
 */
export function startDemo(
  plan: DemoPlan,
  input: DemoInput,
  report: (text: string) => void,
  signal: AbortSignal,
): Promise<Demo> {
  return startInOrder(async (closers) => {
    if (await acquireStateDirectory(plan)) report('cleaned up after an earlier demo')
    closers.push(() => releaseStateDirectory(plan))
    report('network: namespaces for a node, its Pods, a client Pod and an external client')
    // The cleanup is registered first, so that a partly created network is removed too.
    closers.push(() => removeNetwork(plan))
    await createNetwork(plan)
    throwIfInterrupted(signal)
    report(`API server: watching ${input.path}`)
    const api = await startApi(plan.stateDirectory, input, report)
    closers.push(() => api.close())
    throwIfInterrupted(signal)
    // The API server listens on the host's loopback. The relay makes it reachable inside the network namespaces, and
    // the daemons there get a kubeconfig with the relay's address.
    const relay = await startApiRelay(plan, api.port)
    closers.push(() => relay.close())
    const innerKubeconfig = join(plan.stateDirectory, 'kubeconfig-inside')
    const urlInside = `https://${demoNetwork.apiAddress}:${demoNetwork.apiPort}`
    await writeFile(innerKubeconfig, api.kubeconfigFor(urlInside), { mode: 0o600 })
    // The workload controller creates the Pod objects of Deployments. The mock Pods are the listeners that reply.
    const workloads = await startWorkloads(api.cluster, report, signal)
    closers.push(() => workloads.close())
    const pods = await startPods(podsIn(plan.namespaces.pods), api.cluster, report, signal)
    closers.push(() => pods.close())
    throwIfInterrupted(signal)
    report(`pods: ${pods.count} echo endpoints`)
    const context = { ...demoContext(plan, api.cluster, input), hasIngress: hasNginx() }
    report(`daemons: coredns-ts, kube-proxy-ts${context.hasIngress ? ', ingress-ts' : ''}`)
    try {
      const daemons = await startDaemons(plan, api.cluster, innerKubeconfig, context.hasIngress, signal)
      closers.push(() => daemons.close())
      // The daemons report ready before kube-proxy-ts has its first rules in the kernel.
      await waitForFirstAnswer(context)
      return { context, api, crashed: Promise.race(daemons.processes.map((daemon) => daemon.crashed)) }
    } catch (error) {
      // The cause may be that kube-proxy-ts could not install its rules, so the error is extended from its log.
      throw error instanceof DemoError && !signal.aborted ? await withProxyLog(error, proxyLogOf(plan)) : error
    }
  })
}

/**
 * Calls `start`, which pushes a cleanup function for each part that it starts. They run in reverse order when the demo
 * is closed, or when `start` throws.
 */
export async function startInOrder(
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
