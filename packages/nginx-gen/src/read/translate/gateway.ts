// Translates Gateway API objects into the model from which nginx's configuration is rendered, for the controller and
// the offline tools. kube-model's resolver validates the objects and follows their references, using callbacks from
// this file that describe what nginx supports. `Resources` collects the backends, certificates and files they need.
//
// An "extension" is what the ExtensionRef filters of a rule set: ConfigMaps whose keys are annotation names. `features`
// are such annotations after parsing. A `Fault` is an error, with the reason and message for a status condition.

import { type ConfigMap, compareText, groupBy, type KubeObject, quoteFound, type Secret } from '@kubewire/kube-model'
import {
  type Fault,
  type Gateway,
  type GatewayClass,
  type GatewayReference,
  type GatewayResolution,
  type GatewaySnapshot,
  gatewayKinds,
  isFault,
  type ResolvedRoute,
  type ResolveOptions,
  resolveGateways,
  type ServiceBackend,
} from '@kubewire/kube-model/gateway'
import { isCompleteBundle, readCertificate } from '../../language/encoding/certificate.ts'
import { compiles } from '../../language/values/compiles.ts'
import { rewrite } from '../annotations/rewrite.ts'
import type { Claimant } from '../claims/claims.ts'
import { listenerClaimants, routeClaimant, servesOthers } from '../claims/gateway-claims.ts'
import { type GatewayOptions, sharesAddress, versionKey } from '../flags/gateway-options.ts'
import { featureOf } from '../model/annotation.ts'
import type { Backend } from '../model/backend.ts'
import {
  caBundleFile,
  extensionKey,
  type GatewayModel,
  type GatewayPolicy,
  retryCodes,
  wholeMatch,
} from '../model/gateway.ts'
import type { FeatureValues } from '../model/location.ts'
import type { Model } from '../model/model.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import type { Certificate, ConfigFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import { settingsBytes, whyRouteTooLarge } from './expanded-size.ts'
import { targetBackend } from './gateway-backends.ts'
import { type RouteExtension, readExtension, rejectionOf, withRouteDefaults } from './gateway-extensions.ts'
import { readParameters } from './gateway-parameters.ts'
import { acceptedPolicy, readPolicy } from './gateway-policy.ts'
import { listenerSocket, type PortResources, reachedSocket } from './gateway-ports.ts'
import { streamListenerError } from './gateway-streams.ts'
import type { IngressReader } from './read-ingress.ts'
import { watchedNamespace } from './select.ts'
import { type CertificateOrError, createCertificateStore } from './tls.ts'

/** The ExtensionRef filters that have been read, or their errors, keyed by `extensionKey`. */
export type Extensions = Map<string, RouteExtension | Fault>

/** Reports whether Gateway API is enabled and at least one of its resource kinds exists. */
export function servesGateways({ options, snapshot }: ReadContext): boolean {
  const kinds: GatewaySnapshot = snapshot
  return options.gateway !== undefined && Object.values(gatewayKinds).some((name) => kinds[name] !== undefined)
}

/** The resolved Gateway API objects of a snapshot, before it is decided which namespace may use which host name. */
export interface ParsedGateways {
  readonly resolution: GatewayResolution
  readonly extensions: Extensions
  /**
   * The routes and listeners of Gateways that have no Service of their own, with the host names that they want. They
   * share the IP address and ports of Ingresses, and so compete with them for names.
   */
  readonly claimants: readonly Claimant[]
}

/** Resolves the Gateway API objects of the snapshot. Returns `undefined` unless `servesGateways` is true. */
export function readGateways(context: ReadContext, reader: IngressReader): ParsedGateways | undefined {
  const { snapshot } = context
  const options = context.options.gateway
  if (options === undefined || !servesGateways(context)) return undefined
  const extensions: Extensions = new Map()
  const resolution = resolveGateways(snapshot, resolveOptions(context, reader, extensions))
  const gatewaysOnIngressAddress = resolution.gateways.filter(({ object }) => sharesAddress(options, object))
  const claimants = [
    ...routeClaimants(gatewaysOnIngressAddress),
    ...gatewaysOnIngressAddress.flatMap(listenerClaimants),
  ]
  return { resolution, extensions, claimants }
}

/** Returns each route of these Gateways once, with the host names that it uses on all its listeners. */
function routeClaimants(gateways: GatewayResolution['gateways']): readonly Claimant[] {
  // One entry for each pair of a route and a listener that it is attached to. `servesOthers` says whether the Gateway
  // accepts routes or ListenerSets from other namespaces.
  const attachments = gateways.flatMap(({ ref: gateway, object, listeners }) => {
    const parent = { gateway, servesOthers: servesOthers(object) }
    return listeners.flatMap(({ ref, hostname, routes }) =>
      routes.map((route) => ({ route, ref, hostname, ...parent })),
    )
  })
  const attachmentsByRoute = groupBy(attachments, ({ route }) => route)
  return Array.from(attachmentsByRoute, ([route, listeners]) => routeClaimant(route, listeners))
}

/**
 * Returns the model with `gateway` set, and with the Gateways' backends, files and certificates merged into its lists.
 */
export function withGatewayParts(
  model: Model,
  gateway: GatewayModel,
  { backends, files, certificates }: Pick<Model, 'backends' | 'files'> & Pick<Model['tls'], 'certificates'>,
): Model {
  return {
    ...model,
    gateway,
    backends: sortedUnion(model.backends, backends, ({ name }) => name),
    files: sortedUnion(model.files, files, ({ name }) => name),
    tls: { ...model.tls, certificates: sortedUnion(model.tls.certificates, certificates, ({ id }) => id) },
  }
}

/**
 * Returns the resolver's options, which describe what nginx supports. Its callbacks add the ExtensionRef filters that
 * they read to `extensions`.
 */
export function resolveOptions(context: ReadContext, reader: IngressReader, extensions: Extensions): ResolveOptions {
  const gatewayOptions = context.options.gateway as GatewayOptions
  const { controllerName, assumedClasses, assumesCertificates } = gatewayOptions
  const extensionOf = (namespace: string, references: readonly GatewayReference[]): RouteExtension | Fault => {
    const key = extensionKey(namespace, references)
    // The cache key contains only names, so a reference to another kind must not share the entry of a ConfigMap.
    const isCacheable = references.every(({ group, kind }) => !group && kind === 'ConfigMap')
    if (!isCacheable) return readExtension(context, reader, namespace, references)
    const extension = extensions.get(key) ?? readExtension(context, reader, namespace, references)
    extensions.set(key, extension)
    return extension
  }
  return {
    controllerName,
    assumedClasses,
    assumesCertificates,
    retryCodes,
    // nginx supports TLS, TCP and UDP listeners, TLS and HTTPS listeners on one port, and the ExternalAuth filter.
    servesStreams: true,
    mixesTlsAndHttps: true,
    asksExternalAuth: true,
    checkParameters: (gatewayClass, gateway) => parametersError(context, reader, gatewayClass, gateway),
    // `copies` is the number of listener and hostname pairs to which the route attaches.
    checkSize: ({ namespace }, rules, copies) =>
      whyRouteTooLarge(rules, copies, (filters) =>
        rewriteBytes(extensions.get(extensionKey(namespace, filters.extensions))),
      ),
    checkExtensions: (namespace, references) => {
      const extension = extensionOf(namespace, references)
      return isFault(extension) ? extension : undefined
    },
    skipsVerification: (namespace, references) => {
      const extension = extensionOf(namespace, references)
      return !isFault(extension) && extension.skipsVerification
    },
    watches: watchedNamespace(context.snapshot, context.options),
    // A "socket" names the port that serves a listener, such as `https` or `shop/edge:443`. For a rejected listener,
    // `reachedSocketOf` gives the port at which its clients would arrive.
    socketOf: (gateway, listener) =>
      streamListenerError({ context, reader }, gateway, listener) ??
      listenerSocket(context.options, gatewayOptions, gateway, listener),
    reachedSocketOf: (gateway, listener) => reachedSocket(context.options, gatewayOptions, gateway, listener),
    // If an earlier certificate of a Secret is still served, this gives the error in the Secret's latest version.
    checkRenewal: (secret) => context.renewalErrorOf?.(secret),
    // These three checks return an error message. Input that looks valid still fails if nginx has rejected it in an
    // earlier configuration (`rejectionOf`).
    checkCertificate: (secret) => {
      const certificateOrError = readSecret(context, secret)
      return typeof certificateOrError === 'string' ? certificateOrError : rejectionOf(context, versionKey(secret))
    },
    checkCaBundle: (configMap) =>
      hasCertificate(configMap) ? rejectionOf(context, versionKey(configMap)) : 'ca.crt is not a valid PEM certificate',
    // nginx receives the pattern anchored by `wholeMatch`, so that form must compile too.
    checkRegex: (pattern) =>
      compiles(pattern) && compiles(wholeMatch(pattern))
        ? rejectionOf(context, wholeMatch(pattern))
        : `${quoteFound(pattern)} is not a valid regular expression`,
  }
}

/**
 * Returns the bytes that an extension adds for each match of a rule. With `rewrite-target`, each match gets its own
 * copy of the extension's settings. Otherwise the result is 0.
 */
function rewriteBytes(extension: RouteExtension | Fault | undefined): number {
  if (extension === undefined || isFault(extension)) return 0
  return featureOf(extension.features, rewrite).target === undefined ? 0 : settingsBytes(extension.features)
}

/** Returns the first error in the `parametersRef` of a GatewayClass, or of `gateway` if it is given. */
function parametersError(
  context: ReadContext,
  reader: IngressReader,
  gatewayClass: GatewayClass | undefined,
  gateway: Gateway | undefined,
): Fault | undefined {
  const gatewayOptions = context.options.gateway as GatewayOptions
  const parameters = readParameters(context.snapshot, gatewayOptions, gatewayClass, gateway)
  if (isFault(parameters)) return parameters
  const policy = gateway && readPolicy(context, reader, gateway)
  if (isFault(policy)) return policy
  const sharesIngressAddress = gateway !== undefined && sharesAddress(gatewayOptions, gateway)
  const hasParameters = Object.values(parameters).some(Boolean)
  const message = 'parameters need a Service for the Gateway; see --gateway-service-type'
  return sharesIngressAddress && hasParameters ? { reason: 'InvalidParameters', path: 'spec', message } : undefined
}

const hasCertificate = oncePerObject(
  ({ data }: ConfigMap) =>
    readCertificate(data?.['ca.crt'] ?? '') !== undefined && isCompleteBundle(data?.['ca.crt'] ?? '', /CERTIFICATE$/),
)

function readSecret(context: ReadContext, { metadata }: Secret): CertificateOrError {
  return createCertificateStore(context).read(metadata?.namespace ?? '', metadata?.name ?? '')
}

/**
 * Collects the certificates, files, backends and settings that ports and routes use. The methods of `PortResources`
 * (`certificate`, `caFile`, `pairFile` and `policy`) each record a resource, and return it or its file name.
 */
export class Resources implements PortResources {
  readonly certificates: Certificate[] = []
  readonly files: ConfigFile[] = []
  /** The Secrets and ConfigMaps whose content nginx loads with its configuration. */
  readonly loaded: Set<KubeObject> = new Set()
  /** The backends by name. Their endpoints are filled in later. */
  readonly backends: Map<string, Backend> = new Map()
  /** The settings of the rules, keyed by `extensionKey`. */
  readonly features: Record<string, FeatureValues>
  readonly #context: ReadContext
  readonly #reader: IngressReader
  readonly #model: Model

  constructor(context: ReadContext, reader: IngressReader, model: Model) {
    this.#context = context
    this.#reader = reader
    this.#model = model
    // The key `''` stands for a rule without ExtensionRef filters. Its settings are based on `model.plain`, those of an
    // Ingress without annotations.
    this.features = { '': withRouteDefaults(model.plain) }
  }

  addRoute({ ref, rules }: ResolvedRoute, extensions: Extensions): void {
    for (const { backend, filters } of rules.flatMap(({ targets }) => targets)) {
      const key = extensionKey(ref.namespace, filters.extensions)
      const extension = extensions.get(key)
      const isValid = extension !== undefined && !isFault(extension)
      if (isValid && !(key in this.features)) {
        this.#load(extension.configMaps, extension.files)
        this.features[key] = extension.features
      }
      if (backend !== undefined) this.#addBackend(backend, this.features[key])
      for (const mirror of filters.mirrors) this.#addBackend(mirror.backend)
      if (filters.externalAuth !== undefined) this.#addBackend(filters.externalAuth.backend)
    }
  }

  #addBackend(service: ServiceBackend, features: FeatureValues = this.#model.plain): void {
    // Adds the CA file of the backend's BackendTLSPolicy.
    if (service.tls?.caBundles.length) this.caFile(service.tls.caBundles)
    const backend = targetBackend(service, features)
    this.backends.set(backend.name, backend)
  }

  // The cast is safe: the resolver passes only Secrets that `checkCertificate` accepted.
  readonly certificate = (secret: Secret): Certificate => {
    const certificate = readSecret(this.#context, secret) as Certificate
    this.certificates.push(certificate)
    return certificate
  }

  caFile(bundles: readonly ConfigMap[]): string {
    this.#load(bundles, [caBundleFile(bundles)])
    return caBundleFile(bundles).name
  }

  pairFile(secret: Secret): string {
    const { id, certificate, key } = readSecret(this.#context, secret) as Certificate
    const name = `pair-${id}.pem`
    this.#load([secret], [{ name, content: `${certificate.trim()}\n${key.trim()}\n`, isSecret: true }])
    return name
  }

  policy(gateway: Gateway): GatewayPolicy | undefined {
    const parsed = acceptedPolicy(this.#context, this.#reader, gateway)
    if (parsed !== undefined) this.#load([parsed.configMap], parsed.files)
    return parsed?.policy
  }

  #load(objects: readonly KubeObject[], files: readonly ConfigFile[]): void {
    for (const object of objects) this.loaded.add(object)
    this.files.push(...files)
  }
}

function sortedUnion<T>(a: readonly T[], b: Iterable<T>, nameOf: (item: T) => string): readonly T[] {
  const byName = new Map([...a, ...b].map((item) => [nameOf(item), item]))
  return [...byName.values()].sort((x, y) => compareText(nameOf(x), nameOf(y)))
}
