// Checks Gateway API objects against the structure of their CRDs: types, required fields and list limits. This is done
// before an object is used, because manifests have not been validated by an API server, and a cluster may have other
// versions of the CRDs.
//
// The first half of this file describes the `spec` of each kind (`specShapeByKind`). The second half has the checks:
// `gatewaySchemaFaults` lists an object's violations, and `wellFormed` selects the usable objects and sorts them by
// age.

import { compareText } from '../deep-equal.ts'
import { creationTimeMs, type KubeObject, keyOf } from '../objects/meta.ts'
import { quoteFound } from '../problem.ts'
import type { GatewayKind } from '../snapshot.ts'

/**
 * A schema. A RegExp describes a string, and a pair describes a list as `[item, maxItems]`. In an object, the suffix
 * `!` marks a required field, and the key `*` matches any field. An `integer` must not be negative, and `any` accepts
 * every value.
 *
 * For example, `{ 'name!': 'string', ports: ['integer', 8] }` describes an object with a required string `name` and an
 * optional list `ports` of at most 8 integers.
 */
export type Shape =
  'string' | 'integer' | 'boolean' | 'any' | RegExp | readonly [Shape, number] | { readonly [field: string]: Shape }

const hostnamePattern = /^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/
const exactHostnamePattern = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/
const referenceShape = { group: 'string', kind: 'string', namespace: 'string', 'name!': 'string' } as const
const typedReferenceShape = { 'group!': 'string', 'kind!': 'string', 'name!': 'string' } as const
const allowedNamespacesShape: Shape = {
  from: /^(All|Selector|Same|None)$/,
  selector: {
    matchLabels: { '*': 'string' },
    matchExpressions: [{ 'key!': 'string', 'operator!': 'string', values: ['string', Infinity] }, Infinity],
  },
}
const listenerShape: Shape = {
  'name!': 'string',
  'port!': 'integer',
  'protocol!': 'string',
  hostname: hostnamePattern,
  tls: { mode: 'string', certificateRefs: [referenceShape, 64], options: 'any' },
  allowedRoutes: { namespaces: allowedNamespacesShape, kinds: [{ group: 'string', 'kind!': 'string' }, 8] },
  filters: 'any',
}
const frontendTlsShape: Shape = {
  validation: { 'caCertificateRefs!': [{ ...typedReferenceShape, namespace: 'string' }, 16], mode: 'string' },
}
const headerShape = { 'name!': 'string', 'value!': 'string' } as const
const headerModifierShape: Shape = { set: [headerShape, 16], add: [headerShape, 16], remove: ['string', 16] }
const valueMatchesShape: Shape = [{ ...headerShape, type: 'string' }, 16]
const urlRewriteShape = {
  hostname: exactHostnamePattern,
  path: { 'type!': 'string', replaceFullPath: 'string', replacePrefixMatch: 'string' },
} as const
const filterShape: Shape = {
  'type!': 'string',
  requestHeaderModifier: headerModifierShape,
  responseHeaderModifier: headerModifierShape,
  requestRedirect: { ...urlRewriteShape, scheme: 'string', port: 'integer', statusCode: 'integer' },
  urlRewrite: urlRewriteShape,
  requestMirror: {
    'backendRef!': { ...referenceShape, port: 'integer' },
    percent: 'integer',
    fraction: { 'numerator!': 'integer', denominator: 'integer' },
  },
  cors: {
    allowOrigins: ['string', 64],
    allowMethods: ['string', 9],
    allowHeaders: ['string', 64],
    exposeHeaders: ['string', 64],
    allowCredentials: 'boolean',
    maxAge: 'integer',
  },
  extensionRef: typedReferenceShape,
  // No field is required here, because a missing one would make the whole route `Malformed` and so ignored. A rule with
  // an incomplete auth filter must instead remain, and deny its requests.
  externalAuth: {
    protocol: 'string',
    backendRef: { group: 'string', kind: 'string', namespace: 'string', name: 'string', port: 'integer' },
    grpc: 'any',
    http: { path: 'string', allowedHeaders: ['string', 64], allowedResponseHeaders: ['string', 64] },
    forwardBody: { maxSize: 'integer' },
  },
}

function buildRouteShape(match: Shape): Shape {
  const rule: Shape = {
    name: 'string',
    matches: [match, 64],
    filters: [filterShape, 16],
    backendRefs: [{ ...referenceShape, port: 'integer', weight: 'integer', filters: [filterShape, 16] }, 16],
    timeouts: { request: 'string', backendRequest: 'string' },
    retry: { codes: ['integer', Infinity], attempts: 'integer', backoff: 'string' },
    sessionPersistence: 'any',
  }
  return {
    parentRefs: [{ ...referenceShape, sectionName: 'string', port: 'integer' }, 32],
    hostnames: [hostnamePattern, 16],
    rules: [rule, 16],
    useDefaultGateways: 'any',
  }
}

// The spec fields that TLSRoute, TCPRoute and UDPRoute share.
const streamRouteShape = {
  parentRefs: [{ ...referenceShape, sectionName: 'string', port: 'integer' }, 32],
  'rules!': [{ name: 'string', backendRefs: [{ ...referenceShape, port: 'integer', weight: 'integer' }, 16] }, 16],
  useDefaultGateways: 'any',
} as const

export const specShapeByKind: { readonly [K in GatewayKind]: Shape } = {
  GatewayClass: { 'controllerName!': 'string', description: 'string', parametersRef: referenceShape },
  Gateway: {
    'gatewayClassName!': 'string',
    'listeners!': [listenerShape, 64],
    addresses: [{ type: 'string', value: 'string', routability: 'any' }, 16],
    allowedListeners: { namespaces: allowedNamespacesShape },
    infrastructure: { labels: { '*': 'string' }, annotations: { '*': 'string' }, parametersRef: typedReferenceShape },
    tls: {
      backend: { clientCertificateRef: referenceShape },
      frontend: { 'default!': frontendTlsShape, perPort: [{ 'port!': 'integer', 'tls!': frontendTlsShape }, 64] },
    },
    defaultScope: 'any',
  },
  ListenerSet: { 'parentRef!': referenceShape, 'listeners!': [listenerShape, 64] },
  HTTPRoute: buildRouteShape({
    path: { type: 'string', value: 'string' },
    method: 'string',
    headers: valueMatchesShape,
    queryParams: valueMatchesShape,
  }),
  GRPCRoute: buildRouteShape({
    method: { type: 'string', service: 'string', method: 'string' },
    headers: valueMatchesShape,
  }),
  TLSRoute: { ...streamRouteShape, hostnames: [hostnamePattern, 1024] },
  TCPRoute: streamRouteShape,
  UDPRoute: streamRouteShape,
  ReferenceGrant: {
    'from!': [{ 'group!': 'string', 'kind!': 'string', 'namespace!': 'string' }, 16],
    'to!': [{ 'group!': 'string', 'kind!': 'string', name: 'string' }, 16],
  },
  BackendTLSPolicy: {
    'targetRefs!': [{ ...typedReferenceShape, sectionName: 'string' }, 16],
    'validation!': {
      'hostname!': exactHostnamePattern,
      caCertificateRefs: [typedReferenceShape, 8],
      wellKnownCACertificates: 'string',
      subjectAltNames: ['any', 5],
    },
    options: 'any',
  },
}

/** A violation of an object's CRD schema. With the reason `Malformed`, and only then, the object is ignored. */
export interface SchemaFault {
  readonly reason: 'Malformed' | 'InvalidName' | 'TooMany' | 'UnknownField'
  readonly path: string
  readonly message: string
}

// Keyed by object identity, so an object must not be modified after it has been checked.
const errorCache = new WeakMap<KubeObject, readonly SchemaFault[]>()

/** Checks an object's name and spec against its CRD's structure. The CEL validation rules are not evaluated. */
export function gatewaySchemaFaults(
  kind: GatewayKind,
  object: KubeObject & { readonly spec?: unknown },
): readonly SchemaFault[] {
  const errors = errorCache.get(object) ?? [
    ...checkNames(object),
    ...checkShape(object.spec, specShapeByKind[kind], 'spec'),
  ]
  errorCache.set(object, errors)
  return errors
}

/**
 * Returns the objects that are not `Malformed`, in order of precedence: oldest first, then by namespace and name. An
 * object without a creation time, as in a manifest, counts as the newest.
 */
export function wellFormed<T extends KubeObject>(kind: GatewayKind, objects: Iterable<T> = []): readonly T[] {
  return [...objects]
    .filter((object) => gatewaySchemaFaults(kind, object).every(({ reason }) => reason !== 'Malformed'))
    .map((object) => ({ object, createdMs: creationTimeMs(object) ?? Number.MAX_VALUE, key: keyOf(object) }))
    .sort((a, b) => a.createdMs - b.createdMs || compareText(a.key, b.key))
    .map(({ object }) => object)
}

function checkNames({ metadata }: KubeObject): readonly SchemaFault[] {
  return (['name', 'namespace'] as const).flatMap((field) => {
    const value = metadata?.[field]
    if (!value || exactHostnamePattern.test(value)) return []
    return {
      reason: 'InvalidName',
      path: `metadata.${field}`,
      message: `expected a lowercase RFC 1123 name, found ${quoteFound(value)}`,
    }
  })
}

function checkShape(value: unknown, shape: Shape, path: string): readonly SchemaFault[] {
  const expect = (isValid: boolean, expected: string): readonly SchemaFault[] => {
    if (isValid) return []
    const found = value === undefined ? 'nothing' : quoteFound(value)
    return [{ reason: 'Malformed', path, message: `expected ${expected}, found ${found}` }]
  }
  if (shape === 'any') return []
  if (shape === 'integer') return expect(Number.isInteger(value) && Number(value) >= 0, 'a non-negative integer')
  if (typeof shape === 'string') return expect(typeof value === shape, `a ${shape}`)
  if (shape instanceof RegExp)
    return expect(typeof value === 'string' && shape.test(value), `a string that matches ${shape.source}`)
  if (Array.isArray(shape)) {
    if (!Array.isArray(value)) return expect(false, 'a list')
    const [itemShape, limit] = shape
    const errors = value.flatMap((item, at) => checkShape(item, itemShape, `${path}[${at}]`))
    if (value.length > limit)
      errors.push({ reason: 'TooMany', path, message: `expected at most ${limit} items, found ${value.length}` })
    return errors
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return expect(false, 'an object')
  return checkFields(value as Record<string, unknown>, shape as Record<string, Shape>, path)
}

function checkFields(
  object: Record<string, unknown>,
  fields: Record<string, Shape>,
  path: string,
): readonly SchemaFault[] {
  const required = Object.keys(fields)
    .filter((name) => name.endsWith('!'))
    .map((name) => name.slice(0, -1))
  const present = Object.keys(object).filter((name) => object[name] !== undefined && !required.includes(name))
  return [...required, ...present].flatMap((name): readonly SchemaFault[] => {
    const shape = Object.hasOwn(fields, name) ? fields[name] : (fields[`${name}!`] ?? fields['*'])
    return shape === undefined
      ? [{ reason: 'UnknownField', path: `${path}.${name}`, message: 'unknown field' }]
      : checkShape(object[name], shape, `${path}.${name}`)
  })
}
