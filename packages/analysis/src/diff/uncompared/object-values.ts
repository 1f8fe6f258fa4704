// Finds changes in object fields and annotations that can affect access, but whose effect `kubewire diff` cannot
// simulate. It compares digests of their values between the old and the new input (the two sides).

import type { KubeObject } from '@kubewire/kube-model'
import { nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { digestOf } from '../../input/digest.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { vendorAnnotations } from '../../input/vendor-annotations.ts'
import { type ChangedValues, compareDigests, type DigestsByPath, type NamedDigests } from './changed-values.ts'

/**
 * An object and the values to compare. Each key is a field path or annotation name, which a user can list under
 * `diff.harmlessValues` in kubewire.yaml to ignore its changes.
 */
export interface ObjectValues {
  readonly object: KubeObject
  readonly values: { readonly [path: string]: unknown }
}

/**
 * Compares the values of the objects on both sides. An added or removed object is compared with one that has no values.
 * An object that was only renamed is not a change.
 */
export function compareObjectValues(
  before: readonly ObjectValues[],
  after: readonly ObjectValues[],
  harmlessPatterns: readonly string[] | undefined,
): ChangedValues {
  const removed = onlyIn(before, after)
  const added = onlyIn(after, before)
  const [removedKeys, addedKeys] = [new Set(removed.map(renameDetectionKey)), new Set(added.map(renameDetectionKey))]
  const renamed = new Set(
    [...removed, ...added].filter(
      (one) => removedKeys.has(renameDetectionKey(one)) && addedKeys.has(renameDetectionKey(one)),
    ),
  )
  const isNotRenamed = (one: ObjectValues): boolean => !renamed.has(one)
  const withValues = ({ object, values }: ObjectValues): NamedDigests => [printObjectRef(object), digestValues(values)]
  const withoutValues = ({ object }: ObjectValues): NamedDigests => [printObjectRef(object), {}]
  return compareDigests(
    [...before.filter(isNotRenamed).map(withValues), ...added.filter(isNotRenamed).map(withoutValues)],
    [...after.filter(isNotRenamed).map(withValues), ...removed.filter(isNotRenamed).map(withoutValues)],
    harmlessPatterns,
  )
}

/** Returns the objects of `side` whose name no object of `otherSide` has. */
function onlyIn(side: readonly ObjectValues[], otherSide: readonly ObjectValues[]): readonly ObjectValues[] {
  const otherNames = new Set(otherSide.map(({ object }) => printObjectRef(object)))
  return side.filter(({ object }) => !otherNames.has(printObjectRef(object)))
}

/**
 * Returns a digest of an object's kind, namespace, hosts, selector and values. A removed and an added object with the
 * same digest count as one renamed object.
 */
function renameDetectionKey({ object, values }: ObjectValues): string {
  const { rules, hostnames, selector } = (object as { spec?: Record<string, unknown> }).spec ?? {}
  const hosts = object.kind === 'Ingress' && Array.isArray(rules) ? rules.map((rule) => rule?.host) : hostnames
  return digestOf([object.kind, object.metadata?.namespace, hosts, selector, values])
}

function digestValues(values: ObjectValues['values']): DigestsByPath {
  const defined = Object.entries(values).filter(([, value]) => value !== undefined)
  return Object.fromEntries(defined.map(([path, value]) => [path, digestOf(value)]))
}

/** Matches the annotations of other controllers that only tune how an admitted client is served. */
const tuningAnnotationPattern =
  /timeouts?(?:-\w+)?$|health-?check|health-probe|threshold-count$|success-codes$|body-size$|buffer|affinity|sticky|[/-]tags$|target-type$|cross-zone|connection-draining|access-log|\/load-balance$|\/description$/

/** Compares the annotations of Services, Ingresses, Gateways and routes that a controller may act on. */
export function vendorAnnotationChanges(before: Input, after: Input): ChangedValues {
  const valuesOf = ({ objects }: Input): readonly ObjectValues[] =>
    objects
      // `isAnalysedKind` checks the API group, which excludes unrelated kinds of the same name, such as a Knative
      // Service.
      .filter((object) => /^(?:Service|Ingress|Gateway|\w+Route)$/.test(object.kind ?? '') && isAnalysedKind(object))
      .map((object) => ({ object, values: comparedVendorAnnotations(object) }))
  return compareObjectValues(valuesOf(before), valuesOf(after), before.harmlessValues)
}

/**
 * Returns the annotations to compare. ingress-nginx's annotations on an Ingress are skipped, because they are
 * simulated. Those that match `tuningAnnotationPattern` are skipped too, unless they contain `auth` or belong to
 * external-dns.
 */
export function comparedVendorAnnotations(object: KubeObject): ObjectValues['values'] {
  const { annotations = {} } = object.metadata ?? {}
  const isSimulated = (key: string): boolean => object.kind === 'Ingress' && key.startsWith(nginxAnnotationPrefix)
  const isHarmless = (key: string): boolean => tuningAnnotationPattern.test(key) && !/auth/.test(key)
  const vendorKeys = vendorAnnotations(object).filter((key) => !isSimulated(key) && !isHarmless(key))
  const externalDnsKeys = Object.keys(annotations).filter((key) => key.startsWith('external-dns.'))
  return Object.fromEntries([...vendorKeys, ...externalDnsKeys].map((key) => [key, annotations[key]]))
}
