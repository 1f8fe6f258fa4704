// Warnings for `ingress explain` where a running controller may answer differently from the simulation.

import { type Explanation, refOf } from '@kubewire/kube-model'
import type { GatewaySnapshot, StatusCondition } from '@kubewire/kube-model/gateway'
import type { Model, Trace } from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import { isInspected } from '@kubewire/nginx-gen/internal'

/** A Gateway or ListenerSet, with the status that the cluster reports for its listeners. */
interface ListenerOwner {
  readonly metadata?: object
  readonly status?: {
    readonly listeners?: readonly { readonly name: string; readonly conditions?: readonly StatusCondition[] }[]
  }
}

/**
 * Returns warnings, as steps of the explanation. Any request gets one if ModSecurity inspects it. A request to an
 * Ingress gets one if the Ingress has a snippet, and a request to a Gateway if its listener is not programmed.
 *
 * @param trace - the result of simulating the request in nginx
 * @param gatewayTrace - the Gateway API details of that simulation, or undefined if no Gateway handles the request
 */
export function runtimeWarnings(
  snapshot: GatewaySnapshot,
  model: Model,
  trace: Trace,
  gatewayTrace: GatewayTrace | undefined,
): readonly Explanation[] {
  return [
    ...(isInspected(model, trace)
      ? [{ where: 'unknown', what: 'ModSecurity inspects the request; its rules are not simulated' }]
      : []),
    ...(gatewayTrace === undefined
      ? untestedSnippetWarnings(snapshot, trace)
      : listenerStatusWarnings(snapshot, gatewayTrace)),
  ]
}

/**
 * Warns that the Ingress has a snippet. The simulation does not run `nginx -t`. If the snippet fails that test, the
 * controller quarantines the Ingress: it does not serve this version of it.
 */
function untestedSnippetWarnings({ ingresses }: GatewaySnapshot, { variables }: Trace): readonly Explanation[] {
  // The nginx variables `$ingress_name` and `$namespace` identify the Ingress that matched the request.
  const ingress = ingresses.get(variables['ingress_name'] ?? '', variables['namespace'])
  if (!ingress || !Object.keys(ingress.metadata?.annotations ?? {}).some((key) => key.endsWith('-snippet'))) return []
  const what = 'if nginx rejects a value in its snippet, the Ingress is quarantined; its Events would say so'
  return [{ where: 'unknown', what, origin: [refOf(ingress, 'Ingress')] }]
}

function listenerStatusWarnings(
  { gateways, listenerSets }: GatewaySnapshot,
  { listener: { ref, object } }: GatewayTrace,
): readonly Explanation[] {
  const owner: ListenerOwner | undefined = (ref.kind === 'Gateway' ? gateways : listenerSets)?.get(
    ref.name,
    ref.namespace,
  )
  const { conditions = [] } = owner?.status?.listeners?.find(({ name }) => name === object.name) ?? {}
  return conditions
    .filter(({ type, status }) => type === 'Programmed' && status === 'False')
    .map(({ message }) => ({
      where: 'status',
      what: `the cluster reports this listener as not programmed: ${message}`,
      origin: [ref],
    }))
}
