// Recognizes proxies, tunnels, meshes and network plugins, and extracts their configuration. It can expose or protect
// other workloads, so `diff` flags changes to it.

import type { ConfigMap, KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printObjectRef } from '../../input/environments.ts'
import { comparableContentOf, type NamedContent } from './not-modelled.ts'

/** Matches the name or image of such a product. */
export const proxyNamePattern: RegExp =
  /traefik|cloudflare|tunnel|envoy|haproxy|istio|linkerd|oauth2?-proxy|authelia|cilium|calico|metallb|kong|caddy|contour|tailscale|ingress|rbac-proxy/

/** Matches a line that is typical of the configuration of nginx, Apache, Caddy, HAProxy, Envoy or oauth2-proxy. */
export const proxyDirectivePattern: RegExp =
  /^[ \t]*(?:server[ \t]*\{|location [^\n{]*\{|(?:allow|deny) (?:all|[\d.:a-f/]+);|(?:proxy_pass|auth_basic|auth_request|ProxyPass|reverse_proxy|forward_auth|basic_?auth|use_backend|default_backend|http-request) |<(?:VirtualHost|Location|Directory) |(?:filter_chains|virtual_hosts):|(?:skip_auth_\w+|email_domains) *=)/m

/**
 * Returns the object's configuration if it belongs to a proxy or network plugin, as recognized by a name, an image or
 * typical directives.
 */
export function proxySettings(object: KubeObject): readonly NamedContent[] {
  // `isAnalysedKind` accepts only the API groups and kinds that Kubewire analyses. A Knative Service, for example, is
  // not one of them.
  if (!isAnalysedKind(object) || object.kind === 'Pod') return []
  if (object.kind === 'ConfigMap')
    return configuresProxy(object as ConfigMap) ? [[nameWithoutKustomizeHash(object), comparableContentOf(object)]] : []
  const { containers = [], initContainers = [] } = podTemplateOf(object)?.spec ?? {}
  const isProxy = proxyNamePattern.test(object.metadata?.name ?? '')
  // If the workload is named after a proxy, all of its containers count.
  const settings = [...containers, ...initContainers]
    .filter(({ name, image }) => isProxy || proxyNamePattern.test(`${name} ${image}`))
    .map(({ command, args, env }) => [command, args, env])
  return settings.length > 0 ? [[printObjectRef(object), settings]] : []
}

/** Reports whether a ConfigMap appears to configure a proxy or network plugin. */
export function configuresProxy({ metadata: { name = '' } = {}, data = {} }: ConfigMap): boolean {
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
