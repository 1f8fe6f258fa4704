// The finalizer that keeps a GatewayClass while Gateways use it. Source: Gateway API 1.7, GatewayClass.

import { type GatewayClass, type GatewaySnapshot, gatewayGroup } from '@kubewire/kube-model/gateway'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'

const finalizer = `gateway-exists-finalizer.${gatewayGroup}`

/**
 * The classes whose finalizers must change, with the new list.
 *
 * @param isLeaving - the last replica stops, and nothing would remove the finalizer later
 */
export function planClassFinalizers(
  { gatewayClasses, gateways }: GatewaySnapshot,
  options: Partial<ControllerOptions>,
  isLeaving: boolean,
): readonly GatewayClass[] {
  if (gatewayClasses === undefined || gateways === undefined) return []
  const used = new Set(Array.from(isLeaving ? [] : gateways, ({ spec }) => spec?.gatewayClassName))
  return [...gatewayClasses].flatMap((gatewayClass) => {
    const { metadata = {}, spec } = gatewayClass
    const { name, finalizers = [], deletionTimestamp } = metadata
    const has = finalizers.includes(finalizer)
    if (spec?.controllerName !== options.gateway?.controllerName || has === used.has(name)) return []
    // A class that is being deleted takes no new finalizer. A controller that sees one namespace must not undo another's.
    if (has ? options.watchNamespace && !deletionTimestamp && !isLeaving : deletionTimestamp) return []
    const changed = has ? finalizers.filter((one) => one !== finalizer) : [...finalizers, finalizer]
    return { ...gatewayClass, metadata: { ...metadata, finalizers: changed } }
  })
}
