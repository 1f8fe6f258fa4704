// Compares the objects that charts render only behind a test for a custom API. It is not known whether they are
// deployed, so they are not simulated. Only the fields that can affect access are compared.

import { groupBy, type KubeObject } from '@kubewire/kube-model'
import { gatewayGroup } from '@kubewire/kube-model/gateway'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'
import { leafDigests } from '../../input/digest.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { hasUnsimulatedEffect } from '../../input/vendor-objects.ts'
import { type DigestsByPath, matchesPathSuffix, type NamedDigests } from './changed-values.ts'
import { releaseFields, tuningAnnotations } from './harmless-fields.ts'
import { comparableContentOf } from './not-modelled.ts'
import { comparedVendorAnnotations } from './object-values.ts'
import { buildPodLabelFilter } from './selected-labels.ts'

const harmlessFields = [...releaseFields, ...tuningAnnotations, 'timeouts.*']

/** What decides, on both sides, whether a field can affect access. */
interface FieldRules {
  readonly harmlessValues: readonly string[]
  readonly maySelectBy: (key: string, value: unknown) => boolean
}

/** Returns the digests of the guarded fields on each side. */
export function guardedDigests(before: Input, after: Input): readonly [NamedDigests[], NamedDigests[]] {
  const oldNames = new Set((before.guardedObjects ?? []).map(printObjectRef))
  const unguardedNames = new Set(after.guardedObjects ? after.objects.map(printObjectRef) : [])
  const isNew = (object: KubeObject): boolean =>
    !oldNames.has(printObjectRef(object)) && !unguardedNames.has(printObjectRef(object))
  const newObjects = (after.guardedObjects ?? []).filter((object) => !(isNew(object) && isHarmlessToAdd(object)))
  const oldObjects = before.guardedObjects ?? []
  if (oldObjects.length + newObjects.length === 0) return [[], []]
  const allObjects = [before, after].flatMap(({ objects, guardedObjects = [] }) => [...objects, ...guardedObjects])
  const rules = { harmlessValues: before.harmlessValues ?? [], maySelectBy: buildPodLabelFilter(allObjects) }
  return [digestsOf(oldObjects, before, rules), digestsOf(newObjects, after, rules)]
}

/** A workload or an internal Service, such as one for metrics, neither exposes nor cuts anything. */
function isHarmlessToAdd(object: KubeObject): boolean {
  const { type = 'ClusterIP', externalIPs } =
    (object as { spec?: { type?: unknown; externalIPs?: unknown } }).spec ?? {}
  const isInternalService = object.kind === 'Service' && type === 'ClusterIP' && externalIPs === undefined
  return !hasUnsimulatedEffect(object) && (isInternalService || podTemplateOf(object) !== undefined)
}

function digestsOf(guarded: readonly KubeObject[], { objects }: Input, rules: FieldRules): NamedDigests[] {
  const unguardedByName = groupBy(objects, printObjectRef)
  return guarded.flatMap((object): NamedDigests[] => {
    const name = printObjectRef(object)
    // A field that is the same without the guard is compared there.
    const unguarded = (unguardedByName.get(name) ?? []).map((one) => accessDigestsOf(one, rules))
    const harmless = hasUnsimulatedEffect(object) ? rules.harmlessValues : harmlessFields
    const entries = Object.entries(accessDigestsOf(object, rules))
      .filter(([path, digest]) => !unguarded.some((other) => other[path] === digest))
      .filter(([path]) => !harmless.some((pattern) => matchesPathSuffix(path, pattern)))
    const decidesAccess = true
    return entries.length === 0 ? [] : [[name, Object.fromEntries(entries), decidesAccess]]
  })
}

function accessDigestsOf(object: KubeObject, { harmlessValues, maySelectBy }: FieldRules): DigestsByPath {
  const { apiVersion = '', kind = '', metadata, ...content } = object
  if (hasUnsimulatedEffect(object)) return leafDigests(comparableContentOf(object))
  const pod = podTemplateOf(object)
  if (pod !== undefined) {
    const { containers, hostNetwork } = pod.spec ?? {}
    const ports = Array.isArray(containers) ? containers.map((container) => ({ ports: container?.ports })) : undefined
    const labels = Object.entries(pod.metadata?.labels ?? {}).filter(([key, value]) => maySelectBy(key, value))
    return leafDigests({
      spec: {
        template: { metadata: { labels: Object.fromEntries(labels) }, spec: { containers: ports, hostNetwork } },
      },
    })
  }
  const isNetworking = ['Service', 'Ingress', 'NetworkPolicy'].includes(kind) || apiVersion.startsWith(gatewayGroup)
  if (!isNetworking) return {}
  const reviewed = kind === 'NetworkPolicy' ? {} : comparedVendorAnnotations(object)
  const annotations = Object.entries(metadata?.annotations ?? {}).filter(([key]) =>
    Object.hasOwn(reviewed, key)
      ? !harmlessValues.some((pattern) => matchesPathSuffix(key, pattern))
      : kind === 'Ingress' && (key.startsWith(nginxAnnotationPrefix) || key === 'kubernetes.io/ingress.class'),
  )
  return leafDigests({
    ...content,
    ...(annotations.length > 0 && { metadata: { annotations: Object.fromEntries(annotations) } }),
  })
}
