// Guesses which Service a host name refers to. The DNS step of `explain` (dns-hop.ts) needs this for a name that does
// not resolve. `zone` is the cluster domain with its final dot: `cluster.local.`.

import type { ObjectRef } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { ExplainContext } from '../explain-context.ts'

/**
 * Returns the Service that a client in `namespace` appears to mean, even if that Service does not exist. Returns
 * undefined for a name outside the cluster.
 */
export function guessIntendedService(
  context: ExplainContext,
  name: string,
  namespace: string,
  zone: string,
): ObjectRef | undefined {
  const { snapshot, pods } = context
  const normalizedName = name.toLowerCase().replace(/\.$/, '')
  const suffix = [`.svc.${zone.slice(0, -1)}`, '.svc'].find((one) => normalizedName.endsWith(one))
  const labels = normalizedName.slice(0, normalizedName.length - (suffix?.length ?? 0)).split('.')
  const [last = '', secondLast] = labels.toReversed()
  const ref = (service: string, serviceNamespace: string): ObjectRef => ({
    kind: 'Service',
    namespace: serviceNamespace,
    name: service,
  })
  // A single label is a Service in the client's namespace.
  if (secondLast === undefined) return ref(last, namespace)
  if (suffix !== undefined || normalizedName === 'kubernetes.default') return ref(secondLast, last)
  // The name is `SERVICE.NAMESPACE` or `POD.SERVICE.NAMESPACE`.
  if (labels.length <= 3 && snapshot.services.get(secondLast, last) !== undefined) return ref(secondLast, last)
  if (labels.length > 2 || isIngressOrRouteHost(context, normalizedName)) return undefined
  // A route without host names has that of its listener.
  if (isListenerHost(snapshot, normalizedName)) return undefined
  // `POD.SERVICE` names a Pod of a headless Service in the client's namespace.
  if (snapshot.services.get(last, namespace)?.spec?.clusterIP === 'None') return ref(last, namespace)
  // The last label may be a top-level domain, even if a namespace has that name.
  if (/^(?:com|org|net|dev|app|cloud|info|[a-z]{2})$/.test(last)) return undefined
  const isNamespace = snapshot.namespaces.get(last) !== undefined || pods.select(last, {}).length > 0
  // `partial` has the kinds that could not be listed in full, as when RBAC forbids it. The namespace may then exist.
  const mayLackNamespaces = context.input.partial?.['Namespace'] !== undefined
  if (isNamespace || mayLackNamespaces) return ref(secondLast, last)
  const isServiceName = [...snapshot.services].some(({ metadata }) => metadata?.name === secondLast)
  return isServiceName ? ref(secondLast, last) : undefined
}

/** Reports whether an Ingress or route lists exactly this host. */
export function isIngressOrRouteHost({ snapshot }: Pick<ExplainContext, 'snapshot'>, host: string): boolean {
  return (
    [...snapshot.ingresses].some(({ spec }) => spec?.rules?.some((rule) => rule.host === host)) ||
    gatewayRoutesOf(snapshot).some(({ spec }) => spec?.hostnames?.includes(host))
  )
}

function isListenerHost({ gateways, listenerSets }: GatewaySnapshot, host: string): boolean {
  const parents = [...(gateways ?? []), ...(listenerSets ?? [])]
  return parents.some(({ spec }) => spec?.listeners?.some(({ hostname }) => hostname === host))
}
