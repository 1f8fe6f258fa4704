// Plans the finalizer that prevents the deletion of a GatewayClass while Gateways use it. The controller (ingress-ts)
// writes the result to the API server.
//
// Source: Gateway API 1.7, GatewayClass.

import { type GatewayClass, type GatewaySnapshot, gatewayGroup } from '@kubewire/kube-model/gateway'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'

const finalizer = `gateway-exists-finalizer.${gatewayGroup}`

/**
 * Returns this controller's GatewayClasses whose finalizer must be added or removed, each with its new list of
 * finalizers.
 *
 * @param isLastReplicaStopping - whether the controller's last Pod is stopping. The finalizer is then removed even from
 * classes in use, because no controller would remove it later.
 */
export function planClassFinalizers(
  { gatewayClasses, gateways }: GatewaySnapshot,
  options: Partial<ControllerOptions>,
  isLastReplicaStopping: boolean,
): readonly GatewayClass[] {
  if (gatewayClasses === undefined || gateways === undefined) return []
  const usedClassNames = new Set(
    Array.from(isLastReplicaStopping ? [] : gateways, ({ spec }) => spec?.gatewayClassName),
  )
  return [...gatewayClasses].flatMap((gatewayClass) => {
    const { metadata = {}, spec } = gatewayClass
    const { name, finalizers = [], deletionTimestamp } = metadata
    const hasFinalizer = finalizers.includes(finalizer)
    if (spec?.controllerName !== options.gateway?.controllerName) return []
    const needsFinalizer = usedClassNames.has(name)
    if (hasFinalizer === needsFinalizer) return []
    // The API server forbids adding a finalizer to an object that is being deleted.
    if (needsFinalizer && deletionTimestamp) return []
    // A controller that watches only one namespace may not see every Gateway. It therefore removes the finalizer only
    // if the class is being deleted or the last replica is stopping.
    const mustRemove = Boolean(deletionTimestamp) || isLastReplicaStopping
    if (hasFinalizer && options.watchNamespace && !mustRemove) return []
    const changed = hasFinalizer ? finalizers.filter((one) => one !== finalizer) : [...finalizers, finalizer]
    return { ...gatewayClass, metadata: { ...metadata, finalizers: changed } }
  })
}
