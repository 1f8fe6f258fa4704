// Recognizes proxies, tunnels, meshes and network plugins, and extracts their configuration. It can expose or protect
// other workloads, so `diff` flags changes to it.

import { type ConfigMap, type KubeObject, type Pod, printRef, type Secret } from '@kubewire/kube-model'
import { podTemplateOf, withApiDefaults } from '@kubewire/kube-model/infer'
import { readControllers } from '@kubewire/nginx-gen/internal'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printObjectRef } from '../../input/environments.ts'
import { settingRefsOf } from '../../input/settings-references.ts'
import { valuesAt } from '../../input/values-at.ts'
import { comparableContentOf, type NamedContent } from './whole-objects.ts'

/** Matches the name or image of such a product. */
export const proxyNamePattern: RegExp =
  /traefik|cloudflare|tunnel|envoy|haproxy|istio|linkerd|oauth2?-proxy|authelia|cilium|calico|metallb|kong|caddy|contour|tailscale|ingress|rbac-proxy|kube-proxy(?!-rules|-alerts)/

/** Matches the proxies whose Secrets say who gets in. Those of other proxies mostly hold certificates and tokens. */
const authProxyPattern = /oauth2?-proxy|authelia|rbac-proxy/

/** These images only serve static pages, although their names resemble those of proxies. */
const errorPageImagePattern = /\/(?:nginx-errors|(?:custom-)?error-pages)(?:[:@]|$)/

/** Matches the key of a page or of a file that it loads, such as `404` or `style.css`. */
const pageKeyPattern = /^[^.]+$|\.(?:html?|css|js|json|xml|txt|svg|png|ico|jpe?g|gif|webp|avif|woff2?|ttf)$/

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
  const isAuthSecret = createAuthSecretFilter(allObjects)
  // `isAnalysedKind` accepts only the API groups and kinds that Kubewire analyses. A Knative Service, for example, is
  // not one of them.
  return objects.filter(isAnalysedKind).flatMap((object): readonly NamedContent[] => {
    if (object.kind === 'Pod') return []
    if (object.kind === 'ConfigMap')
      return configuresProxy(object) ? [[nameWithoutKustomizeHash(object), comparableContentOf(object)]] : []
    if (object.kind === 'Secret')
      return isAuthSecret(object) ? [[nameWithoutKustomizeHash(object), valuesAt(withApiDefaults(object), 'data')]] : []
    const settings = proxyContainersOf(object).map(({ command, args, env }) => [command, args, env])
    return settings.length > 0
      ? [[printObjectRef(object), [settings, proxyConfigMapsOf(object), authSecretsOf(object)]]]
      : []
  })
}

type Containers = NonNullable<NonNullable<Pod['spec']>['containers']>

function containersOf(workload: KubeObject): Containers {
  const { containers = [], initContainers = [] } = podTemplateOf(workload)?.spec ?? {}
  return [...containers, ...initContainers]
}

const servesErrorPages = ({ image }: Containers[number]): boolean => errorPageImagePattern.test(String(image))

/** If the workload is named after a proxy, all of its containers count. */
function proxyContainersOf(workload: KubeObject, pattern = proxyNamePattern): Containers {
  return containersOf(workload).filter(
    (one) => pattern.test(`${workload.metadata?.name} ${one.name} ${one.image}`) && !servesErrorPages(one),
  )
}

const proxyConfigMapsOf = (workload: KubeObject): readonly string[] =>
  usedObjectsOf(workload, proxyContainersOf(workload), 'ConfigMap')

const authSecretsOf = (workload: KubeObject): readonly string[] =>
  usedObjectsOf(workload, proxyContainersOf(workload, authProxyPattern), 'Secret')

/** Returns the ConfigMaps or Secrets that some containers of a workload mount or take variables from. */
function usedObjectsOf(workload: KubeObject, containers: Containers, kind: 'ConfigMap' | 'Secret'): readonly string[] {
  const field = kind === 'Secret' ? 'secret' : 'configMap'
  // The chart of ingress-ts mounts the controller's ConfigMap only to wait for it. The simulation compares its keys.
  const mounted = valuesAt(containers, 'volumeMounts.name').filter(
    (name) => name !== 'ingress-ts-config-map' || readControllers(workload).length === 0,
  )
  const volumes = valuesAt(podTemplateOf(workload), 'spec.volumes').filter((volume) =>
    mounted.includes(valuesAt(volume, 'name')[0]),
  )
  const names = [
    ...valuesAt(volumes, kind === 'Secret' ? 'secret.secretName' : 'configMap.name'),
    ...valuesAt(volumes, `projected.sources.${field}.name`),
    ...valuesAt(containers, `envFrom.${field}Ref.name`),
    ...valuesAt(containers, `env.valueFrom.${field}KeyRef.name`),
  ]
  return names.map((name) => nameWithoutKustomizeHash({ kind, metadata: { ...workload.metadata, name: String(name) } }))
}

/** Returns a predicate for the Secrets, except certificates, that an authenticating proxy uses or is named in. */
export function createAuthSecretFilter(objects: readonly KubeObject[]): (secret: Secret) => boolean {
  const used = new Set(objects.flatMap(authSecretsOf))
  return (secret) =>
    secret.type !== 'kubernetes.io/tls' &&
    (used.has(nameWithoutKustomizeHash(secret)) || authProxyPattern.test(secret.metadata?.name ?? ''))
}

/** Returns a predicate for the ConfigMaps that a proxy among `objects` uses, or that appear to configure one. */
export function createProxyConfigMapFilter(objects: readonly KubeObject[]): (configMap: ConfigMap) => boolean {
  // Every Pod of a running cluster mounts the API server's CA.
  const used = new Set(objects.flatMap(proxyConfigMapsOf).filter((name) => !name.endsWith('/kube-root-ca.crt')))
  const pages = new Set(
    objects.flatMap((one) => usedObjectsOf(one, containersOf(one).filter(servesErrorPages), 'ConfigMap')),
  )
  // The settings of Gateways and routes are compared key by key instead.
  const ofGatewayApi = new Set(objects.flatMap(settingRefsOf).map(printRef))
  return (configMap) => {
    const name = nameWithoutKustomizeHash(configMap)
    return (
      used.has(name) ||
      (!ofGatewayApi.has(printObjectRef(configMap)) && looksLikeProxyConfig(configMap, pages.has(name)))
    )
  }
}

function looksLikeProxyConfig({ metadata: { name = '' } = {}, data = {} }: ConfigMap, isServed: boolean): boolean {
  // The ConfigMaps of ingress-nginx and of ingress-ts, Kubewire's own controller, are compared by simulation instead.
  if (/ingress-(?:nginx|ts)/.test(name)) return false
  const hasErrorPages = isServed && Object.keys(data).every((key) => pageKeyPattern.test(key))
  // Dashboards and error pages are often named after their proxy.
  return (
    (proxyNamePattern.test(name) && !name.includes('dashboard') && !hasErrorPages) ||
    Object.values(data).some((text) => proxyDirectivePattern.test(text))
  )
}

/** Returns the name of a ConfigMap or Secret without the content hash that kustomize appends. */
export function nameWithoutKustomizeHash(object: KubeObject): string {
  return printObjectRef(object).replace(/-[2-9bcdfghkmt]{10}$/, '')
}
