// The Gateway API part of the model, with helpers for the names and keys in it. read/translate/gateway.ts builds it,
// and generate/ renders it. The backends, certificates and files of Gateways are in the same `Model` lists as those of
// Ingresses.
//
// A Gateway either shares the IP address and nginx ports on which the controller serves Ingresses, or has its own
// Service and ports.
//
// Routes and Gateways can use ingress-nginx annotations: an ExtensionRef filter or a `parametersRef` names a ConfigMap
// whose keys are annotation names. `features` are the parsed values, by family (group of related annotations).

import type { ConfigMap, KubeObject, ObjectRef } from '@kubewire/kube-model'
import type {
  GatewayReference,
  GatewayResolution,
  ResolvedListener,
  ResolvedRoute,
  ServiceBackend,
} from '@kubewire/kube-model/gateway'
import { hashText } from '../../language/encoding/hash.ts'
import type { CompressionSettings } from '../config-map/compression.ts'
import type { FeatureValues } from './location.ts'
import { memoizeByIdentity } from './once-per-object.ts'
import type { StreamTarget } from './stream.ts'
import type { ConfigFile } from './tls.ts'

/** The resolved Gateway API objects, and the nginx ports that serve them. */
export interface GatewayModel {
  readonly resolution: GatewayResolution
  readonly ports: readonly GatewayPort[]
  /** The ports of TLS, TCP and UDP listeners. */
  readonly streams?: readonly GatewayStream[]
  /** The TLS listeners that share a port with HTTPS. They are not included in `streams`. */
  readonly passthrough?: readonly GatewayPassthrough[]
  /**
   * The annotation values that ExtensionRef filters set, keyed by `extensionRefKey`. Unchanged values keep their object
   * identity.
   */
  readonly features: { readonly [key: string]: FeatureValues }
  /** If set, the reason why every route returns 503: an access restriction in the main ConfigMap cannot be applied. */
  readonly denied: string | undefined
  /** The Secrets and ConfigMaps whose content nginx loads with its configuration, and can therefore reject. */
  readonly loaded: readonly KubeObject[]
  /**
   * The ACME challenges of all routes. The controller's pipeline sets this field, because its `resolution` does not
   * list the routes.
   */
  readonly challenges?: readonly AcmeChallenge[]
}

/** An ACME challenge that a route answers on a host that an Ingress serves. */
export interface AcmeChallenge {
  readonly host: string
  readonly path: string
  /** The host as the Ingress writes it: `host` itself, or a wildcard that matches it. */
  readonly serverName: string
}

/** One HTTP or HTTPS port of one Gateway. */
export interface GatewayPort {
  readonly gateway: ObjectRef
  /** The port that clients connect to. */
  readonly port: number
  readonly scheme: 'http' | 'https'
  /** The port on which nginx listens. `undefined` if the Gateway shares the address of the Ingresses. */
  readonly localPort: number | undefined
  /**
   * Identifies the address and port on which the listeners are served, such as `shop/web:443` for the Gateway
   * `shop/web`. It differs from `routerPortKey`, which is the Lua router's key for the port.
   */
  readonly socket?: string
  /** The listeners on this port that accept traffic. */
  readonly listeners: readonly ResolvedListener[]
  /** Maps each hostname to the id of its certificate in `Model.tls`. */
  readonly certificates: { readonly [hostname: string]: string }
  /**
   * Maps each hostname to the ids of further certificates with other key types. Each client gets a certificate whose
   * key type it supports.
   */
  readonly moreCertificates?: { readonly [hostname: string]: readonly string[] }
  readonly clientValidation: { readonly caFile: string; readonly isOptional: boolean } | undefined
  /** The name of the file with the client certificate that nginx presents to backends. */
  readonly clientPairFile: string | undefined
  readonly parameters?: GatewayParameters
  readonly policy?: GatewayPolicy | undefined
  /**
   * Whether connections first reach a `GatewayPassthrough`, which forwards the HTTPS ones to this port. The Gateway's
   * Service then targets the passthrough's port.
   */
  readonly isBehindPassthrough?: boolean
  /**
   * Marks a Gateway that has its own port only because offline tools give one to every Gateway. In a real cluster it
   * could share the address of the Ingresses, so it treats forwarded headers as Ingresses do.
   */
  readonly isAssumedShared?: boolean
}

/** The settings that a Gateway's `parametersRef` applies to all its routes. */
export interface GatewayPolicy {
  /** The name of the ConfigMap, for use in messages. */
  readonly source: string
  readonly features: FeatureValues
  /** `undefined` if the compression settings of the main ConfigMap apply. */
  readonly compression: CompressionSettings | undefined
}

/** The settings that `parametersRef` applies to a Gateway that has its own Service. */
export interface GatewayParameters {
  readonly serviceType?: string | undefined
  readonly externalTrafficPolicy?: string | undefined
  readonly ipFamilyPolicy?: string | undefined
  readonly ipFamilies?: readonly string[] | undefined
  readonly sourceRanges?: readonly string[] | undefined
  readonly trustedProxies?: readonly string[] | undefined
  readonly usesProxyProtocol?: boolean | undefined
  readonly usesForwardedProto?: boolean | undefined
}

/** One TLS, TCP or UDP port of one Gateway. */
export interface GatewayStream {
  readonly gateway: ObjectRef
  readonly port: number
  readonly protocol: string
  readonly localPort: number
  readonly parameters: GatewayParameters
  /** The Gateway's client address restrictions. Absent if it has no `GatewayPolicy`. */
  readonly sourceRanges?: { readonly allowed: readonly string[]; readonly denied: readonly string[] }
  /**
   * The targets by TLS server name, where `*` matches all other names. Connections to a name without targets are
   * closed.
   */
  readonly hosts: readonly {
    readonly hostname: string
    readonly route?: ObjectRef
    readonly targets: readonly StreamTarget[]
  }[]
}

/** The TLS listeners of one Gateway on an HTTPS port. */
export interface GatewayPassthrough extends Omit<GatewayStream, 'localPort'> {
  /**
   * The Gateway's own ports. Absent if it shares the address of the Ingresses, where `--enable-ssl-passthrough` opens
   * the port.
   */
  readonly own?: {
    readonly localPort: number
    /** The nginx port of the HTTPS listeners, which receives the connections for `httpsHostnames`. */
    readonly httpsPort: number
    readonly httpsHostnames: readonly string[]
  }
}

/**
 * The loopback address on which an HTTPS port receives the connections that are not passed through. They carry a PROXY
 * protocol header.
 */
export const behindPassthroughAddress = '127.0.4.43'

/**
 * Returns the key by which the Lua router identifies a port: its local number, or its scheme if it is shared with the
 * Ingresses.
 */
export function routerPortKey({ localPort, scheme }: GatewayPort): string {
  return String(localPort ?? scheme)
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
 * The ExtensionRef key that sends the client's certificate to the backend. It is listed under `explicitKeysFeature` only if it
 * is true.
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

/** Returns a file that concatenates the `ca.crt` of these ConfigMaps. */
export const caBundleFile: (bundles: readonly ConfigMap[]) => ConfigFile = memoizeByIdentity(
  (bundles: readonly ConfigMap[]) => {
    const content = bundles.map(({ data }) => `${data?.['ca.crt']?.trim()}\n`).join('')
    return { name: `ca-${hashText(content)}.pem`, content, isSecret: false }
  },
)

/** Anchors a route's regex for PCRE, so that it must match the whole value. */
export function anchorRegex(pattern: string): string {
  // Move a leading `(?i)` (ignore case) before the anchor, once. The migration tool ingress2gateway repeats it for a
  // host with a canary.
  const body = pattern.replace(/^(?:\(\?i\))+/, '')
  const flags = pattern.startsWith('(?i)') ? '(?i)' : ''
  return `${flags}^(?:${body})$`
}

/** The status codes on which `proxy_next_upstream` can retry. */
export const retryableStatusCodes: readonly number[] = [403, 404, 429, 500, 502, 503, 504]

/** Returns the path, header and query regexes of a route's rules, anchored as nginx receives them. */
export function anchoredRouteRegexes(rules: ResolvedRoute['rules']): readonly string[] {
  return rules
    .flatMap(({ matches }) => matches)
    .flatMap(({ pathType, path, headers, queryParams }) => [
      { type: pathType, value: path },
      ...headers,
      ...queryParams,
    ])
    .filter(({ type }) => type === 'RegularExpression')
    .map(({ value }) => anchorRegex(value))
}
