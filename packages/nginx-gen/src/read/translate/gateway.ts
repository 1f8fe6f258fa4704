// Translates Gateway API objects into the model from which nginx's configuration is rendered, for the controller and
// the offline tools. kube-model's resolver validates the objects and follows their references, using callbacks from
// this file that describe what nginx supports. `GatewayResourceCollector` collects the backends, certificates and files they need.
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
import { isValidPcre } from '../../language/values/compiles.ts'
import { rewrite } from '../annotations/rewrite.ts'
import type { HostClaimant } from '../claims/claims.ts'
import { buildListenerClaimants, buildRouteClaimant, isMultiTenant } from '../claims/gateway-claims.ts'
import { type GatewayOptions, objectVersionKey, sharesAddress } from '../flags/gateway-options.ts'
import { featureOf } from '../model/annotation.ts'
import type { Backend } from '../model/backend.ts'
import {
  anchorRegex,
  caBundleFile,
  extensionRefKey,
  type GatewayModel,
  type GatewayPolicy,
  retryableStatusCodes,
} from '../model/gateway.ts'
import type { FeatureValues } from '../model/location.ts'
import type { Model } from '../model/model.ts'
import { memoizeByIdentity } from '../model/once-per-object.ts'
import type { Certificate, ConfigFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import { settingsBytes, whyRouteTooLarge } from './expanded-size.ts'
import { buildRouteBackend } from './gateway-backends.ts'
import {
  type ExtensionRefSettings,
  nginxRejectionOf,
  readExtensionRefs,
  withRouteDefaults,
} from './gateway-extensions.ts'
import { readGatewayParameters } from './gateway-parameters.ts'
import { readGatewayPolicy, readPolicyIfValid } from './gateway-policy.ts'
import { listenerSocketOrError, type PortResourceCollector, rejectedListenerSocket } from './gateway-ports.ts'
import { streamListenerError } from './gateway-streams.ts'
import type { IngressReader } from './read-ingress.ts'
import { createNamespaceFilter } from './select.ts'
import { type CertificateOrError, createCertificateStore } from './tls.ts'

/** The ExtensionRef filters that have been read, or their errors, keyed by `extensionRefKey`. */
export type ExtensionRefCache = Map<string, ExtensionRefSettings | Fault>

/** Reports whether Gateway API is enabled and at least one of its resource kinds exists. */
export function servesGateways({ options, snapshot }: ReadContext): boolean {
  const kinds: GatewaySnapshot = snapshot
  return options.gateway !== undefined && Object.values(gatewayKinds).some((name) => kinds[name] !== undefined)
}

/** The resolved Gateway API objects of a snapshot, before it is decided which namespace may use which host name. */
export interface ParsedGateways {
  readonly resolution: GatewayResolution
  readonly extensionRefCache: ExtensionRefCache
  /**
   * The routes and listeners of Gateways that have no Service of their own, with the host names that they want. They
   * share the IP address and ports of Ingresses, and so compete with them for names.
   */
  readonly claimants: readonly HostClaimant[]
}

/** Resolves the Gateway API objects of the snapshot. Returns `undefined` unless `servesGateways` is true. */
export function readGateways(context: ReadContext, reader: IngressReader): ParsedGateways | undefined {
  const { snapshot } = context
  const options = context.options.gateway
  if (options === undefined || !servesGateways(context)) return undefined
  const extensionRefCache: ExtensionRefCache = new Map()
  const resolution = resolveGateways(snapshot, buildResolverOptions(context, reader, extensionRefCache))
  const gatewaysOnIngressAddress = resolution.gateways.filter(({ object }) => sharesAddress(options, object))
  const claimants = [
    ...routeClaimants(gatewaysOnIngressAddress),
    ...gatewaysOnIngressAddress.flatMap(buildListenerClaimants),
  ]
  return { resolution, extensionRefCache, claimants }
}

/** Returns each route of these Gateways once, with the host names that it uses on all its listeners. */
function routeClaimants(gateways: GatewayResolution['gateways']): readonly HostClaimant[] {
  // One entry for each pair of a route and a listener that it is attached to. `isMultiTenant` says whether the Gateway
  // accepts routes or ListenerSets from other namespaces.
  const attachments = gateways.flatMap(({ ref: gateway, object, listeners }) => {
    const parent = { gateway, isMultiTenant: isMultiTenant(object) }
    return listeners.flatMap(({ ref, hostname, routes }) =>
      routes.map((route) => ({ route, ref, hostname, ...parent })),
    )
  })
  const attachmentsByRoute = groupBy(attachments, ({ route }) => route)
  return Array.from(attachmentsByRoute, ([route, listeners]) => buildRouteClaimant(route, listeners))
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
export function buildResolverOptions(
  context: ReadContext,
  ingressReader: IngressReader,
  extensionRefCache: ExtensionRefCache,
): ResolveOptions {
  const gatewayOptions = context.options.gateway as GatewayOptions
  const { controllerName, assumedClasses, assumesCertificates } = gatewayOptions
  const readCachedExtensionRefs = (
    namespace: string,
    references: readonly GatewayReference[],
  ): ExtensionRefSettings | Fault => {
    const key = extensionRefKey(namespace, references)
    // The cache key contains only names, so a reference to another kind must not share the entry of a ConfigMap.
    const isCacheable = references.every(({ group, kind }) => !group && kind === 'ConfigMap')
    if (!isCacheable) return readExtensionRefs(context, ingressReader, namespace, references)
    const extension = extensionRefCache.get(key) ?? readExtensionRefs(context, ingressReader, namespace, references)
    extensionRefCache.set(key, extension)
    return extension
  }
  return {
    controllerName,
    assumedClasses,
    assumesCertificates,
    retryCodes: retryableStatusCodes,
    // nginx supports TLS, TCP and UDP listeners, TLS and HTTPS listeners on one port, and the ExternalAuth filter.
    servesStreams: true,
    mixesTlsAndHttps: true,
    asksExternalAuth: true,
    checkParameters: (gatewayClass, gateway) => parametersError(context, ingressReader, gatewayClass, gateway),
    // `copies` is the number of listener and hostname pairs to which the route attaches.
    checkSize: ({ namespace }, rules, copies) =>
      whyRouteTooLarge(rules, copies, (filters) =>
        rewriteBytes(extensionRefCache.get(extensionRefKey(namespace, filters.extensions))),
      ),
    checkExtensions: (namespace, references) => {
      const extension = readCachedExtensionRefs(namespace, references)
      return isFault(extension) ? extension : undefined
    },
    skipsVerification: (namespace, references) => {
      const extension = readCachedExtensionRefs(namespace, references)
      return !isFault(extension) && extension.skipsTlsVerification
    },
    watches: createNamespaceFilter(context.snapshot, context.options),
    // A "socket" names the port that serves a listener, such as `https` or `shop/edge:443`. For a rejected listener,
    // `reachedSocketOf` gives the port at which its clients would arrive.
    socketOf: (gateway, listener) =>
      streamListenerError({ context, ingressReader }, gateway, listener) ??
      listenerSocketOrError(context.options, gatewayOptions, gateway, listener),
    reachedSocketOf: (gateway, listener) => rejectedListenerSocket(context.options, gatewayOptions, gateway, listener),
    // If an earlier certificate of a Secret is still served, this gives the error in the Secret's latest version.
    checkRenewal: (secret) => context.renewalErrorOf?.(secret),
    // These three checks return an error message. Input that looks valid still fails if nginx has rejected it in an
    // earlier configuration (`nginxRejectionOf`).
    checkCertificate: (secret) => {
      const certificateOrError = readTlsSecret(context, secret)
      return typeof certificateOrError === 'string'
        ? certificateOrError
        : nginxRejectionOf(context, objectVersionKey(secret))
    },
    checkCaBundle: (configMap) =>
      hasValidCaBundle(configMap)
        ? nginxRejectionOf(context, objectVersionKey(configMap))
        : 'ca.crt is not a valid PEM certificate',
    // nginx receives the pattern anchored by `anchorRegex`, so that form must compile too.
    checkRegex: (pattern) =>
      isValidPcre(pattern) && isValidPcre(anchorRegex(pattern))
        ? nginxRejectionOf(context, anchorRegex(pattern))
        : `${quoteFound(pattern)} is not a valid regular expression`,
  }
}

/**
 * Returns the bytes that an extension adds for each match of a rule. With `rewrite-target`, each match gets its own
 * copy of the extension's settings. Otherwise the result is 0.
 */
function rewriteBytes(extension: ExtensionRefSettings | Fault | undefined): number {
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
  const parameters = readGatewayParameters(context.snapshot, gatewayOptions, gatewayClass, gateway)
  if (isFault(parameters)) return parameters
  const policy = gateway && readGatewayPolicy(context, reader, gateway)
  if (isFault(policy)) return policy
  const sharesIngressAddress = gateway !== undefined && sharesAddress(gatewayOptions, gateway)
  const hasParameters = Object.values(parameters).some(Boolean)
  const message = 'parameters need a Service for the Gateway; see --gateway-service-type'
  return sharesIngressAddress && hasParameters ? { reason: 'InvalidParameters', path: 'spec', message } : undefined
}

const hasValidCaBundle = memoizeByIdentity(
  ({ data }: ConfigMap) =>
    readCertificate(data?.['ca.crt'] ?? '') !== undefined && isCompleteBundle(data?.['ca.crt'] ?? '', /CERTIFICATE$/),
)

function readTlsSecret(context: ReadContext, { metadata }: Secret): CertificateOrError {
  return createCertificateStore(context).read(metadata?.namespace ?? '', metadata?.name ?? '')
}

/**
 * Collects the certificates, files, backends and settings that ports and routes use. The methods of `PortResourceCollector`
 * (`certificate`, `addCaFile`, `addKeyPairFile` and `policy`) each record a resource, and return it or its file name.
 */
export class GatewayResourceCollector implements PortResourceCollector {
  readonly certificates: Certificate[] = []
  readonly files: ConfigFile[] = []
  /** The Secrets and ConfigMaps whose content nginx loads with its configuration. */
  readonly loadedObjects: Set<KubeObject> = new Set()
  /** The backends by name. Their endpoints are filled in later. */
  readonly backends: Map<string, Backend> = new Map()
  /** The settings of the rules, keyed by `extensionRefKey`. */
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

  addRoute({ ref, rules }: ResolvedRoute, extensionRefCache: ExtensionRefCache): void {
    for (const { backend, filters } of rules.flatMap(({ targets }) => targets)) {
      const key = extensionRefKey(ref.namespace, filters.extensions)
      const extension = extensionRefCache.get(key)
      const isValid = extension !== undefined && !isFault(extension)
      if (isValid && !(key in this.features)) {
        this.#recordLoaded(extension.configMaps, extension.files)
        this.features[key] = extension.features
      }
      if (backend !== undefined) this.#addBackend(backend, this.features[key])
      for (const mirror of filters.mirrors) this.#addBackend(mirror.backend)
      if (filters.externalAuth !== undefined) this.#addBackend(filters.externalAuth.backend)
    }
  }

  #addBackend(service: ServiceBackend, features: FeatureValues = this.#model.plain): void {
    // Adds the CA file of the backend's BackendTLSPolicy.
    if (service.tls?.caBundles.length) this.addCaFile(service.tls.caBundles)
    const backend = buildRouteBackend(service, features)
    this.backends.set(backend.name, backend)
  }

  // The cast is safe: the resolver passes only Secrets that `checkCertificate` accepted.
  readonly addCertificate = (secret: Secret): Certificate => {
    const certificate = readTlsSecret(this.#context, secret) as Certificate
    this.certificates.push(certificate)
    return certificate
  }

  addCaFile(bundles: readonly ConfigMap[]): string {
    this.#recordLoaded(bundles, [caBundleFile(bundles)])
    return caBundleFile(bundles).name
  }

  addKeyPairFile(secret: Secret): string {
    const { id, certificate, key } = readTlsSecret(this.#context, secret) as Certificate
    const name = `pair-${id}.pem`
    this.#recordLoaded([secret], [{ name, content: `${certificate.trim()}\n${key.trim()}\n`, isSecret: true }])
    return name
  }

  addPolicy(gateway: Gateway): GatewayPolicy | undefined {
    const parsed = readPolicyIfValid(this.#context, this.#reader, gateway)
    if (parsed !== undefined) this.#recordLoaded([parsed.configMap], parsed.files)
    return parsed?.policy
  }

  #recordLoaded(objects: readonly KubeObject[], files: readonly ConfigFile[]): void {
    for (const object of objects) this.loadedObjects.add(object)
    this.files.push(...files)
  }
}

function sortedUnion<T>(a: readonly T[], b: Iterable<T>, nameOf: (item: T) => string): readonly T[] {
  const byName = new Map([...a, ...b].map((item) => [nameOf(item), item]))
  return [...byName.values()].sort((x, y) => compareText(nameOf(x), nameOf(y)))
}
