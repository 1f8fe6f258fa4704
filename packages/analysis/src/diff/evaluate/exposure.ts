// Infers for `diff` which clients can reach an Ingress, Gateway or load balancer, from the names of its class and its
// vendor's annotations. It also guesses guards: protections, such as authentication or a rate limit, whose loss `diff`
// reports.

import { type Ingress, type KubeObject, type ObjectRef, refOf } from '@kubewire/kube-model'
import type { Gateway, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { inferGatewayAccess, inferIngressScope, isAllowlistKey } from '../../input/access.ts'
import type { Input } from '../../input/input.ts'
import { isAccessControlKey, vendorAnnotations } from '../../input/vendor-annotations.ts'
import type { AccessPath } from './access-path.ts'
import type { Guard } from './answer.ts'

/** Which clients can reach the load balancer of an Ingress or Gateway, and the objects that determine this. */
export interface Exposure {
  readonly isInternal: boolean
  readonly addressFilters: NonNullable<AccessPath['addressFilters']>
  readonly objects: readonly ObjectRef[]
}

/** The protections that an object's annotations appear to configure. */
export interface AnnotatedProtections {
  /** The allowed source ranges. Empty means any client. */
  readonly allowedRanges: readonly string[]
  readonly guards: readonly Guard[]
}

// These annotations only tune authentication and do not enable it.
const authTuningAnnotation = /auth-(?:realm|signin|cache|response|method|snippet|keepalive|proxy|request)/

const disabledValuePattern = /^(?:none|off|false|disabled?|)$/i

/**
 * Returns the protections that an object's vendor annotations appear to configure. An annotation is recognized by its
 * name, and gives no guard if its value is `off`, `false` or similar.
 */
export const annotatedProtections: (object: KubeObject) => AnnotatedProtections = memoizeByIdentity(
  (object: KubeObject) => {
    const enablesProtection = (key: string): boolean =>
      isAccessControlKey(key) && !isAllowlistKey(key) && !authTuningAnnotation.test(key)
    const entries = vendorAnnotations(object).map((key) => [key, String(object.metadata?.annotations?.[key])] as const)
    const guards = entries
      .filter(([key, value]) => enablesProtection(key) && !disabledValuePattern.test(value))
      // An annotation that lists middlewares or plugins gives one guard for each, so that removing one is detected.
      .flatMap(([key, value]): readonly Guard[] =>
        /middlewares|plugins/.test(key)
          ? value.split(',').map((one) => ({ name: `${key} ${one.trim()}`, isUnevaluated: true }))
          : [{ name: key, text: value, isUnevaluated: true }],
      )
    const allowedRanges = entries
      .filter(([key]) => isAllowlistKey(key))
      .flatMap(([, value]) => value.split(/[\s,]+/).filter(Boolean))
    return { allowedRanges, guards }
  },
)

/** Infers from its class and annotations which clients can reach an Ingress. */
export const ingressExposure: (ingress: Ingress) => Exposure = memoizeByIdentity((ingress: Ingress) => ({
  isInternal: inferIngressScope(ingress).isInternal,
  addressFilters: [{ allowed: annotatedProtections(ingress).allowedRanges }],
  objects: [refOf(ingress, 'Ingress')],
}))

/**
 * Infers from its name, annotations and parameters which clients can reach a Gateway. The Gateway need not be in the
 * input.
 */
export function gatewayExposure({ snapshot }: Input, ref: ObjectRef): Exposure & ReturnType<typeof inferGatewayAccess> {
  const gatewayManifest: Gateway = (snapshot as GatewaySnapshot).gateways?.get(ref.name, ref.namespace) ?? {
    metadata: ref,
  }
  const access = inferGatewayAccess(snapshot, gatewayManifest)
  const parameters = gatewayManifest.spec?.infrastructure?.parametersRef
  const objects = parameters ? [ref, { ...ref, kind: parameters.kind ?? '', name: parameters.name }] : [ref]
  return { ...access, addressFilters: [{ allowed: access.loadBalancerRanges }], objects }
}
