// Recognizes the networking objects of other products, such as Istio and Traefik. Kubewire does not simulate them, so
// `explain`, `diff` and `lint` use this file to say when a result may be incomplete. An API group without a dot, such
// as `apps`, is built into Kubernetes, so it never belongs to another product.

import { type KubeObject, type ObjectRef, refOf, type Service, withDefaultNamespace } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { isAnalysedKind } from './api-versions.ts'

/** Combines regular expressions into one that matches wherever any of them does. */
function anyOf(patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'))
}

const networkingGroups = anyOf([
  /traefik/,
  /istio\.io/,
  /cilium\.io/,
  /projectcalico/,
  /antrea/,
  /projectcontour/,
  /route\.openshift/,
  /linkerd/,
  /konghq/,
  /envoyproxy/,
  /metallb/,
  /k8s\.aws/,
  /networking\.gke/,
  /cloud\.google\.com/,
  /networking\.(?:x-)?k8s\.io/,
  /externaldns/,
  /nginx\.org/,
  /getambassador/,
  /solo\.io/,
  /kgateway/,
  /apisix/,
  /haproxy/,
  /k8s\.ovn/,
  /cni\.cncf/,
  /knative/,
  /kuma\.io/,
  /consul\./,
  /tailscale/,
  /ngrok/,
  /cloudflare/,
])
const networkingKinds = /Route|Ingress|Gateway|NetworkPolicy|Middleware|LoadBalancer|HTTPProxy|VirtualServ/

/** Reports whether an object is another product's networking resource, going by its API group and kind. */
export function isVendorNetworking(object: KubeObject): boolean {
  const [group = ''] = (object.apiVersion ?? '').split('/')
  return (
    !isAnalysedKind(object) &&
    group.includes('.') &&
    (networkingGroups.test(group) || networkingKinds.test(object.kind ?? ''))
  )
}

// The API groups and kinds that are known not to affect networking. The networking groups under `k8s.io` match too, so
// test for those first. Any other custom resource may make an operator create Services, routes or policies.
const harmlessGroups = anyOf([
  /(?:^|\.)k8s\.io$/,
  /cert-manager\.io$/,
  /external-secrets\.io$/,
  /^(?:image|notification)\.toolkit\.fluxcd\.io$/,
  /^keda\.sh$/,
  /^monitoring\.googleapis\.com$/,
  /^volsync\./,
  /^velero\.io$/,
  /^bitnami\.com$/,
  /^secrets\./,
  /^k8s\.bitwarden\.com$/,
  /^onepassword\.com$/,
  /^kustomize\.config\./,
])
const harmlessKinds =
  /^(?:(?:Service|Pod)Monitor|PrometheusRule|Probe|ScrapeConfig|AlertmanagerConfig|Grafana(?:Dashboard|Datasource|Folder)|AppProject)$/

/**
 * Reports whether an object may affect networking in a way that is not simulated. This covers most custom resources,
 * and also IngressClasses and GatewayClasses.
 */
export function hasUnsimulatedEffect(object: KubeObject): boolean {
  const { apiVersion = '', kind = '' } = object
  const [group = ''] = apiVersion.split('/')
  if (isVendorNetworking(object) || /^(?:Ingress|Gateway)Class$/.test(kind)) return true
  // A document with neither a name nor a spec is taken to be a tool's configuration file, not a cluster object.
  if (!object.metadata?.name && !('spec' in object)) return false
  return !isAnalysedKind(object) && group.includes('.') && !harmlessGroups.test(group) && !harmlessKinds.test(kind)
}

/**
 * Returns the distinct words of a text that look like host names. Hosts in URLs are skipped, because they are usually
 * destinations rather than names that are served.
 */
export function hostnamesInText(text: string): readonly string[] {
  // Also remove the escape sequence `\n`, whose `n` would otherwise become part of the next word. A DNS name has at
  // most 253 characters.
  const words = text.replaceAll(/\\n|:\/\/[\w.-]+/g, ' ').split(/[^\w.-]+/)
  return [...new Set(words.filter((word) => word.length < 254 && /^(?:[a-z0-9-]+\.)+[a-z]+$/.test(word)))]
}

/** The kinds with which other products publish hosts, with the details needed to list them from the API server. */
export const vendorRouteKinds: readonly { group: string; kind: string; plural: string; isNamespaced: boolean }[] = [
  'networking.istio.io VirtualService virtualservices',
  'traefik.io IngressRoute ingressroutes',
  'traefik.io IngressRouteTCP ingressroutetcps',
  'traefik.containo.us IngressRoute ingressroutes',
  'projectcontour.io HTTPProxy httpproxies',
  'route.openshift.io Route routes',
  'k8s.nginx.org VirtualServer virtualservers',
  'getambassador.io Mapping mappings',
  'gateway.solo.io VirtualService virtualservices',
  'apisix.apache.org ApisixRoute apisixroutes',
  'serving.knative.dev Route routes',
].map((line) => {
  const [group = '', kind = '', plural = ''] = line.split(' ')
  return { group, kind, plural, isNamespaced: true }
})

/** Returns the objects whose kind is in `vendorRouteKinds`. The result is cached for each array. */
export const vendorRoutesIn: (objects: readonly KubeObject[]) => readonly KubeObject[] = memoizeByIdentity((objects) =>
  objects
    .filter(({ apiVersion, kind }) =>
      vendorRouteKinds.some((one) => one.kind === kind && apiVersion?.startsWith(`${one.group}/`)),
    )
    .map(withDefaultNamespace),
)

const backendKey = /^(?:services?|serviceName|serviceRef|backendRefs?)$/

/** Returns the `NAMESPACE/NAME` of the Services that a spec names in fields such as `serviceRef`. */
function backendsIn(value: unknown, namespace: string | undefined, isBackend = false): readonly string[] {
  if (typeof value === 'string') return isBackend ? [`${namespace}/${value}`] : []
  if (Array.isArray(value)) return value.flatMap((item) => backendsIn(item, namespace, isBackend))
  if (typeof value !== 'object' || value === null) return []
  const ownNamespace = 'namespace' in value && typeof value.namespace === 'string' ? value.namespace : namespace
  return Object.entries(value).flatMap(([key, inner]) =>
    backendsIn(inner, ownNamespace, backendKey.test(key) || (isBackend && key === 'name')),
  )
}

const vendorBackendsIn = memoizeByIdentity((objects: readonly KubeObject[]) =>
  objects
    // A policy names a Service to restrict or tune its traffic, and sends it none.
    .filter((object) => isVendorNetworking(object) && !/Policy$/.test(object.kind ?? ''))
    .map(withDefaultNamespace)
    .map((object) => ({ object, backends: backendsIn('spec' in object && object.spec, object.metadata?.namespace) })),
)

/** Returns the networking objects of other products that send traffic to a Service, such as a TargetGroupBinding. */
export function vendorObjectsWithBackend(
  objects: readonly KubeObject[],
  { namespace, name }: ObjectRef,
): readonly KubeObject[] {
  return vendorBackendsIn(objects).flatMap(({ object, backends }) =>
    backends.includes(`${namespace}/${name}`) ? object : [],
  )
}

/** Returns the first networking object of another product whose spec mentions `host`, directly or by a wildcard. */
export function vendorObjectForHost(objects: readonly KubeObject[], host: string): KubeObject | undefined {
  const isHost = (word: string): boolean => word === host || (word.startsWith('*.') && host.endsWith(word.slice(1)))
  return objects.filter(isVendorNetworking).find((object) =>
    JSON.stringify((object as { spec?: unknown }).spec ?? '')
      .split(/[^\w.*-]+/)
      .some(isHost),
  )
}

/** Returns the Istio VirtualService that applies to a Service inside the mesh, if there is one. */
export function meshRouteFor(objects: readonly KubeObject[], { metadata }: Service): ObjectRef | undefined {
  const route = vendorRoutesIn(objects).find((object) => {
    // `mesh` is Istio's reserved gateway name for all sidecars, and the default.
    const { hosts, gateways = ['mesh'] } = (object as { spec?: { hosts?: unknown; gateways?: unknown } }).spec ?? {}
    // A short host name is relative to the namespace of the VirtualService, so append that namespace. In namespace
    // `shop`, the hosts `tea`, `tea.shop` and `tea.shop.svc.cluster.local` then all start with `tea.shop.`.
    const namesService = (host: unknown): boolean =>
      `${host}.${object.metadata?.namespace}.`.startsWith(`${metadata?.name}.${metadata?.namespace}.`)
    return object.kind === 'VirtualService' && [gateways].flat().includes('mesh') && [hosts].flat().some(namesService)
  })
  return route && refOf(route)
}
