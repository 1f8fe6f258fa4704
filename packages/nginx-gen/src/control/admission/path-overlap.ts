// The admission webhook's check that no other Ingress already defines the same host and path. A `COMPAT` comment marks
// behaviour that exists only to match ingress-nginx.

import { type ClusterSnapshot, type Ingress, keyOf, type ObjectRef, objectKey } from '@kubewire/kube-model'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { withUniqueBackendNames } from '../../read/translate/backend-identity.ts'
import { createCopyTest } from '../../read/translate/canary.ts'
import { createIngressReader } from '../../read/translate/read-ingress.ts'
import type { HostPath } from '../../read/translate/rule-parts.ts'
import { selectIngresses } from '../../read/translate/select.ts'

/** A host and path of an Ingress that `other` defines too. */
interface Overlap {
  readonly host: string
  readonly path: string
  /** The `namespace/name` of the other Ingress. */
  readonly other: string
}

/**
 * Returns an error if another Ingress already serves one of this Ingress's hosts and paths.
 *
 * COMPAT: an Ingress with `canary: "false"` skips the check (controller.go, checkOverlap).
 *
 * @param model - the servers and locations that were translated from `proposedSnapshot`
 * @param proposedSnapshot - the cluster as it would be with `ingress` admitted
 * @param listExisting - lists the overlaps of the Ingress's earlier version, which are no error
 */
export function overlapError(
  model: Model,
  proposedSnapshot: ClusterSnapshot,
  ingress: Ingress,
  options: ControllerOptions,
  listExisting: () => readonly Overlap[] = () => [],
): string | undefined {
  if (canaryAnnotationOf(ingress, options) === 'false') return undefined
  const overlaps = listOverlaps(model, proposedSnapshot, ingress, options)
  if (overlaps.length === 0) return undefined
  const existing = new Set(listExisting().map(describeOverlap))
  return overlaps.map(describeOverlap).find((description) => !existing.has(description))
}

function describeOverlap({ host, path, other }: Overlap): string {
  return `host "${host}" and path "${path}" is already defined in ingress ${other}`
}

/**
 * A canary is compared with the rules of other canaries. Any other Ingress is compared with the translated locations,
 * in which the Prefix path `/a` has become the two locations `/a/` and `= /a`.
 */
export function listOverlaps(
  model: Model,
  proposedSnapshot: ClusterSnapshot,
  ingress: Ingress,
  options: ControllerOptions,
): readonly Overlap[] {
  if (canaryAnnotationOf(ingress, options) === 'true')
    return listCanaryOverlaps(model, proposedSnapshot, ingress, options)
  const servedBy = ingressesByPath(model)
  // Only an Ingress that has no `canary` annotation conflicts.
  const conflicts = ({ namespace, name }: ObjectRef): boolean =>
    objectKey(namespace, name) !== keyOf(ingress) &&
    canaryAnnotationOf(proposedSnapshot.ingresses.get(name, namespace), options) === 'absent'
  return pathsOf(ingress).flatMap(({ host, path }) =>
    (servedBy.get(hostPathKey(host, path)) ?? [])
      .filter(conflicts)
      .map(({ namespace, name }) => ({ host, path, other: objectKey(namespace, name) })),
  )
}

/** A second canary that changes a path is an overlap, because only the first is ever used. */
function listCanaryOverlaps(
  model: Model,
  snapshot: ClusterSnapshot,
  ingress: Ingress,
  options: ControllerOptions,
): readonly Overlap[] {
  const read = createIngressReader({ snapshot, settings: model.settings, options: model.options })
  const all = withUniqueBackendNames(selectIngresses(snapshot, options).value.map((one) => read(one)))
  const isCopy = createCopyTest(all)
  const changes = all
    .filter(({ isCanary }) => isCanary)
    .flatMap((canary) =>
      canary.paths
        .filter((path) => path.location.backend !== '' && !isCopy(path))
        .map((path) => ({ ...path, key: keyOf(canary.ingress) })),
    )
  const changesByPath = Map.groupBy(changes, typedPathKey)
  return changes
    .filter(({ key }) => key === keyOf(ingress))
    .flatMap((own) => (changesByPath.get(typedPathKey(own)) ?? []).filter(({ key }) => key !== own.key))
    .map(({ host, location, key }) => ({ host, path: location.path, other: key }))
}

function typedPathKey({ host, location }: HostPath): string {
  return `${location.pathType} ${hostPathKey(host, location.path)}`
}

/** The Ingresses that use each host and path. The keys come from `hostPathKey`. */
type IngressesByPath = ReadonlyMap<string, readonly ObjectRef[]>

function ingressesByPath(model: Model): IngressesByPath {
  const owners = new Map<string, ObjectRef[]>()
  for (const { host, locations } of model.servers) {
    for (const { route, isDefaultBackend } of locations) {
      if (isDefaultBackend || route.ingress === undefined) continue
      // For the Prefix path `/a`, register both `/a` and `/a/` from the location `= /a`, because another Ingress's rule
      // may have replaced the location `/a/`.
      const isSplit = route.match === 'exact' && route.pathType === 'Prefix' && route.path !== '/'
      for (const path of isSplit ? [route.path, `${route.path}/`] : [route.path]) {
        const hostPath = hostPathKey(host, path)
        owners.set(hostPath, [...(owners.get(hostPath) ?? []), route.ingress])
      }
    }
  }
  return owners
}

/** Lists the host and path of each rule path whose backend is a Service. */
function pathsOf(ingress: Ingress): readonly { readonly host: string; readonly path: string }[] {
  return (ingress.spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).flatMap(({ path, backend }) =>
      backend?.service === undefined ? [] : [{ host: host || catchAllHost, path: path || '/' }],
    ),
  )
}

function hostPathKey(host: string, path: string): string {
  return `${host}\n${path}`
}

function canaryAnnotationOf(ingress: Ingress | undefined, options: ControllerOptions): 'absent' | 'true' | 'false' {
  const value = ingress?.metadata?.annotations?.[`${options.annotationsPrefix}/canary`]
  if (value === undefined) return 'absent'
  // ingress-nginx parses the annotation with Go's `strconv.ParseBool`, which accepts these spellings of true.
  return ['1', 't', 'T', 'true', 'TRUE', 'True'].includes(value) ? 'true' : 'false'
}
