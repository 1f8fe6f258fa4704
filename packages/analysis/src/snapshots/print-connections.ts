// Prints which clients NetworkPolicy allows to reach each Service, as stable text for the snapshot tests of
// `@kubewire/testing`.
import { compareText, printRef } from '@kubewire/kube-model'
import { peerOf } from '../engine/clients/peers.ts'
import { createExplainContext, type ExplainOptions } from '../engine/explain-context.ts'
import { createClientSelector } from '../engine/policy/client-index.ts'
import { buildCallees, evaluatePolicyAccess, indexClientPods, type PolicyAccess } from '../engine/policy/connections.ts'
import type { Input } from '../input/input.ts'
import type { FlowEnd } from '../policy/network-policy.ts'

interface Client {
  readonly name: string
  readonly access: PolicyAccess
}

/** Lists the clients that NetworkPolicy does not deny, for each Service port, the cluster DNS and the internet. */
export function printConnections(input: Input, options: ExplainOptions = {}): string {
  const context = createExplainContext(input, options)
  const workloads = [...indexClientPods(context).values()]
  const selectClients = createClientSelector(context, workloads)
  const otherPods = 'Pods of other namespaces'
  // A callee is a destination: a Service port, the cluster DNS or the internet.
  const lines = [...buildCallees(context).values()].flatMap((callee) => {
    // Clients that are not in the input. A peer of kind `unseen` represents any Pod of another namespace.
    const unknownClients: readonly (readonly [string, FlowEnd])[] = [
      ...(callee.service ? [[otherPods, { kind: 'unseen', name: otherPods }] as const] : []),
      ...(callee.isExposed ? [['clients outside the cluster', { kind: 'address' }] as const] : []),
    ]
    const clientOf = (name: string, peer: FlowEnd): Client => ({
      name,
      access: evaluatePolicyAccess(context, peer, callee),
    })
    const { toEvaluate, others } = selectClients(callee)
    const evaluated = [...toEvaluate].map((pod) => clientOf(printRef(pod.ref), peerOf(pod)))
    const unknown = unknownClients.map(([name, peer]) => clientOf(name, peer))
    const isOpenToAll =
      (others === 'allowed' || toEvaluate.size === workloads.length) &&
      [...evaluated, ...unknown].every(({ access }) => access === 'allowed')
    const listCallers = (): readonly string[] => {
      const allowed = others === 'allowed' ? workloads.filter((pod) => !toEvaluate.has(pod)) : []
      const known = [...evaluated, ...allowed.map(({ ref }): Client => ({ name: printRef(ref), access: 'allowed' }))]
      // A client that is listed without being fully allowed is marked `(partly allowed)` or `(not known)`.
      return [...known.sort((a, b) => compareText(a.name, b.name)), ...unknown]
        .filter(({ access }) => access !== 'denied')
        .map(({ name, access }) => (access === 'allowed' ? name : `${name} (${access})`))
    }
    const callers = isOpenToAll
      ? [callee.isExposed ? 'any client, also outside the cluster' : 'any Pod']
      : listCallers()
    return [
      `${callee.destinationName} ${callee.protocolAndPort}`,
      ...(callers.length > 0 ? callers : ['no client']).map((name) => `  from ${name}`),
    ]
  })
  return lines.map((line) => `${line}\n`).join('')
}
