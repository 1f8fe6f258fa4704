// Recognizes proxies, tunnels, meshes and network plugins, and extracts their configuration. It can expose or protect
// other workloads, so `diff` flags changes to it.

import { type ConfigMap, type KubeObject, type Pod, printRef } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printObjectRef } from '../../input/environments.ts'
import { settingRefsOf } from '../../input/settings-references.ts'
import { valuesAt } from '../../input/values-at.ts'
import { comparableContentOf, type NamedContent } from './not-modelled.ts'

/** Matches the name or image of such a product. */
export const proxyNamePattern: RegExp =
  /traefik|cloudflare|tunnel|envoy|haproxy|istio|linkerd|oauth2?-proxy|authelia|cilium|calico|metallb|kong|caddy|contour|tailscale|ingress|rbac-proxy/

/** Matches a line that is typical of the configuration of nginx, Apache, Caddy, HAProxy, Envoy or oauth2-proxy. */
export const proxyDirectivePattern: RegExp =
  /^[ \t]*(?:server[ \t]*\{|location [^\n{]*\{|(?:allow|deny) (?:all|[\d.:a-f/]+);|(?:proxy_pass|auth_basic|auth_request|ProxyPass|reverse_proxy|forward_auth|basic_?auth|use_backend|default_backend|http-request) |<(?:VirtualHost|Location|Directory) |(?:filter_chains|virtual_hosts):|(?:skip_auth_\w+|email_domains) *=)/m

/**
 * Returns the configuration of the proxies and network plugins among `objects`, as recognized by a name, an image or
 * typical directives. `allObjects` has the objects of both sides.
 */
export function proxySettings(
  objects: readonly KubeObject[],
  allObjects: readonly KubeObject[],
): readonly NamedContent[] {
  const configuresProxy = createProxyConfigMapFilter(allObjects)
  // `isAnalysedKind` accepts only the API groups and kinds that Kubewire analyses. A Knative Service, for example, is
  // not one of them.
  return objects.filter(isAnalysedKind).flatMap((object): readonly NamedContent[] => {
    if (object.kind === 'Pod') return []
    if (object.kind === 'ConfigMap')
      return configuresProxy(object) ? [[nameWithoutKustomizeHash(object), comparableContentOf(object)]] : []
    const settings = proxyContainersOf(object).map(({ command, args, env }) => [command, args, env])
    return settings.length > 0 ? [[printObjectRef(object), [settings, proxyConfigMapsOf(object)]]] : []
  })
}

type Containers = NonNullable<NonNullable<Pod['spec']>['containers']>

function proxyContainersOf(workload: KubeObject): Containers {
  const { containers = [], initContainers = [] } = podTemplateOf(workload)?.spec ?? {}
  // If the workload is named after a proxy, all of its containers count.
  const isProxy = proxyNamePattern.test(workload.metadata?.name ?? '')
  return [...containers, ...initContainers].filter(
    ({ name, image }) => isProxy || proxyNamePattern.test(`${name} ${image}`),
  )
}

/** Returns the ConfigMaps that the proxies of a workload mount or take variables from. */
function proxyConfigMapsOf(workload: KubeObject): readonly string[] {
  const containers = proxyContainersOf(workload)
  // The chart of ingress-ts mounts the controller's ConfigMap only to wait for it. The simulation compares its keys.
  const mounted = valuesAt(containers, 'volumeMounts.name').filter((name) => name !== 'ingress-ts-config-map')
  const volumes = valuesAt(podTemplateOf(workload), 'spec.volumes').filter((volume) =>
    mounted.includes(valuesAt(volume, 'name')[0]),
  )
  const names = [
    ...valuesAt(volumes, 'configMap.name'),
    ...valuesAt(volumes, 'projected.sources.configMap.name'),
    ...valuesAt(containers, 'envFrom.configMapRef.name'),
    ...valuesAt(containers, 'env.valueFrom.configMapKeyRef.name'),
  ]
  return names.map((name) =>
    nameWithoutKustomizeHash({ kind: 'ConfigMap', metadata: { ...workload.metadata, name: String(name) } }),
  )
}

/** Returns a predicate for the ConfigMaps that a proxy among `objects` uses, or that appear to configure one. */
export function createProxyConfigMapFilter(objects: readonly KubeObject[]): (configMap: ConfigMap) => boolean {
  // Every Pod of a running cluster mounts the API server's CA.
  const used = new Set(objects.flatMap(proxyConfigMapsOf).filter((name) => !name.endsWith('/kube-root-ca.crt')))
  // The settings of Gateways and routes are compared key by key instead.
  const ofGatewayApi = new Set(objects.flatMap(settingRefsOf).map(printRef))
  return (configMap) =>
    used.has(nameWithoutKustomizeHash(configMap)) ||
    (!ofGatewayApi.has(printObjectRef(configMap)) && looksLikeProxyConfig(configMap))
}

function looksLikeProxyConfig({ metadata: { name = '' } = {}, data = {} }: ConfigMap): boolean {
  // The ConfigMaps of ingress-nginx and of ingress-ts, Kubewire's own controller, are compared by simulation instead.
  if (/ingress-(?:nginx|ts)/.test(name)) return false
  // A dashboard is often named after the proxy that it monitors.
  return (
    (proxyNamePattern.test(name) && !name.includes('dashboard')) ||
    Object.values(data).some((text) => proxyDirectivePattern.test(text))
  )
}

/** Returns the name of a ConfigMap without the content hash that kustomize appends. */
export function nameWithoutKustomizeHash(object: KubeObject): string {
  return printObjectRef(object).replace(/-[2-9bcdfghkmt]{10}$/, '')
}
