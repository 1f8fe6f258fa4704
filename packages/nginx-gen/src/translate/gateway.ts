// Adds Gateway API to a translation: resolves the objects with what nginx can do, and collects what their routes need.

import {
  type ConfigMap,
  compareText,
  deepEqual,
  type KubeObject,
  quoteFound,
  refOf,
  type Secret,
  type WithProblems,
} from '@kubewire/kube-model'
import {
  type Fault,
  type GatewaySnapshot,
  gatewayKinds,
  isFault,
  type ResolveOptions,
  type ServiceBackend,
} from '@kubewire/kube-model/gateway'
import { balancing } from '../annotations/balancing.ts'
import { rewrite } from '../annotations/rewrite.ts'
import { readCertificate } from '../encoding/certificate.ts'
import { featureOf } from '../model/annotation.ts'
import type { Backend } from '../model/backend.ts'
import { caBundleFile, extensionKey, gatewayBackendName, retryCodes, wholeMatch } from '../model/gateway.ts'
import type { FeatureValues } from '../model/location.ts'
import type { Model } from '../model/model.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import type { Certificate, ConfigFile } from '../model/tls.ts'
import { type GatewayOptions, versionKey } from '../options/gateway-options.ts'
import { compiles } from '../values/compiles.ts'
import { portEndpoints } from './backends.ts'
import type { ReadContext } from './drafts.ts'
import type { SlicesOf } from './endpoints.ts'
import { settingsBytes, whyRouteTooLarge } from './expanded-size.ts'
import { type RouteExtension, readExtension, withRouteDefaults } from './gateway-extensions.ts'
import { gatewayPorts, listenerSocket, type PortResources } from './gateway-ports.ts'
import { gatewayFaults, gatewayProblem, withShadowedHosts } from './gateway-problems.ts'
import type { IngressReader } from './read-ingress.ts'
import { watchedNamespace } from './select.ts'
import { createCertificateStore } from './tls.ts'
import type { TranslationMemory } from './translation-memory.ts'

/** The translation with the Gateways of the snapshot; the same one where Gateway API is off or has no objects. */
export function withGateways<T extends WithProblems<Model>>(
  translation: T,
  context: ReadContext,
  reader: IngressReader,
  slicesOf: SlicesOf,
  memory: TranslationMemory,
): T {
  const { options } = context
  const snapshot: GatewaySnapshot = context.snapshot
  if (options.gateway === undefined || Object.values(gatewayKinds).every((name) => snapshot[name] === undefined))
    return translation
  const { value: model } = translation
  const extensions = new Map<string, RouteExtension | Fault>()
  const resolved = memory.resolveGateways(snapshot, {
    ...resolveOptions(context, options.gateway),
    checkSize: ({ namespace }, rules, copies) =>
      whyRouteTooLarge(rules, copies, (filters) => {
        const read = extensions.get(extensionKey(namespace, filters.extensions))
        const isRewritten =
          read !== undefined && !isFault(read) && featureOf(read.features, rewrite).target !== undefined
        return isRewritten ? settingsBytes(read.features) : 0
      }),
    checkExtensions: (namespace, references) => {
      const key = extensionKey(namespace, references)
      const isCacheable = references.every(({ group, kind }) => !group && kind === 'ConfigMap')
      const read = (isCacheable && extensions.get(key)) || readExtension(context, reader, namespace, references)
      if (isCacheable) extensions.set(key, read)
      return isFault(read) ? read : undefined
    },
  })
  const resources = new Resources(context)
  const ports = gatewayPorts(resolved.gateways, snapshot, options.gateway, resources)
  const backends = new Map<string, Backend>()
  const features: Record<string, FeatureValues> = { '': withRouteDefaults(model.plain) }
  const addBackend = (backend: ServiceBackend): void => {
    const name = gatewayBackendName(backend)
    if (backends.has(name)) return
    if (backend.tls?.caBundles.length) resources.caFile(backend.tls.caBundles)
    const made = serviceBackend(backend, model, slicesOf)
    const before = memory.gatewayBackends.get(name)
    backends.set(name, before !== undefined && deepEqual(before, made) ? before : made)
  }
  for (const { ref, rules } of new Set(ports.flatMap(({ listeners }) => listeners).flatMap(({ routes }) => routes))) {
    for (const { backend, filters } of rules.flatMap(({ targets }) => targets)) {
      if (backend !== undefined) addBackend(backend)
      for (const mirror of filters.mirrors) addBackend(mirror.backend)
      const key = extensionKey(ref.namespace, filters.extensions)
      const extension = extensions.get(key)
      if (extension !== undefined && !isFault(extension)) features[key] ??= resources.extension(extension)
    }
  }
  memory.gatewayBackends = backends
  if (!deepEqual(memory.gatewayFeatures, features)) memory.gatewayFeatures = features
  const resolution = withShadowedHosts(resolved, ports, model)
  const value: Model = {
    ...model,
    gateway: {
      resolution,
      ports,
      features: memory.gatewayFeatures,
      denied: reader({}).denied,
      loaded: [...resources.loaded],
    },
    backends: sortedUnion(model.backends, backends.values(), ({ name }) => name),
    files: sortedUnion(model.files, resources.files, ({ name }) => name),
    tls: { ...model.tls, certificates: sortedUnion(model.tls.certificates, resources.certificates, ({ id }) => id) },
  }
  const problems = gatewayFaults(value).map((fault) => gatewayProblem(fault, options.gateway))
  return { ...translation, value, problems: [...translation.problems, ...problems] }
}

function resolveOptions(context: ReadContext, gatewayOptions: GatewayOptions): ResolveOptions {
  const { controllerName, assumedClasses, assumesCertificates, rejected = {} } = gatewayOptions
  return {
    controllerName,
    assumedClasses,
    assumesCertificates,
    retryCodes,
    watches: watchedNamespace(context.snapshot, context.options),
    socketOf: (gateway, listener) => listenerSocket(context.options, gatewayOptions, gateway, listener),
    checkCertificate: (secret) => {
      const found = readSecret(context, secret)
      return typeof found === 'string' ? found : rejected[versionKey(secret)]
    },
    checkCaBundle: (configMap) =>
      hasCertificate(configMap) ? rejected[versionKey(configMap)] : 'ca.crt is not a valid PEM certificate',
    checkRegex: (pattern) =>
      compiles(pattern) && compiles(wholeMatch(pattern))
        ? rejected[wholeMatch(pattern)]
        : `${quoteFound(pattern)} is not a valid regular expression`,
  }
}

const hasCertificate = oncePerObject(({ data }: ConfigMap) => readCertificate(data?.['ca.crt'] ?? '') !== undefined)

function readSecret(context: ReadContext, { metadata }: Secret): Certificate | string {
  return createCertificateStore(context).read(metadata?.namespace ?? '', metadata?.name ?? '')
}

/** Collects the certificates and files in use. */
class Resources implements PortResources {
  readonly certificates: Certificate[] = []
  readonly files: ConfigFile[] = []
  readonly loaded = new Set<KubeObject>()
  readonly #context: ReadContext

  constructor(context: ReadContext) {
    this.#context = context
  }

  // The resolver passes on only Secrets that `checkCertificate` accepted.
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

  extension({ configMaps, files, features }: RouteExtension): FeatureValues {
    this.#load(configMaps, files)
    return features
  }

  #load(objects: readonly KubeObject[], files: readonly ConfigFile[]): void {
    for (const object of objects) this.loaded.add(object)
    this.files.push(...files)
  }
}

function serviceBackend(backend: ServiceBackend, { options, plain }: Model, slicesOf: SlicesOf): Backend {
  const { service, port } = backend
  return {
    name: gatewayBackendName(backend),
    service: refOf(service, 'Service'),
    port: String(port.port),
    servicePort: port,
    endpoints: portEndpoints(service, port, slicesOf, options),
    balancing: featureOf(plain, balancing).balancing,
    affinity: undefined,
    canary: undefined,
    alternatives: [],
  }
}

function sortedUnion<T>(a: readonly T[], b: Iterable<T>, nameOf: (item: T) => string): readonly T[] {
  return [...new Map([...a, ...b].map((item) => [nameOf(item), item])).values()].sort((x, y) =>
    compareText(nameOf(x), nameOf(y)),
  )
}
