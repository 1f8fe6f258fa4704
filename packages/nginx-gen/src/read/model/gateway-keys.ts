// Builds and reads the keys and names by which the Gateway API part of the model refers to ports, backends and the
// settings of routes. Translation and rendering share them.
//
// A route gets settings from ExtensionRef filters. Each names a ConfigMap whose keys are ingress-nginx annotation
// names. `features` are the parsed values of such annotations.

import type { ObjectRef } from '@kubewire/kube-model'
import type { GatewayReference, Listener, ServiceBackend } from '@kubewire/kube-model/gateway'
import { hashText } from '../../language/encoding/hash.ts'
import type { GatewayPort } from './gateway.ts'
import type { FeatureValues } from './location.ts'

/**
 * Returns the key by which the Lua router identifies a port: its local number, or its scheme if it is shared with the
 * Ingresses.
 */
export function routerPortKey({ localPort, scheme }: GatewayPort): string {
  return String(localPort ?? scheme)
}

/**
 * Returns the name of a Gateway's Service. It is shortened and hashed, because a Gateway's name may be too long for a
 * Service or contain dots.
 */
export function gatewayServiceName(gateway: string): string {
  return `gateway-${gateway.slice(0, 40).replaceAll('.', '-')}-${hashText(gateway).slice(0, 6)}`
}

/** Returns the name of a port of a Gateway's Service, such as `tls-443`. */
export function gatewayServicePortName({ protocol, port }: Pick<Listener, 'protocol' | 'port'>): string {
  return `${protocol.toLowerCase()}-${port}`
}

/**
 * Returns the key in `GatewayModel.features` for a list of ExtensionRef filters, or an empty string for an empty list.
 */
export function extensionRefKey(namespace: string | undefined, references: readonly GatewayReference[]): string {
  return references.length === 0 ? '' : `${namespace}/${references.map(({ name }) => name).join()}`
}

/**
 * A special key in a route's `FeatureValues`. Its value lists the access-related annotations that an ExtensionRef or
 * a Gateway set explicitly.
 */
export const explicitKeysFeature = 'given-keys'

/**
 * The ExtensionRef key that sends the client's certificate to the backend. It is listed under `explicitKeysFeature`
 * only if it is true.
 */
export const passCertificateKey = 'auth-tls-pass-certificate-to-upstream'

/**
 * Reports whether an ExtensionRef or a Gateway explicitly set any of these access-related annotations, rather than
 * inheriting it from the main ConfigMap.
 */
export function isSetExplicitly(features: FeatureValues, ...names: readonly string[]): boolean {
  return (features[explicitKeysFeature] as readonly string[] | undefined)?.some((name) => names.includes(name)) ?? false
}

/**
 * Returns the name of a route's backend. Kubernetes names cannot contain underscores, so it is unique to the Service
 * port.
 */
export function gatewayBackendName({ service: { metadata }, port }: ServiceBackend): string {
  return `${metadata?.namespace}_${metadata?.name}_${port.port}`
}

/** Returns the Service of a name that `gatewayBackendName` built, or `undefined` for the backend of an Ingress. */
export function parseGatewayBackendName(backend: string): ObjectRef | undefined {
  const [namespace = '', name, port] = backend.split('_')
  return name === undefined || port === undefined ? undefined : { kind: 'Service', namespace, name }
}
