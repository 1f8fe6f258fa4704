// Detects Ingresses and Gateway API routes of other controllers that may serve a host. A test that simulates
// only one controller has no certain result for such a host.
import { type ClusterSnapshot, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { coveringHostnames, type GatewaySnapshot, parentKey } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import type { Model } from '../read/model/model.ts'

interface OtherControllerRule {
  readonly description: string
  readonly api: 'Ingress' | 'Gateway'
  /** Undefined for an Ingress without a class, and for a Gateway that is not in the snapshot. */
  readonly className: string | undefined
}

/**
 * Returns an Ingress or route of another class that may serve `host`, or `undefined` if there is none.
 *
 * @param ownIngresses - the Ingresses that this controller has accepted or rejected
 * @param isServed - whether this controller has a rule for the request; if so, other controllers' rules without a host
 * are ignored
 */
export function findOtherControllerRule(
  snapshot: ClusterSnapshot & GatewaySnapshot,
  { gateway }: Model,
  ownIngresses: readonly ObjectRef[],
  host: string,
  isServed: boolean,
): OtherControllerRule | undefined {
  // For `a.b.c` these are `a.b.c`, `*.b.c`, `*.c` and `*`, where `*` represents a rule without a host.
  const matchingHosts = coveringHostnames(host).filter((name) => name !== '*' || !isServed)
  // A route belongs to this controller if its parent is one of the controller's Gateways or their ListenerSets.
  const ownParents = (gateway?.resolution.gateways ?? []).flatMap((parent) => [parent, ...parent.listenerSets])
  const ownObjects = new Set([...ownIngresses, ...ownParents.map(({ ref }) => ref)].map(printRef))
  for (const ingress of snapshot.ingresses) {
    const { rules = [], defaultBackend } = ingress.spec ?? {}
    const hosts = [...rules.map((rule) => rule.host || '*'), ...(defaultBackend ? ['*'] : [])]
    const name = printRef(refOf(ingress, 'Ingress'))
    const className = classOf(ingress)
    if (!ownObjects.has(name) && hosts.some((ruleHost) => matchingHosts.includes(ruleHost)))
      return { description: `${name} of class ${className ?? '(none)'}`, api: 'Ingress', className }
  }
  const { httpRoutes = [], grpcRoutes = [], tlsRoutes = [] } = snapshot
  for (const route of [...httpRoutes, ...grpcRoutes, ...tlsRoutes]) {
    for (const parentRef of route.spec?.parentRefs ?? []) {
      // The key is `Kind namespace/name`, or empty for a parent outside the Gateway API group, such as a Service.
      const key = parentKey(refOf(route), parentRef)
      // A Gateway that is not in the snapshot is assumed to accept every host.
      const { listeners = [{ hostname: '*' }], gatewayClassName: className } =
        snapshot.gateways?.get(parentRef.name, parentRef.namespace ?? route.metadata?.namespace)?.spec ?? {}
      const hosts = route.spec?.hostnames?.length
        ? route.spec.hostnames
        : listeners.map(({ hostname = '*' }) => hostname)
      const hasOtherParent = key !== '' && !ownObjects.has(key)
      if (hasOtherParent && hosts.some((ruleHost) => matchingHosts.includes(ruleHost)))
        return {
          description: `${printRef(refOf(route))} on ${key} of class ${className ?? '(not known)'}`,
          api: 'Gateway',
          className,
        }
    }
  }
  return undefined
}
