// A stand-in for a cloud's load balancers: gives each LoadBalancer Service an address that is routed to one node.

import { setTimeout as sleep } from 'node:timers/promises'
import type { V1ServiceList } from '@kubernetes/client-node'
import type { Workstation } from '../workstation.ts'

/** The only address that a Service can ask for. */
export const reservedAddress = '172.31.255.1'

/** Assigns addresses until the signal aborts. */
export async function runLoadBalancer(shell: Workstation, nodeAddress: string, signal: AbortSignal): Promise<void> {
  await shell.sh('ip route replace unreachable 172.31.0.0/16')
  // A connection that reaches the node before the proxy has its rules hangs, because conntrack keeps it without NAT.
  const route = (ip: string): void =>
    void sleep(3000)
      .then(() => shell.sh(`ip route replace ${ip}/32 via ${nodeAddress}`))
      .catch(() => {})
  while (!signal.aborted) {
    // A Service may be deleted between the list and the patch; the next round catches up.
    await assignAddresses(shell, route).catch(() => {})
    await sleep(1000)
  }
}

async function assignAddresses(shell: Workstation, route: (ip: string) => void): Promise<void> {
  const { items } = await shell.get<V1ServiceList>('services -A --field-selector spec.type=LoadBalancer')
  for (const { metadata, spec, status } of items) {
    const unique = spec?.healthCheckNodePort ?? 0
    const ip = spec?.loadBalancerIP ?? `172.31.${unique >> 8}.${unique & 255}`
    if (status?.loadBalancer?.ingress?.[0]?.ip === ip || (spec?.loadBalancerIP && ip !== reservedAddress)) continue
    const patch = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } })
    await shell.sh(
      `kubectl -n ${metadata?.namespace} patch service ${metadata?.name} --subresource status --type merge -p '${patch}'`,
    )
    route(ip)
  }
}
