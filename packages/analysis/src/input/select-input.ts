// Applies the command line's `-n` (namespace) and `-l` (label selector) flags to an input: the objects read from
// manifests or a cluster. An input has them both as a list (`objects`) and indexed by kind (`snapshot`).
//
// Only Services, Ingresses and Gateway API routes are filtered. All other kinds are kept, and so are the Services that
// a selected Ingress or route refers to.

import {
  emptySnapshot,
  type Ingress,
  type KubeObject,
  matchesSelector,
  type ObjectRef,
  parseSelector,
  printRef,
  quoteFound,
  refOf,
  snapshotOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds, routeServices } from '@kubewire/kube-model/gateway'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'
import { ArgumentError } from '../errors.ts'
import { gatewayRoutesOf } from './gateway-input.ts'
import type { Input } from './input.ts'

/** A namespace and a label selector. An empty string selects everything. */
export interface InputSelection {
  readonly namespace: string
  readonly selector: string
}

/**
 * Returns the input without the Services, Ingresses and routes that are filtered out. The errors and warnings
 * (`problems`) about the removed Services and Ingresses are dropped too. In the result, `selected.whole` is the
 * unfiltered input, and `selected.holds(ref)` reports whether an object matches the selection. An empty selection
 * returns the input unchanged.
 *
 * @throws ArgumentError when the selector does not parse or nothing is selected
 */
export function selectInput(input: Input, selection: InputSelection): Input {
  return selectInputs([input], selection)[0] ?? input
}

/** Applies `selectInput` to inputs that will be compared. It is enough for one of them to contain a selected object. */
export function selectInputs(inputs: readonly Input[], selection: InputSelection): readonly Input[] {
  if (selection.namespace === '' && selection.selector === '') return inputs
  const isSelected = buildSelectionFilter(selection)
  const selectable = inputs.flatMap(({ snapshot }) => [
    ...snapshot.services,
    ...snapshot.ingresses,
    ...gatewayRoutesOf(snapshot),
  ])
  // With only `-n`, any object in the namespace is enough, even if it is not a Service, Ingress or route.
  const hasNamespaceObjects = selection.selector === '' && inputs.some(({ objects }) => objects.some(isSelected))
  if (!hasNamespaceObjects && !selectable.some(isSelected)) throw nothingSelectedError(selection, selectable)
  return inputs.map((input) => narrowInput(input, selection, isSelected))
}

type IsSelected = (object: KubeObject) => boolean

/** Keeps the selected objects, the Services that they refer to, and all objects of the kinds that are not filtered. */
function narrowInput(input: Input, selection: InputSelection, isSelected: IsSelected): Input {
  const { services, ingresses } = input.snapshot
  const routes = gatewayRoutesOf(input.snapshot).filter(isSelected)
  const referencedServices = new Set([
    ...[...ingresses].filter(isSelected).flatMap(servicesOf),
    ...routes.flatMap(routeServices).map(printRef),
  ])
  const isKept = (object: KubeObject): boolean =>
    !isFilteredKind(object) || isSelected(object) || referencedServices.has(printRef(refOf(object)))
  const kept: GatewaySnapshot = snapshotOf([...services, ...ingresses, ...routes].filter(isKept))
  // A snapshot has one collection per kind, such as `httpRoutes`. If no route of a kind is selected, `kept` lacks
  // that collection, so the original must be overwritten with an empty one. The empty one of any kind will do.
  const emptyCollection = emptySnapshot.ingresses
  const routeCollections = routeKinds.map((kind) => gatewayKinds[kind]).filter((name) => name in input.snapshot)
  const byRef = new Map([...services, ...ingresses].map((object) => [printRef(refOf(object)), object]))
  return {
    ...input,
    objects: input.objects.filter((object) => isKept(withDefaultNamespace(object))),
    snapshot: {
      ...input.snapshot,
      services: kept.services,
      ingresses: kept.ingresses,
      ...Object.fromEntries(routeCollections.map((name) => [name, kept[name] ?? emptyCollection])),
    },
    problems: input.problems.filter((problem) => {
      const object = byRef.get(printRef(problem.object))
      return object === undefined || isKept(object)
    }),
    selected: { whole: input, holds: buildRefFilter(input, selection, isSelected) },
  }
}

/** Reports whether the selection applies to this kind of object. */
function isFilteredKind({ kind }: KubeObject): boolean {
  return ['Service', 'Ingress', ...routeKinds].includes(kind ?? '')
}

function buildSelectionFilter({ namespace, selector }: InputSelection): IsSelected {
  const requirements = parseSelector(selector)
  if (requirements === undefined) {
    throw new ArgumentError(`expected a selector such as app=tea,tier!=test, found ${quoteFound(selector)}`)
  }
  return ({ metadata = {} }) =>
    (namespace === '' || metadata.namespace === namespace) && matchesSelector(requirements, metadata.labels ?? {})
}

/**
 * Returns a function that reports whether a reference names a selected object. For an object that is not in the input,
 * only the namespace is checked.
 */
function buildRefFilter(
  { objects }: Input,
  { namespace }: InputSelection,
  isSelected: IsSelected,
): (ref: ObjectRef) => boolean {
  const objectsByRef = new Map(objects.map(withDefaultNamespace).map((object) => [printRef(refOf(object)), object]))
  return (ref) => {
    const object = objectsByRef.get(printRef(ref))
    return object === undefined ? namespace === '' || ref.namespace === namespace : isSelected(object)
  }
}

/** Returns the Services that an Ingress refers to, as `Service namespace/name`. */
function servicesOf({ metadata, spec }: Ingress): readonly string[] {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((backend) =>
    backend?.service === undefined
      ? []
      : [printRef({ kind: 'Service', namespace: metadata?.namespace ?? '', name: backend.service.name ?? '' })],
  )
}

function nothingSelectedError(
  { namespace, selector }: InputSelection,
  selectable: readonly KubeObject[],
): ArgumentError {
  const namespaces = [...new Set(selectable.map(({ metadata }) => metadata?.namespace ?? ''))].sort()
  const criteria = [
    ...(namespace === '' ? [] : [`of namespace ${quoteFound(namespace)}`]),
    ...(selector === '' ? [] : [`with labels ${quoteFound(selector)}`]),
  ]
  const foundText =
    namespaces.length === 0 ? 'none at all' : `none among ${selectable.length} of namespace ${namespaces.join(', ')}`
  return new ArgumentError(`expected a Service or Ingress ${criteria.join(' ')}, found ${foundText}`)
}
