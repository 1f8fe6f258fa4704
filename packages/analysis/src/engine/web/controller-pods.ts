// Finds the Pods and Services of an ingress controller or Gateway among the analysed objects, by their labels and
// command-line flags. ingress-ts is Kubewire's replacement for ingress-nginx.

import { keyOf, type Labels, type ObjectRef, refOf, type Service } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { KnownPod } from '../../input/known-pods.ts'
import { createLookup } from '../../input/lookup.ts'
import { commandArgsOf } from '../../input/pod-ports.ts'
import type { ExplainContext } from '../explain-context.ts'

const appOf = ({ labels }: KnownPod): string => labels['app.kubernetes.io/name'] ?? labels['app'] ?? ''

/** Excludes the Jobs, admission webhooks and default backends that a controller's chart also installs. */
function isTrafficPod({ ref, labels }: KnownPod): boolean {
  return !ref.kind.endsWith('Job') && !/admission|default-backend/.test(labels['app.kubernetes.io/component'] ?? '')
}

/** Returns the ingress-nginx and ingress-ts Pods of any class. The result is cached for each list of Pods. */
const nginxPods = memoizeByIdentity((pods: readonly KnownPod[]) =>
  pods
    .filter(isTrafficPod)
    .filter(
      (pod) =>
        /^ingress-(?:nginx|ts)$/.test(appOf(pod)) ||
        commandArgsOf(pod).some((arg) => /^\/nginx-ingress-controller$|^--controller-class=k8s\.io\//.test(arg)),
    ),
)

/**
 * Returns the controller Pods for an Ingress class.
 *
 * @param className - The name of the Ingress class.
 * @param isNginx - If true, finds ingress-nginx and ingress-ts by their class flags. Otherwise finds Traefik, HAProxy,
 * Kong or APISIX by their labels.
 */
export function findControllerPods(
  { pods, snapshot }: Pick<ExplainContext, 'pods' | 'snapshot'>,
  className: string,
  isNginx: boolean,
): readonly KnownPod[] {
  const controller = snapshot.ingressClasses.get(className)?.spec?.controller
  if (!isNginx) {
    const product = /traefik|haproxy|kong|apisix/.exec(`${controller} ${className}`)?.[0]
    if (product === undefined) return []
    return pods.all.filter((pod) => isTrafficPod(pod) && [product, `${product}-ingress`].includes(appOf(pod)))
  }
  const flagValue = (pod: KnownPod, prefix: string): string | undefined =>
    commandArgsOf(pod)
      .find((arg) => arg.startsWith(prefix))
      ?.slice(prefix.length)
  // The fallbacks are ingress-nginx's defaults for these flags. An empty `className` (no class) is treated as `nginx`.
  return nginxPods(pods.all).filter(
    (pod) =>
      (flagValue(pod, '--ingress-class=') ?? 'nginx') === (className || 'nginx') ||
      (flagValue(pod, '--controller-class=') ?? 'k8s.io/ingress-nginx') === controller,
  )
}

/** Returns the Services that select any of a controller's Pods, except those named like webhook or metrics Services. */
export function findControllerServices(
  context: Pick<ExplainContext, 'snapshot'>,
  pods: readonly KnownPod[],
): readonly Service[] {
  return findSelectingServices(context, pods).filter((service) => !/admission|webhook|metrics/.test(keyOf(service)))
}

/** Returns the Services that select any of the Pods. */
export function findSelectingServices(
  { snapshot }: Pick<ExplainContext, 'snapshot'>,
  pods: readonly KnownPod[],
): readonly Service[] {
  const labelKeys = new Set(pods.flatMap(({ namespace, labels }) => labelKeysOf(namespace, labels)))
  return servicesThatSelectLabel(snapshot.services, [...labelKeys]).filter((service) => {
    const selector = Object.entries(service.spec?.selector ?? {})
    const selects = ({ namespace, labels }: KnownPod): boolean =>
      namespace === refOf(service).namespace && selector.every(([key, value]) => labels[key] === value)
    return pods.some(selects)
  })
}

const labelKeysOf = (namespace: string | undefined, labels: Labels = {}): readonly string[] =>
  Object.entries(labels).map(([key, value]) => `${namespace} ${key}=${value}`)

const servicesThatSelectLabel = createLookup((service: Service) =>
  labelKeysOf(refOf(service).namespace, service.spec?.selector ?? {}),
)

/** Returns the Gateway for which a controller created this Service, according to the Service's labels. */
export function gatewayOfService({ metadata }: Service): ObjectRef | undefined {
  const { labels = {}, namespace = '' } = metadata ?? {}
  const name = gatewayNameLabels.map((key) => labels[key]).find(Boolean)
  return name === undefined
    ? undefined
    : { kind: 'Gateway', namespace: labels['gateway.envoyproxy.io/owning-gateway-namespace'] ?? namespace, name }
}

/** The labels whose value is the name of the Gateway that a Service or Pod belongs to. */
export const gatewayNameLabels: readonly string[] = [
  'gateway.networking.k8s.io/gateway-name',
  'gateway.envoyproxy.io/owning-gateway-name',
]
