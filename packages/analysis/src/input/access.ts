// Who can connect to a load balancer, class or Gateway, as far as names and annotations say.

import type { Ingress, Service } from '@kubewire/kube-model'
import type { Gateway, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'

/** Whether the name of a class or Gateway says that it is not public. */
export const isInternalName = (name = ''): boolean => /internal|private|tailscale|rilb/.test(name)

/** Whether a cloud's annotation asks for a load balancer on the private network. */
function hasInternalAnnotation(annotations: { readonly [key: string]: string } = {}): boolean {
  return Object.entries(annotations).some(
    ([key, value]) =>
      (/internal(?:-load-balancer)?$|load-?balancer.*private$|private-load-?balancer/.test(key) && value !== 'false') ||
      (/scheme$|load-?balancer-(?:type|address-type|network)$|ip-type$/.test(key) &&
        /^(?:internal|private|intranet)$/i.test(value)),
  )
}

/** Whether the load balancer of a Service is on a private network, by its class or annotations. */
export function isInternalBalancer({ metadata, spec }: Service): boolean {
  return isInternalName(spec?.loadBalancerClass) || hasInternalAnnotation(metadata?.annotations)
}

/** Whether a load balancer is on a private network. */
export interface Privacy {
  readonly isInternal: boolean
  /** A setting says so, and not only a name or a default. */
  readonly isDeclared: boolean
}

/** By the class and the annotations of an Ingress. */
export function ingressPrivacy(ingress: Ingress): Privacy {
  const annotations = ingress.metadata?.annotations ?? {}
  const name = classOf(ingress)
  const isPrivateAlb = name === 'alb' && annotations['alb.ingress.kubernetes.io/scheme'] === undefined
  // Charts often carry the annotations of several controllers, and nginx has no load balancer for each Ingress.
  const isDeclared = !name?.includes('nginx') && hasInternalAnnotation(annotations)
  return { isInternal: isDeclared || isInternalName(name) || isPrivateAlb, isDeclared }
}

/** Whether an annotation or setting lists the clients that may connect. */
export const isRangeKey = (key: string): boolean =>
  /(?:white|allow)-?list(?:-source-range)?$|load-balancer-source-ranges$|inbound-cidrs$/.test(key)

/** Whether an allow list has the whole IP family of a client. One whose address is not known is taken to use IPv4. */
export const admitsAll = (ranges: readonly string[], client: { readonly family: number } | undefined): boolean =>
  ranges.includes(client?.family === 6 ? '::/0' : '0.0.0.0/0')

/** Who can reach the routes of a Gateway. Empty lists bar nobody. */
interface GatewayAccess extends Privacy {
  /** Those of its load balancer. */
  readonly ranges: readonly string[]
  /** The lists that nginx applies. */
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  /** The keys of its parameters that ask for authentication. */
  readonly authentication: readonly string[]
  readonly satisfiesAny: boolean
}

const listOf = (text: unknown = ''): readonly string[] =>
  String(text)
    .split(/[\s,]+/)
    .filter(Boolean)

/** Who can connect to a Gateway, by its names, its annotations and the parameters that ingress-ts reads. */
export function gatewayAccess(snapshot: GatewaySnapshot, { metadata, spec }: Gateway): GatewayAccess {
  const { annotations = {}, parametersRef } = spec?.infrastructure ?? {}
  const dataOf = (reference: typeof parametersRef, namespace: string | undefined): { readonly [key: string]: string } =>
    (reference?.kind === 'ConfigMap' && snapshot.configMaps.get(reference.name, namespace)?.data) || {}
  const ofClass = snapshot.gatewayClasses?.get(spec?.gatewayClassName ?? '')?.spec?.parametersRef
  const {
    'whitelist-source-range': alias,
    'allowlist-source-range': allowed = alias,
    ...own
  } = dataOf(parametersRef, metadata?.namespace)
  const parameters = { ...dataOf(ofClass, ofClass?.namespace), ...own }
  const isDeclared = [metadata?.annotations, annotations].some(hasInternalAnnotation)
  return {
    isInternal:
      isDeclared ||
      [metadata?.name, spec?.gatewayClassName].some(isInternalName) ||
      parameters['service-type'] === 'ClusterIP',
    isDeclared,
    ranges: Object.entries({ ...metadata?.annotations, ...annotations, ...parameters })
      .filter(([key]) => isRangeKey(key))
      .flatMap(([, value]) => listOf(value)),
    allowed: listOf(allowed),
    denied: listOf(own['denylist-source-range']),
    authentication: ['auth-url', 'auth-type'].filter((key) => key in own),
    satisfiesAny: own['satisfy'] === 'any',
  }
}
