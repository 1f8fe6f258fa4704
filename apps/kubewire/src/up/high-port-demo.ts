// The high-port demo, which `kubewire up` runs when it lacks root. The DNS server (coredns-ts) and, if nginx is
// installed, the ingress controller (ingress-ts) listen on unprivileged ("high") ports of the host. The Service proxy
// (kube-proxy-ts) needs root, and does not run.

import { chmod, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startDemoApiServer } from './api-server.ts'
import { createDemoContext } from './context.ts'
import { type Demo, startWithCleanup } from './demo.ts'
import { findHighPorts, highPortContext } from './high-port.ts'
import { startHighPortDns } from './high-port-dns.ts'
import { startHighPortIngress } from './high-port-ingress.ts'
import { createLoopbackPodMapping } from './high-port-slices.ts'
import type { DemoLayout } from './plan.ts'
import { startMockPods } from './pods.ts'
import type { DemoInput } from './read-demo-input.ts'
import { startSliceRewritingProxy } from './slice-relay.ts'
import { hasNginx } from './why-no-demo.ts'
import { startWorkloadController } from './workloads.ts'

/**
 * Starts the high-port demo. Each part adds its cleanup function to `closers`, which run in reverse order when the demo
 * is closed or fails to start. The result's `crashed` reports a crash of the DNS server or the ingress controller.
 */
export function startHighPortDemo(
  layout: DemoLayout,
  input: DemoInput,
  report: (text: string) => void,
  signal: AbortSignal,
): Promise<Demo> {
  return startWithCleanup(async (closers) => {
    const stateDirectory = await mkdtemp(join(tmpdir(), 'kubewire-'))
    closers.push(() => rm(stateDirectory, { recursive: true, force: true }))
    // Root can run the high-port demo too. nginx's workers then run as another user, and must be able to traverse the
    // directory. Confidential files in it have their own modes.
    await chmod(stateDirectory, 0o711)
    const ports = await findHighPorts()
    const api = await startDemoApiServer(stateDirectory, input, report)
    closers.push(api.close)
    // This controller creates the Pod objects of Deployments and other workloads.
    closers.push((await startWorkloadController(api.cluster, report, signal)).close)
    const dns = await startHighPortDns(stateDirectory, api, ports.dns)
    closers.push(dns.close)
    // The demo's checks reach it through `context`. Start from the full demo's context, and adapt it to these ports.
    const context = highPortContext(
      createDemoContext({ ...layout, stateDirectory }, api.cluster, input),
      ports,
      hasNginx(),
    )
    if (!context.hasIngress) return { context, api, crashed: dns.crashed }

    // The Pods are mock servers. Without root, they listen on loopback addresses instead of their Pod IPs. So
    // ingress-ts reaches the API server through a proxy that rewrites EndpointSlices to those addresses.
    const podMapping = createLoopbackPodMapping(ports.firstPodPort)
    closers.push((await startMockPods(podMapping, api.cluster, report, signal)).close)
    const sliceProxy = await startSliceRewritingProxy(api, podMapping.rewriteSlice)
    closers.push(sliceProxy.close)
    const ingress = await startHighPortIngress(stateDirectory, api.kubeconfigTextFor(sliceProxy.url), ports)
    closers.push(ingress.close)
    return { context, api, crashed: Promise.race([dns.crashed, ingress.crashed]) }
  })
}
