// A stand-in for a cloud's load balancers: gives each LoadBalancer Service an address that is routed to one node.

import { setTimeout as sleep } from 'node:timers/promises'
import type { V1ServiceList } from '@kubernetes/client-node'
import type { Workstation } from '../workstation.ts'

/** The only address that a Service can ask for. */
export const reservedAddress = '172.31.255.1'

const range = '172.31.0.0/16'
/** With kind the routes are on this machine, so they carry a mark that tells them from its own. */
const mark = 'proto 250'

/** Assigns addresses until the returned function is called, which also removes the routes. */
export async function startLoadBalancer(shell: Workstation, nodeAddress: string): Promise<() => Promise<void>> {
  const ipRoute = (words: string): Promise<string> =>
    shell.sh(`${process.getuid?.() === 0 ? '' : 'sudo -n '}ip route ${words}`)
  const removeRoutes = (): Promise<string> => ipRoute(`flush root ${range} ${mark}`)
  // An interrupted run leaves its routes.
  await removeRoutes()
  const others = await ipRoute(`show root ${range}`)
  if (others !== '') throw new Error(`--gateway needs ${range}, and this machine has routes there:\n${others}`)
  await ipRoute(`add unreachable ${range} ${mark}`)

  const pending: Promise<unknown>[] = []
  // A connection that reaches the node before the proxy has its rules hangs, because conntrack keeps it without NAT.
  const route = (ip: string): void =>
    void pending.push(
      sleep(3000)
        .then(() => ipRoute(`replace ${ip}/32 via ${nodeAddress} ${mark}`))
        .catch(() => {}),
    )
  let isStopped = false
  const assigning = (async () => {
    while (!isStopped) {
      // A Service may be deleted between the list and the patch; the next round catches up.
      await assignAddresses(shell, route).catch(() => {})
      await sleep(1000)
    }
  })()
  return async () => {
    isStopped = true
    await assigning
    await Promise.all(pending)
    await removeRoutes()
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
