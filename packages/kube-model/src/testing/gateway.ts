// Builders of Gateway API objects for tests, exported from `@kubewire/kube-model/testing`.

import { gatewayGroup, type Listener } from '../objects/gateway.ts'
import type { GatewayRoute, RouteFilter, RouteRule, RuleMatch } from '../objects/gateway-route.ts'
import type { KubeObject } from '../objects/meta.ts'
import type { GatewayKind } from '../snapshot.ts'

/** Builds an object of any Gateway API kind. `key` is `namespace/name`, or only the name for a GatewayClass. */
export function gatewayObject(kind: GatewayKind, key: string, spec: object): KubeObject & { readonly spec: object } {
  const [name = '', namespace] = key.split('/').reverse()
  return {
    apiVersion: `${gatewayGroup}/v1`,
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    spec,
  }
}

/** Builds a Gateway of the class `kubewire`. By default, a listener is named `http` and serves HTTP on port 80. */
export function gateway(key: string, listeners: readonly Partial<Listener>[] = [{}], spec: object = {}): KubeObject {
  return gatewayObject('Gateway', key, {
    gatewayClassName: 'kubewire',
    listeners: listeners.map((listener) => ({ name: 'http', protocol: 'HTTP', port: 80, ...listener })),
    ...spec,
  })
}

/** Builds an HTTPRoute. By default it serves the host `NAME.test` on the Gateway `edge` in its own namespace. */
export function httpRoute(key: string, rules: readonly RouteRule[], spec: GatewayRoute['spec'] = {}): KubeObject {
  return gatewayObject('HTTPRoute', key, {
    parentRefs: [{ name: 'edge' }],
    hostnames: [`${key.split('/')[1]}.test`],
    rules,
    ...spec,
  })
}

/** Builds a route rule that sends requests to port 80 of a Service. */
export function ruleTo(service: string, match: RuleMatch = {}, ...filters: readonly RouteFilter[]): RouteRule {
  return { matches: [match], filters, backendRefs: [{ name: service, port: 80 }] }
}

/** Builds an ExtensionRef filter that refers to a ConfigMap. */
export function extensionRef(name: string): RouteFilter {
  return { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name } }
}
