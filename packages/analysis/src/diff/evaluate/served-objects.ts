// Determines which Ingresses, Gateways and routes the simulated controllers serve on one side of a diff (the old or the
// new input). A controller's `translation` has the objects that it accepted and refused, its problems, and as `value`
// its model of the nginx configuration.

import { type Ingress, keyOf, printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { InferredController } from '../../cluster/controllers.ts'
import type { DiffSide } from './sides.ts'

/**
 * Returns the Ingresses, routes and Gateways that are rejected or that deny every request. A real cluster may still
 * serve them, because manifests often contain placeholder values or omit the settings that make them acceptable.
 */
export const unservedObjects: (side: DiffSide) => ReadonlySet<string> = memoizeByIdentity((side: DiffSide) => {
  const ofController = ({
    translation: { accepted, refused, problems, value },
  }: InferredController): readonly string[] => {
    // `NGX_GATEWAY` is the code of the problems with Gateway API objects.
    const denying = problems.filter(
      ({ effect, code, severity }) => effect === 'denies' || (code === 'NGX_GATEWAY' && severity === 'error'),
    )
    // A ConfigMap that denies requests does so for every Ingress and Gateway of the controller.
    const deniesAll = denying.some(({ object }) => object.kind === 'ConfigMap')
    const all = [...accepted, ...(value.gateway?.resolution.gateways ?? []).map(({ ref }) => ref)]
    return [...refused, ...denying.map(({ object }) => object), ...(deniesAll ? all : [])].map(printRef)
  }
  return new Set([side, ...side.otherControllers].flatMap(ofController))
})

/** The Ingresses, Gateways and routes that the simulated controllers process. */
const processedObjects = memoizeByIdentity(
  ({ translation, otherControllers, model }: DiffSide): ReadonlySet<string> => {
    const { gateways = [], routes = [] } = model.gateway?.resolution ?? {}
    const accepted = [translation, ...otherControllers.map((one) => one.translation)].flatMap((one) => one.accepted)
    return new Set([...accepted, ...[...gateways, ...routes].map(({ ref }) => ref)].map(printRef))
  },
)

/** Reports whether a simulated controller serves the object, whose `name` is like `Ingress shop/web`. */
export function isServed(side: DiffSide, name: string): boolean {
  return processedObjects(side).has(name) && !unservedObjects(side).has(name)
}

/** Returns the Ingresses that no simulated controller selects. */
export const unsimulatedIngresses: (side: DiffSide) => readonly Ingress[] = memoizeByIdentity((side: DiffSide) => {
  const ignoredByEach = side.otherControllers.map(({ ignoredIngresses }) => new Set(ignoredIngresses.map(keyOf)))
  return side.ignoredIngresses.filter((ingress) => ignoredByEach.every((ignored) => ignored.has(keyOf(ingress))))
})
