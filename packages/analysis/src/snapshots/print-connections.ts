// Prints which clients NetworkPolicy allows to reach each Service, as stable text for the snapshot tests of
// `@kubewire/testing`.
import { compareText } from '@kubewire/kube-model'
import { peerOf } from '../engine/clients/peers.ts'
import { createExplainContext, type ExplainOptions } from '../engine/explain-context.ts'
import { buildCallees, evaluatePolicyAccess, indexClientPods, type PolicyAccess } from '../engine/policy/connections.ts'
import type { Input } from '../input/input.ts'
import type { FlowEnd } from '../policy/network-policy.ts'

/** Lists the clients that NetworkPolicy does not deny, for each Service port, the cluster DNS and the internet. */
export function printConnections(input: Input, options: ExplainOptions = {}): string {
  const context = createExplainContext(input, options)
  const workloads = [...indexClientPods(context)]
    .sort(([a], [b]) => compareText(a, b))
    .map(([name, pod]) => [name, peerOf(pod)] as const)
  const otherPods = 'Pods of other namespaces'
  // A callee is a destination: a Service port, the cluster DNS or the internet.
  const lines = [...buildCallees(context).values()].flatMap((callee) => {
    // Clients that are not in the input. A peer of kind `unseen` represents any Pod of another namespace.
    const unknownClients: readonly (readonly [string, FlowEnd])[] = [
      ...(callee.service ? [[otherPods, { kind: 'unseen', name: otherPods }] as const] : []),
      ...(callee.isExposed ? [['clients outside the cluster', { kind: 'address' }] as const] : []),
    ]
    const clients = [...workloads, ...unknownClients].map(([name, peer]) => ({
      name,
      access: evaluatePolicyAccess(context, peer, callee),
    }))
    // A client that is listed without being fully allowed is marked `(partly allowed)` or `(not known)`.
    const note = (access: PolicyAccess): string => (access === 'allowed' ? '' : ` (${access})`)
    const callers = clients.every(({ access }) => access === 'allowed')
      ? [callee.isExposed ? 'any client, also outside the cluster' : 'any Pod']
      : clients.filter(({ access }) => access !== 'denied').map(({ name, access }) => name + note(access))
    return [
      `${callee.destinationName} ${callee.protocolAndPort}`,
      ...(callers.length > 0 ? callers : ['no client']).map((name) => `  from ${name}`),
    ]
  })
  return lines.map((line) => `${line}\n`).join('')
}
