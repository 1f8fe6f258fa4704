// Selects the Ingresses that this controller serves, by class, namespace, `--disable-catch-all` and a check for
// malicious text (`--deep-inspect`). It also defines their order, which decides every conflict between them.
// Source: ingress-nginx 1.15 internal/ingress/controller/store.

import {
  type ClusterSnapshot,
  compareText,
  creationTimeMs,
  type Ingress,
  matchesSelector,
  type Problem,
  parseSelector,
  refOf,
  type WithProblems,
  withProblems,
} from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { NginxProblemCode } from '../../problem-codes.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { findInvalidField } from './inspect-ingress.ts'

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
    // The API server sets this label, so a manifest need not have it.
    const labels = { ...object?.metadata?.labels, 'kubernetes.io/metadata.name': namespace }
    return object !== undefined && matchesSelector(selector, labels)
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
