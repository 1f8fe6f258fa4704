// The reduced demo cluster that `kubewire up` runs without root. The DNS server (coredns-ts) and, if nginx is
// installed, the ingress controller (ingress-ts) listen on unprivileged ("high") ports of the host. The Service proxy
// (kube-proxy-ts) needs root, and does not run.

import { chmod, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startApi } from './api-server.ts'
import { demoContext } from './context.ts'
import { type Demo, startInOrder } from './demo.ts'
import type { DemoInput } from './follow-input.ts'
import { findHighPorts, highPortContext } from './high-port.ts'
import { startHighPortDns } from './high-port-dns.ts'
import { startHighPortIngress } from './high-port-ingress.ts'
import { loopbackPods } from './high-port-slices.ts'
import type { DemoPlan } from './plan.ts'
import { startPods } from './pods.ts'
import { startSliceRelay } from './slice-relay.ts'
import { hasNginx } from './why-no-demo.ts'
import { startWorkloads } from './workloads.ts'

/**
 * Starts the reduced demo. Each part adds its cleanup function to `closers`, which run in reverse order when the demo
 * is closed or fails to start. The result's `crashed` reports a crash of the DNS server or the ingress controller.
 */
export function startHighPortDemo(
  plan: DemoPlan,
  input: DemoInput,
  report: (text: string) => void,
  signal: AbortSignal,
): Promise<Demo> {
  return startInOrder(async (closers) => {
    const stateDirectory = await mkdtemp(join(tmpdir(), 'kubewire-'))
    closers.push(() => rm(stateDirectory, { recursive: true, force: true }))
    // Root can run the reduced demo too. nginx's workers then run as another user, and must be able to traverse the
    // directory. Confidential files in it have their own modes.
    await chmod(stateDirectory, 0o711)
    const ports = await findHighPorts()
    const api = await startApi(stateDirectory, input, report)
    closers.push(api.close)
    // This controller creates the Pod objects of Deployments and other workloads.
    closers.push((await startWorkloads(api.cluster, report, signal)).close)
    const dns = await startHighPortDns(stateDirectory, api, ports.dns)
    closers.push(dns.close)
    // The demo's checks reach it through `context`. Start from the full demo's context, and adapt it to these ports.
    const context = highPortContext(demoContext({ ...plan, stateDirectory }, api.cluster, input), ports, hasNginx())
    if (!context.hasIngress) return { context, api, crashed: dns.crashed }

    // The Pods are mock servers. Without root, they listen on loopback addresses instead of their Pod IPs. So
    // ingress-ts reaches the API server through a relay that rewrites EndpointSlices to those addresses.
    const pods = loopbackPods(ports.endpoints)
    closers.push((await startPods(pods, api.cluster, report, signal)).close)
    const relay = await startSliceRelay(api, pods.rewriteSlice)
    closers.push(relay.close)
    const ingress = await startHighPortIngress(stateDirectory, api.kubeconfigFor(relay.url), ports)
    closers.push(ingress.close)
    return { context, api, crashed: Promise.race([dns.crashed, ingress.crashed]) }
  })
}
