// For each kind in corrected-results.ts, an object without what triggers it. `undefined` removes the object.

import { isDeepStrictEqual } from 'node:util'
import { parseSettings } from '@kubewire/nginx-gen'
import { findSnippetSyntaxError } from '@kubewire/nginx-gen/internal'
import { type Fields, fieldsAt, isFields, namespaceOf, textAt, valuesAt, withEdited, withoutEntries } from './fields.ts'

const containerPaths = ['spec.containers', 'spec.template.spec.containers']

export function withoutNulls(object: Fields): Fields {
  const blank = (fields: Fields): Fields =>
    Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, value ?? '']))
  return ['metadata.annotations', 'metadata.labels', 'data', 'stringData'].reduce(
    (one, path) => withEdited(one, path, blank),
    object,
  )
}

/** Removes from the spec of a Service or Ingress the empty values that kube-apiserver does not store. */
export function withoutEmptyFields(object: Fields): Fields {
  const isEmpty = (value: unknown): boolean => [[], {}, '', 0, false].some((empty) => isDeepStrictEqual(value, empty))
  const prune = (fields: Fields): Fields => {
    const entries = Object.entries(fields).map(([key, value]) => [key, pruneValue(value)] as const)
    return Object.fromEntries(entries.filter(([, value]) => !isEmpty(value)))
  }
  const pruneValue = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(pruneValue)
    return isFields(value) ? prune(value) : value
  }
  return ['Service', 'Ingress'].includes(textAt(object, 'kind')) ? withEdited(object, 'spec', prune) : object
}

export function withoutNullDenyList(object: Fields): Fields {
  return withoutEntries(object, 'metadata.annotations', (key, value) => value === null && /\/denylist-source/.test(key))
}

export function withoutIncompleteLogin(object: Fields): Fields {
  const hasType = Boolean(fieldsAt(object, 'metadata.annotations')['nginx.ingress.kubernetes.io/auth-type'])
  return withoutEntries(object, 'metadata.annotations', (key, value) =>
    key.endsWith('/auth-url') ? !value : !hasType && /^nginx\.ingress.*\/auth-(?:type|secret)$/.test(key),
  )
}

export function withoutForeignAllowLists(object: Fields): Fields {
  const isForeign = (key: string): boolean => !key.startsWith('nginx.ingress.kubernetes.io/')
  return withoutEntries(object, 'metadata.annotations', (key) => isForeign(key) && /allow-?list|whitelist/.test(key))
}

export function withoutBlankProtections(object: Fields): Fields {
  return withoutEntries(object, 'metadata.annotations', (key, value) => !value && /\/auth-|-source-range$/.test(key))
}

export function withoutProtectionsOfOtherClass(object: Fields): Fields {
  if (object['kind'] !== 'Ingress' || classOf(object) === 'nginx') return object
  return withoutEntries(object, 'metadata.annotations', (key) =>
    /^nginx\.ingress.*\/(?:auth-|.*-source-range|.*-snippet)/.test(key),
  )
}

export function withoutProtectionLikeLabels(object: Fields): Fields {
  return withoutEntries(object, 'metadata.labels', (key) => ['enable-modsecurity', 'satisfy'].includes(key))
}

export function withoutNamesakeKinds(object: Fields): Fields | undefined {
  const isNamesake =
    ['Ingress', 'Secret'].includes(textAt(object, 'kind')) &&
    !['v1', 'networking.k8s.io/v1'].includes(textAt(object, 'apiVersion'))
  return isNamesake ? undefined : object
}

export function withoutNamesakes(object: Fields, all: readonly Fields[]): Fields | undefined {
  const nameOf = (one: Fields): string => `${one['kind']} ${namespaceOf(one)}/${textAt(one, 'metadata.name')}`
  return all.some((one) => one !== object && nameOf(one) === nameOf(object)) ? withoutNamesakeKinds(object) : object
}

export function withoutCanaries(object: Fields): Fields | undefined {
  return fieldsAt(object, 'metadata.annotations')['nginx.ingress.kubernetes.io/canary'] === 'true' ? undefined : object
}

/** Removes from an Ingress or Gateway the annotations with which cloud providers create an internal load balancer. */
export function withoutInternalLoadBalancer(object: Fields): Fields {
  if (!['Ingress', 'Gateway'].includes(textAt(object, 'kind'))) return object
  const isInternal = (key: string, value: unknown): boolean =>
    /^(?:internal|private|intranet)$/i.test(String(value)) ||
    (/load-?balancer/.test(key) && /internal|private/.test(key) && value !== 'false')
  return ['metadata.annotations', 'spec.infrastructure.annotations'].reduce(
    (one, path) => withoutEntries(one, path, isInternal),
    object,
  )
}

/** Removes each readiness or startup probe whose port is a name that its container does not declare. */
export function withoutProbesOfUndeclaredPorts(object: Fields): Fields {
  const withoutProbes = (container: Fields): Fields => {
    const declared = valuesAt(container, 'ports.name')
    const isUndeclared = (port: unknown): boolean => typeof port === 'string' && !declared.includes(port)
    return withoutEntries(container, '', (key, probe) => {
      const ports = [...valuesAt(probe, 'httpGet.port'), ...valuesAt(probe, 'tcpSocket.port')]
      return ['readinessProbe', 'startupProbe'].includes(key) && ports.some(isUndeclared)
    })
  }
  return containerPaths.reduce((one, path) => withEdited(one, path, withoutProbes), object)
}

/** Gives a container the ports that another one with its image lists, whatever the tag. */
export function withPortsOfSameImage(object: Fields, all: readonly Fields[]): Fields {
  const imageOf = (container: unknown): string => textAt(container, 'image').replace(/:[\w.-]+$/, '')
  const hasPorts = (container: unknown): boolean => valuesAt(container, 'ports').length > 0
  const withPorts = (container: Fields): Fields => {
    const neighbours = all.filter((one) => namespaceOf(one) === namespaceOf(object))
    const twin = containerPaths
      .flatMap((path) => valuesAt(neighbours, path))
      .find((one) => hasPorts(one) && imageOf(one) === imageOf(container))
    return hasPorts(container) || twin === undefined ? container : { ...container, ports: valuesAt(twin, 'ports') }
  }
  return containerPaths.reduce((one, path) => withEdited(one, path, withPorts), object)
}

/** `diff` is asked about deleting the last Ingress. This removes those of the other Ingresses of its hosts that match. */
function withoutNeighbours(matches: (neighbour: Fields, deleted: Fields) => boolean) {
  return (object: Fields, all: readonly Fields[]): Fields | undefined => {
    const deleted = all.findLast((one) => one['kind'] === 'Ingress')
    if (object['kind'] !== 'Ingress' || deleted === undefined || object === deleted || !matches(object, deleted))
      return object
    return hostsOf(object).some((host) => host === '' || hostsOf(deleted).includes(host)) ? undefined : object
  }
}

function withoutNeighboursOfOther(traitOf: (ingress: Fields) => unknown) {
  return withoutNeighbours((neighbour, deleted) => !isDeepStrictEqual(traitOf(neighbour), traitOf(deleted)))
}

/** An empty name stands for every host. An Ingress without rules sends them all to its default backend. */
function hostsOf(ingress: Fields): readonly string[] {
  const rules = valuesAt(ingress, 'spec.rules')
  return rules.length === 0 ? [''] : rules.map((rule) => textAt(rule, 'host'))
}

function annotationsLike(ingress: Fields, pattern: RegExp): unknown {
  return Object.entries(fieldsAt(ingress, 'metadata.annotations')).filter(([key]) => pattern.test(key))
}

function classOf(ingress: Fields): unknown {
  return (
    textAt(ingress, 'spec.ingressClassName') || fieldsAt(ingress, 'metadata.annotations')['kubernetes.io/ingress.class']
  )
}

export const withoutRulesOfOtherClass = withoutNeighboursOfOther(classOf)

export const withoutRulesOfOtherProtections = withoutNeighboursOfOther((one) => [
  annotationsLike(one, /\/(?:auth-|limit-|.*-source-range|.*ssl-redirect)/),
  valuesAt(one, 'spec.tls').length,
])

export const withoutRulesToOtherBackends = withoutNeighboursOfOther((one) => [
  namespaceOf(one),
  valuesAt(one, 'spec.rules.http.paths.backend'),
  annotationsLike(one, /\/rewrite-target$/),
])

export const withoutRulesToSameService = withoutNeighbours((neighbour, deleted) => {
  const servicesOf = (one: Fields): unknown => [
    namespaceOf(one),
    valuesAt(one, 'spec.rules.http.paths.backend.service.name'),
  ]
  return isDeepStrictEqual(servicesOf(neighbour), servicesOf(deleted))
})

export function withoutRedirect(object: Fields): Fields {
  return withoutEntries(object, 'metadata.annotations', (key) => /\/(?:permanent|temporal)-redirect$/.test(key))
}

export function withoutErrorPages(object: Fields): Fields {
  const isErrorPages = (key: string): boolean => key.endsWith('custom-http-errors')
  return withoutEntries(withoutEntries(object, 'data', isErrorPages), 'metadata.annotations', isErrorPages)
}

export function withoutExternalIps(object: Fields): Fields {
  return withoutEntries(object, 'spec', (key) => key === 'externalIPs')
}

export function withoutTrafficDistribution(object: Fields): Fields {
  return withoutEntries(object, 'spec', (key) => key === 'trafficDistribution')
}

export function withoutSnippets(object: Fields): Fields {
  const isSnippet = (key: string): boolean => key.endsWith('-snippet')
  return withoutEntries(withoutEntries(object, 'data', isSnippet), 'metadata.annotations', isSnippet)
}

/** Removes the annotations whose directives 0.6.0 corrected. */
export function withoutCorrectedDirectives(object: Fields): Fields {
  const hasCors = Object.keys(fieldsAt(object, 'metadata.annotations')).some((key) => key.endsWith('/enable-cors'))
  return withoutEntries(object, 'metadata.annotations', (key, value) => {
    if (key.endsWith('/backend-protocol')) return /^(?:GRPCS?|FCGI)$/i.test(String(value))
    if (key.endsWith('/rewrite-target')) return String(value).startsWith('$')
    if (key.endsWith('/custom-http-errors')) return hasCors
    return key.endsWith('/mirror-target')
  })
}

export function withoutHeadlessTargetPorts(object: Fields): Fields {
  const isHeadless = textAt(object, 'spec.clusterIP') === 'None'
  return isHeadless ? withoutEntries(object, 'spec.ports', (key) => key === 'targetPort') : object
}

export function withoutDefaultBackendAnnotation(object: Fields): Fields {
  return withoutEntries(object, 'metadata.annotations', (key) => key.endsWith('/default-backend'))
}

export function withoutCorefileImports(object: Fields): Fields | undefined {
  return textAt(object, 'metadata.name') === 'coredns-custom' ? undefined : object
}

export function withoutSecondController(object: Fields): Fields | undefined {
  const args = valuesAt(object, 'spec.template.spec.containers.args')
  return args.some((arg) => /^--controller-class=(?!k8s\.io\/ingress-nginx$)/.test(String(arg))) ? undefined : object
}

export function withoutSnippetsOfIngressNginx(object: Fields, all: readonly Fields[]): Fields {
  const images = valuesAt(all, 'spec.template.spec.containers.image')
  return images.some((image) => /ingress-nginx.controller/.test(String(image))) ? withoutSnippets(object) : object
}

export function withoutInvalidSnippets(object: Fields): Fields {
  const defaultSettings = parseSettings({}, { kind: 'ConfigMap', name: '' }).value
  const isInvalid = (key: string, value: unknown): boolean =>
    findSnippetSyntaxError(key.replace(/^.*\//, ''), String(value), defaultSettings) !== undefined
  return withoutEntries(withoutEntries(object, 'data', isInvalid), 'metadata.annotations', isInvalid)
}

export function withoutAdmissionWebhooks(object: Fields): Fields | undefined {
  return textAt(object, 'kind') === 'ValidatingWebhookConfiguration' ? undefined : object
}

/** Removes a load balancer that has only one of the ports 80 and 443, or sends both to the same port. */
export function withoutHalfExposedControllers(object: Fields): Fields | undefined {
  const targets = valuesAt(object, 'spec.ports')
    .filter(isFields)
    .filter(({ port }) => port === 80 || port === 443)
    .map(({ port, targetPort }) => targetPort ?? port)
  const isController = /ingress/.test(JSON.stringify(fieldsAt(object, 'spec.selector')))
  const isHalfExposed = textAt(object, 'spec.type') === 'LoadBalancer' && new Set(targets).size === 1
  return isController && isHalfExposed ? undefined : object
}

/** Removes the annotations whose directives changed after 0.6.0. */
export function withoutProtocolsAndAuthCookies(object: Fields): Fields {
  const hasCors = Object.keys(fieldsAt(object, 'metadata.annotations')).some((key) => key.endsWith('/enable-cors'))
  const isTrigger = (key: string, value: unknown): boolean => {
    if (key.endsWith('/backend-protocol')) return /^(?:GRPCS?|FCGI)$/i.test(String(value))
    return key.endsWith('/custom-http-errors') ? hasCors : key.endsWith('auth-url')
  }
  return withoutEntries(withoutEntries(object, 'metadata.annotations', isTrigger), 'data', isTrigger)
}

export function withoutSolverIngresses(object: Fields): Fields | undefined {
  const paths = valuesAt(object, 'spec.rules.http.paths.path')
  const isSolver = paths.length > 0 && paths.every((path) => String(path).startsWith('/.well-known/acme-challenge/'))
  return isSolver ? undefined : object
}

export function withoutCopyingCanaries(object: Fields, all: readonly Fields[]): Fields | undefined {
  const pathsOf = (one: Fields): readonly unknown[] => valuesAt(one, 'spec.rules.http.paths')
  const mainPaths = all
    .filter((one) => withoutCanaries(one) && namespaceOf(one) === namespaceOf(object))
    .flatMap(pathsOf)
  const hasCopy = pathsOf(object).some((path) => mainPaths.some((main) => isDeepStrictEqual(main, path)))
  return hasCopy ? withoutCanaries(object) : object
}

/** Keeps only the first of the load balancers that select the same Pods. */
export function withoutFurtherLoadBalancers(object: Fields, all: readonly Fields[]): Fields | undefined {
  const isLoadBalancer = (one: Fields): boolean => textAt(one, 'spec.type') === 'LoadBalancer'
  const targetOf = (one: Fields): unknown => [namespaceOf(one), fieldsAt(one, 'spec.selector')]
  const first = all.find((one) => isLoadBalancer(one) && isDeepStrictEqual(targetOf(one), targetOf(object)))
  return !isLoadBalancer(object) || isDeepStrictEqual(first, object) ? object : undefined
}

export function withoutDaemonSetConstraints(object: Fields): Fields {
  const isConstraint = (key: string): boolean => key === 'affinity' || key === 'nodeSelector'
  return object['kind'] === 'DaemonSet' ? withoutEntries(object, 'spec.template.spec', isConstraint) : object
}

export function withoutAwsRoutes(object: Fields): Fields | undefined {
  const hasAction = Object.keys(fieldsAt(object, 'metadata.annotations')).some((key) => key.includes('/actions.'))
  return hasAction || object['kind'] === 'TargetGroupBinding' ? undefined : object
}
