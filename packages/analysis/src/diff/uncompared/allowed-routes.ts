// Finds the listeners that accept routes from more namespaces, or of more kinds. Such routes may be in other files, so
// no sample request shows them.

import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { valuesAt } from '../../input/values-at.ts'
import { titledListLines } from './compare-digests.ts'

/** Returns a line that names each Gateway and ListenerSet of both sides with a wider `allowedRoutes`. */
export function describeWiderListeners([before, after]: readonly [Input, Input]): readonly string[] {
  const listenersOf = (object: KubeObject): readonly unknown[] => valuesAt(object, 'spec.listeners')
  const oldByName = Map.groupBy(before.objects.filter(gatewayKindOf), printObjectRef)
  const names = after.objects.filter(gatewayKindOf).flatMap((object) => {
    const oldListeners = oldByName.get(printObjectRef(object))?.flatMap(listenersOf)
    const isWider = oldListeners && listenersOf(object).some((listener) => acceptsMore(listener, oldListeners))
    return isWider ? `${printObjectRef(object)} (changed) [spec.listeners[*].allowedRoutes]` : []
  })
  return titledListLines('listeners that accept more routes', [...new Set(names)].sort())
}

/** A renamed listener keeps its port and host name. An added one counts only as the first that accepts all namespaces. */
function acceptsMore(listener: unknown, oldListeners: readonly unknown[]): boolean {
  const sharing = (...keys: readonly string[]): readonly unknown[] =>
    oldListeners.filter((old) => keys.every((key) => deepEqual(valuesAt(old, key), valuesAt(listener, key))))
  const rivals = [sharing('name'), sharing('port', 'hostname')].find(({ length }) => length > 0)
  const { from, selector, kinds } = allowedRoutesOf(listener)
  if (rivals === undefined) return from === 'All' && !oldListeners.some((old) => allowedRoutesOf(old).from === 'All')
  return !rivals.map(allowedRoutesOf).some((old) => {
    const hasNamespaces =
      from === 'Same' || old.from === 'All' || (from === old.from && deepEqual(selector, old.selector))
    return hasNamespaces && (old.kinds.size === 0 || (kinds.size > 0 && kinds.isSubsetOf(old.kinds)))
  })
}

/** No `kinds` means all that the listener's protocol supports. */
function allowedRoutesOf(listener: unknown): { from: unknown; selector: unknown; kinds: Set<unknown> } {
  const [from = 'Same'] = valuesAt(listener, 'allowedRoutes.namespaces.from')
  const selector = valuesAt(listener, 'allowedRoutes.namespaces.selector')
  return { from, selector, kinds: new Set(valuesAt(listener, 'allowedRoutes.kinds.kind')) }
}
