// The admission webhook's check that no other Ingress already defines the same host and path. admit-ingress.ts calls
// it. A `COMPAT` comment marks behaviour that exists only to match ingress-nginx.

import { type ClusterSnapshot, type Ingress, keyOf, type ObjectRef, objectKey, refOf } from '@kubewire/kube-model'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { selectIngresses } from '../../read/translate/select.ts'

/**
 * Returns an error if another Ingress already serves one of this Ingress's hosts and paths. A canary is compared with
 * the rules of other canaries. Any other Ingress is compared with the translated locations, in which the Prefix path
 * `/a` has become the two locations `/a/` and `= /a`.
 *
 * COMPAT: an Ingress with `canary: "false"` skips the check (controller.go, checkOverlap).
 *
 * @param model - the servers and locations that were translated from `proposedSnapshot`
 * @param proposedSnapshot - the cluster as it would be with `ingress` admitted
 */
export function overlapError(
  model: Model,
  proposedSnapshot: ClusterSnapshot,
  ingress: Ingress,
  options: ControllerOptions,
): string | undefined {
  const canaryValue = canaryAnnotationOf(ingress, options)
  if (canaryValue === 'false') return undefined
  const isCanary = canaryValue === 'true'
  const servedBy = isCanary ? canariesByPath(proposedSnapshot, ingress, options) : ingressesByPath(model)
  // A canary conflicts with another canary. Any other Ingress conflicts only with one that has no `canary` annotation.
  const conflicts = ({ namespace, name }: ObjectRef): boolean => {
    if (objectKey(namespace, name) === keyOf(ingress)) return false
    return isCanary || canaryAnnotationOf(proposedSnapshot.ingresses.get(name, namespace), options) === 'absent'
  }
  for (const { host, path } of pathsOf(ingress)) {
    const other = servedBy.get(hostPathKey(host, path))?.find(conflicts)
    if (other !== undefined)
      return `host "${host}" and path "${path}" is already defined in ingress ${objectKey(other.namespace, other.name)}`
  }
  return undefined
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

/**
 * Lists the other canary Ingresses by host and path. A second canary for a path is an overlap, because only the first
 * is ever used.
 */
function canariesByPath(
  proposedSnapshot: ClusterSnapshot,
  ingress: Ingress,
  options: ControllerOptions,
): IngressesByPath {
  const owners = new Map<string, ObjectRef[]>()
  for (const other of selectIngresses(proposedSnapshot, options).value) {
    if (keyOf(other) === keyOf(ingress) || canaryAnnotationOf(other, options) !== 'true') continue
    for (const { host, path } of pathsOf(other)) owners.set(hostPathKey(host, path), [refOf(other, 'Ingress')])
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
