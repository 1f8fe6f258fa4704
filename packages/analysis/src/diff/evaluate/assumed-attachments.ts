// A listener that admits namespaces by label rejects the routes of a Namespace that is not in the input. `diff` assumes
// instead that they attach, so that their requests are compared, and compares what each listener needs of the Namespace.

import { deepEqual, type KubeObject, printRef, refOf, snapshotOf } from '@kubewire/kube-model'
import { type GatewaySnapshot, type Listener, wellFormed } from '@kubewire/kube-model/gateway'
import { printNeeds } from '../../cluster/doubt-reason.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { matchNamespace, namespaceNameLabel, type PolicyMatch } from '../../policy/network-policy.ts'
import { buildPolicyIndex } from '../../policy/policy-index.ts'
import { titledListLines } from '../uncompared/changed-values.ts'

type Inputs = readonly [before: Input, after: Input]

/** A Gateway or ListenerSet. */
interface ListenerOwner extends KubeObject {
  readonly spec?: { readonly listeners?: readonly Listener[] }
}

/**
 * Returns the inputs in which the routes of the Namespaces that both lack may attach, and a line for the report if a
 * listener needs other labels of them.
 */
export function assumeAttachments(inputs: Inputs): {
  readonly inputs: Inputs
  readonly notCompared: readonly string[]
} {
  const names = inputs.flatMap(({ snapshot }) => gatewayRoutesOf(snapshot).map((route) => refOf(route).namespace ?? ''))
  const hasSelector = inputs.some((input) => ownersOf(input).some(({ spec }) => listenersOf(spec).some(selectorOf)))
  const isAbsent = (name: string): boolean =>
    inputs.every((input) => buildPolicyIndex(input).environment.namespaceLabels(name) === undefined)
  const absent = hasSelector ? [...new Set(names)].filter(isAbsent) : []
  if (absent.length === 0) return { inputs, notCompared: [] }
  const [before, after] = inputs
  const oldNeeds = new Map(ownersOf(before).map((owner) => [printRef(refOf(owner)), needsOf(before, owner, absent)]))
  const changed = ownersOf(after)
    .filter((owner) => !deepEqual(needsOf(after, owner, absent), oldNeeds.get(printRef(refOf(owner))) ?? []))
    .map((owner) => printRef(refOf(owner)))
  return {
    inputs: [withAttachments(before, absent), withAttachments(after, absent)],
    notCompared: titledListLines('listeners that select other labels of Namespaces that are not in the input', changed),
  }
}

function ownersOf({ snapshot }: { readonly snapshot: GatewaySnapshot }): readonly ListenerOwner[] {
  return [...wellFormed('Gateway', snapshot.gateways), ...wellFormed('ListenerSet', snapshot.listenerSets)]
}

const listenersOf = (spec: ListenerOwner['spec']): readonly Listener[] => spec?.listeners ?? []

function selectorOf({ allowedRoutes }: Listener): Parameters<typeof matchNamespace>[0] | undefined {
  return allowedRoutes?.namespaces?.from === 'Selector' ? allowedRoutes.namespaces.selector : undefined
}

function admits(input: Input, listener: Listener, namespace: string): PolicyMatch {
  const selector = selectorOf(listener)
  return selector !== undefined && matchNamespace(selector, namespace, buildPolicyIndex(input).environment)
}

function needsOf(input: Input, { spec }: ListenerOwner, absent: readonly string[]): readonly string[] {
  return listenersOf(spec)
    .flatMap((listener) =>
      absent.flatMap((name) => {
        const match = admits(input, listener, name)
        return typeof match === 'object' ? `${listener.port} ${listener.hostname} ${printNeeds(match.reason)}` : []
      }),
    )
    .sort()
}

/** Adds the `absent` Namespaces to the snapshot, and replaces each selector by the names that it may match. */
function withAttachments(input: Input, absent: readonly string[]): Input {
  const allNamespaces = [
    ...input.snapshot.namespaces,
    ...absent
      .filter((name) => !input.snapshot.namespaces.get(name))
      .map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
  ]
  const names = allNamespaces.map((one) => refOf(one).name)
  const selectingByName = (listener: Listener): Listener => {
    if (selectorOf(listener) === undefined) return listener
    const values = names.filter((name) => admits(input, listener, name) !== false)
    if (values.length === 0) return listener
    const selector = { matchExpressions: [{ key: namespaceNameLabel, operator: 'In', values }] }
    return { ...listener, allowedRoutes: { ...listener.allowedRoutes, namespaces: { from: 'Selector', selector } } }
  }
  const owners = ownersOf(input).map((owner) => ({
    ...owner,
    spec: { ...owner.spec, listeners: listenersOf(owner.spec).map(selectingByName) },
  }))
  const original: GatewaySnapshot = input.snapshot
  // The last definition wins, so a malformed object stays as it is.
  const objects = [...allNamespaces, ...(original.gateways ?? []), ...(original.listenerSets ?? []), ...owners]
  const { namespaces, gateways, listenerSets }: GatewaySnapshot = snapshotOf(objects)
  const snapshot: GatewaySnapshot = {
    ...input.snapshot,
    namespaces,
    ...(gateways && { gateways }),
    ...(listenerSets && { listenerSets }),
  }
  return { ...input, snapshot }
}
