// Selects the Ingresses that this controller serves, by class, namespace, `--disable-catch-all` and a check for
// malicious text (`--deep-inspect`). It also defines their order, which decides every conflict between them. Used by
// translation, the webhook and the offline tools.
// Source: ingress-nginx 1.15 internal/ingress/controller/store.

import {
  type ClusterSnapshot,
  compareText,
  creationTimeMs,
  type Ingress,
  type IngressBackend,
  matchesSelector,
  type Problem,
  parseSelector,
  quoteFound,
  refOf,
  type WithProblems,
  withProblems,
} from '@kubewire/kube-model'
import type { NginxProblemCode } from '../../problem-codes.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { memoizeByIdentity } from '../model/once-per-object.ts'

/** The annotation that named an Ingress's class before `spec.ingressClassName` existed. */
export const classAnnotation = 'kubernetes.io/ingress.class'

/**
 * Returns the Ingresses that the controller serves, with a problem for each one of its class that it rejects. They are
 * sorted as in ingress-nginx: oldest first, and then by descending `namespace/name`.
 */
export function selectIngresses(
  snapshot: ClusterSnapshot,
  options: ControllerOptions,
): WithProblems<readonly Ingress[]> {
  const problems: Problem[] = []
  const isServed = createIngressFilter(snapshot, options)
  const selected = [...snapshot.ingresses].filter((ingress) => isServed(ingress, problems))
  return withProblems(selected.sort(compareIngresses), problems)
}

/**
 * Returns a predicate that reports whether an Ingress is served. It adds a problem for a rejected Ingress, but not for
 * one of another class or of an unwatched namespace.
 */
export function createIngressFilter(
  snapshot: ClusterSnapshot,
  options: ControllerOptions,
): (ingress: Ingress, problems: Problem[]) => boolean {
  const hasOwnClass = ownClass(snapshot, options)
  const isWatched = createNamespaceFilter(snapshot, options)
  return (ingress, problems) => {
    if (!hasOwnClass(ingress) || !isWatched(ingress.metadata?.namespace ?? 'default')) return false
    const invalidField =
      options.disableCatchAll && ingress.spec?.defaultBackend !== undefined
        ? { path: 'spec.defaultBackend', message: 'catch-all Ingresses are disabled by --disable-catch-all' }
        : findInvalidField(ingress, options)
    if (invalidField !== undefined) problems.push(rejectionProblem(ingress, invalidField.path, invalidField.message))
    return invalidField === undefined
  }
}

/**
 * Returns a predicate that reports whether an Ingress belongs to this controller's class. The first of these that
 * applies decides:
 *
 * - `spec.ingressClassName`, if the controller can read IngressClasses (`hasIngressClasses`);
 * - the class annotation;
 * - the option `watchWithoutClass`.
 */
export function ownClass(snapshot: ClusterSnapshot, options: ControllerOptions): (ingress: Ingress) => boolean {
  // The IngressClasses that name this controller, and with `classByName` also the one called `options.ingressClass`.
  const ownClassNames = new Set<string>()
  for (const ingressClass of snapshot.ingressClasses) {
    const name = ingressClass.metadata?.name ?? ''
    const spec = (ingressClass as { readonly spec?: { readonly controller?: string } }).spec
    const isNamed = options.classByName && name === options.ingressClass
    if (spec?.controller === options.controllerClass || isNamed) ownClassNames.add(name)
  }
  return (ingress) => {
    const className = ingress.spec?.ingressClassName
    const hasClassName = className !== undefined && className !== null
    if (options.hasIngressClasses && hasClassName) return ownClassNames.has(className)
    const annotation = ingress.metadata?.annotations?.[classAnnotation]
    if (annotation !== undefined) return annotation === options.ingressClass
    return options.watchWithoutClass
  }
}

/** Returns a predicate that reports whether the controller watches a namespace, by name or by labels. */
export function createNamespaceFilter(
  snapshot: ClusterSnapshot,
  options: ControllerOptions,
): (namespace: string) => boolean {
  if (options.watchNamespace !== undefined && options.watchNamespace !== '') {
    return (namespace) => namespace === options.watchNamespace
  }
  const selector = options.watchNamespaceSelector ? parseSelector(options.watchNamespaceSelector) : undefined
  if (selector === undefined) return () => true
  return (namespace) => {
    const object = snapshot.namespaces.get(namespace)
    return object !== undefined && matchesSelector(selector, object.metadata?.labels ?? {})
  }
}

/** Orders Ingresses oldest first, and those of equal age by descending `namespace/name`. */
export function compareIngresses(a: Ingress, b: Ingress): number {
  return compareSortKeys(ingressSortKey(a), ingressSortKey(b))
}

/** The sort key of an Ingress. */
export interface IngressSortKey {
  readonly createdMs: number
  readonly key: string
}

/** Returns the sort key of an Ingress. */
export const ingressSortKey: (ingress: Ingress) => IngressSortKey = memoizeByIdentity((ingress: Ingress) => ({
  createdMs: creationTimeMs(ingress) ?? 0,
  key: `${ingress.metadata?.namespace ?? ''}/${ingress.metadata?.name ?? ''}`,
}))

/** Compares sort keys in the order of `compareIngresses`. */
export function compareSortKeys(a: IngressSortKey, b: IngressSortKey): number {
  return a.createdMs - b.createdMs || compareText(b.key, a.key)
}

// The patterns of ingress-nginx's deep inspection: text that suggests configuration injection or access to sensitive
// files.
const maliciousPatterns: readonly RegExp[] = [
  /alias.*;/s,
  /root.*;/s,
  /\/etc\/(?:passwd|shadow|group|nginx|ingress-controller)/,
  /\/var\/run\/secrets/,
  /_by_lua/,
]

const controlCharacter = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/

/** An invalid field that `findInvalidField` found. */
export interface InvalidField {
  /** The field path, such as `spec.rules[0].host`. */
  readonly path: string
  readonly message: string
}

/**
 * Returns the first host, path or name of an Ingress that is malformed or, with `deepInspect`, looks malicious. Returns
 * `undefined` if there is none.
 */
export function findInvalidField(
  ingress: Ingress,
  options: Pick<ControllerOptions, 'deepInspect'>,
): InvalidField | undefined {
  if (hasOnlySimpleFields(ingress)) return undefined
  for (const { path, text, kind } of fieldsToInspect(ingress)) {
    const message = (reason: string): string =>
      `expected a plain host, path or name, got ${quoteFound(text)}: ${reason}`
    if (text.length > 1024) return { path, message: message('longer than 1024 characters') }
    if (controlCharacter.test(text)) return { path, message: message('holds a control character') }
    if (options.deepInspect && maliciousPatterns.some((pattern) => pattern.test(text))) {
      return { path, message: message('looks like configuration or names a protected file') }
    }
    if (kind === 'host' && !/^(?:\*\.)?[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?$/.test(text)) {
      return { path, message: message('is not a valid host name') }
    }
    if (kind === 'name' && !/^[A-Za-z0-9._-]*$/.test(text))
      return { path, message: message('is not a valid object name') }
  }
  return undefined
}

// A fast path: most Ingresses contain only simple names and paths, which need no further inspection. These patterns are
// stricter than necessary, because an Ingress that fails them is merely inspected in full.
const simpleNamePattern = /^[A-Za-z0-9-]{0,1024}$/
const simpleHostPattern = /^[A-Za-z0-9-]{1,63}(?:\.[A-Za-z0-9-]{1,63}){1,9}(?<![-.])$/
const simplePathPattern = /^\/[A-Za-z0-9-]{0,500}(?:\/[A-Za-z0-9-]{0,500})?$/

function hasOnlySimpleFields({ metadata, spec }: Ingress): boolean {
  if (!simpleNamePattern.test(metadata?.name ?? '') || !simpleNamePattern.test(metadata?.namespace ?? '')) return false
  if (spec?.defaultBackend !== undefined) return false
  for (const { host, http } of spec?.rules ?? []) {
    if (host === undefined || !simpleHostPattern.test(host) || host.startsWith('-')) return false
    for (const { path, backend } of http?.paths ?? []) {
      if (path === undefined || !simplePathPattern.test(path)) return false
      // Of `maliciousPatterns`, only the one for `/etc/…` can match a path that `simplePathPattern` accepts.
      if (path.startsWith('/etc/') || !simpleNamePattern.test(backend?.service?.name ?? '')) return false
      if (!simpleNamePattern.test(backend?.service?.port?.name ?? '')) return false
    }
  }
  return (spec?.tls ?? []).every(
    ({ hosts, secretName }) =>
      simpleNamePattern.test(secretName ?? '') && (hosts ?? []).every((host) => simpleHostPattern.test(host)),
  )
}

interface InspectedField {
  readonly path: string
  readonly text: string
  /** `host` and `name` must also be a valid host name or object name. `text` gets only the general checks. */
  readonly kind: 'host' | 'name' | 'text'
}

function* fieldsToInspect(ingress: Ingress): Iterable<InspectedField> {
  const { metadata, spec } = ingress
  yield { path: 'metadata.name', text: metadata?.name ?? '', kind: 'name' }
  yield { path: 'metadata.namespace', text: metadata?.namespace ?? '', kind: 'name' }
  if (spec?.defaultBackend !== undefined) yield* backendFields('spec.defaultBackend', spec.defaultBackend)
  for (const [i, rule] of (spec?.rules ?? []).entries()) {
    if (rule.host) yield { path: `spec.rules[${i}].host`, text: rule.host, kind: 'host' }
    for (const [j, path] of (rule.http?.paths ?? []).entries()) {
      const field = `spec.rules[${i}].http.paths[${j}]`
      yield { path: `${field}.path`, text: path.path ?? '', kind: 'text' }
      if (path.backend !== undefined) yield* backendFields(`${field}.backend`, path.backend)
    }
  }
  for (const [i, tls] of (spec?.tls ?? []).entries()) {
    for (const host of tls.hosts ?? []) yield { path: `spec.tls[${i}].hosts`, text: host, kind: 'text' }
    yield { path: `spec.tls[${i}].secretName`, text: tls.secretName ?? '', kind: 'text' }
  }
}

function* backendFields(path: string, { service }: IngressBackend): Iterable<InspectedField> {
  yield { path: `${path}.service.name`, text: service?.name ?? '', kind: 'name' }
  yield { path: `${path}.service.port.name`, text: service?.port?.name ?? '', kind: 'name' }
}

function rejectionProblem(ingress: Ingress, path: string, message: string): Problem {
  const code: NginxProblemCode = 'NGX_INGRESS_REFUSED'
  return {
    code,
    severity: 'error',
    object: refOf(ingress, 'Ingress'),
    path,
    message,
    effect: 'rejects',
    fallback: 'the Ingress is rejected; other Ingresses are not affected',
  }
}
