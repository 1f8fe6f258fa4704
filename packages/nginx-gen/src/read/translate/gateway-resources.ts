// Collects the backends, certificates and files that the ports and routes of Gateways use, while they are translated
// into the model from which nginx.conf is rendered.
//
// An ExtensionRef filter of a rule names a ConfigMap whose keys are annotation names, and `features` are such
// annotations after parsing. A `Fault` is an error, with the reason and message for a status condition.

import type { ConfigMap, KubeObject, Secret } from '@kubewire/kube-model'
import { type Gateway, isFault, type ResolvedRoute, type ServiceBackend } from '@kubewire/kube-model/gateway'
import type { Backend } from '../model/backend.ts'
import type { GatewayPolicy } from '../model/gateway.ts'
import { extensionRefKey } from '../model/gateway-keys.ts'
import { caBundleFile } from '../model/gateway-values.ts'
import type { FeatureValues } from '../model/location.ts'
import type { Model } from '../model/model.ts'
import { type Certificate, type ConfigFile, keyPairFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import { buildRouteBackend } from './gateway-backends.ts'
import type { ExtensionRefCache } from './gateway-extensions.ts'
import { readPolicyIfValid } from './gateway-policy.ts'
import type { PortResourceCollector } from './gateway-ports.ts'
import { readTlsSecret } from './gateway-resolver-options.ts'
import type { IngressReader } from './read-ingress.ts'
import { withRouteDefaults } from './route-features.ts'

/** Each `add…` method records what one route, Secret, CA bundle or Gateway needs in the public fields. */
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
      const refSettings = extensionRefCache.get(key)
      const isValid = refSettings !== undefined && !isFault(refSettings)
      if (isValid && !(key in this.features)) {
        this.#recordLoaded(refSettings.configMaps, refSettings.files)
        this.features[key] = refSettings.features
      }
      if (backend !== undefined) this.#addBackend(backend, this.features[key])
      for (const mirror of filters.mirrors) this.#addBackend(mirror.backend)
      if (filters.externalAuth !== undefined) this.#addBackend(filters.externalAuth.backend)
    }
  }

  #addBackend(service: ServiceBackend, features: FeatureValues = withRouteDefaults(this.#model.plain)): void {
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
    const file = keyPairFile(readTlsSecret(this.#context, secret) as Certificate)
    this.#recordLoaded([secret], [file])
    return file.name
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
