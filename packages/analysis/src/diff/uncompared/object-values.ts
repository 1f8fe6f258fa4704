// Finds changes in object fields and annotations that can affect access, but whose effect `kubewire diff` cannot
// simulate. It compares digests of their values between the old and the new input (the two sides).

import type { KubeObject } from '@kubewire/kube-model'
import { nginxPrefix } from '../../engine/ingress-rules.ts'
import { isReadKind } from '../../input/api-versions.ts'
import { digestOf } from '../../input/digest.ts'
import { nameOfObject } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { vendorAnnotations } from '../../input/vendor-objects.ts'
import { type ChangedValues, changedValues, type DigestsByPath, type NamedDigests } from './changed-values.ts'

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
export function changedObjectValues(
  before: readonly ObjectValues[],
  after: readonly ObjectValues[],
  harmless: readonly string[] | undefined,
): ChangedValues {
  const [removed, added] = [missingFrom(after, before), missingFrom(before, after)]
  const [removedIds, addedIds] = [new Set(removed.map(identityOf)), new Set(added.map(identityOf))]
  const renamed = new Set(
    [...removed, ...added].filter((one) => removedIds.has(identityOf(one)) && addedIds.has(identityOf(one))),
  )
  // Lists the digests of one side. `absent` has the objects that exist only on the other side, which get no values.
  const namedDigestsOf = (
    present: readonly ObjectValues[],
    absent: readonly ObjectValues[],
  ): readonly NamedDigests[] => [
    ...present
      .filter((one) => !renamed.has(one))
      .map(({ object, values }): NamedDigests => [nameOfObject(object), digests(values)]),
    ...absent.filter((one) => !renamed.has(one)).map(({ object }): NamedDigests => [nameOfObject(object), {}]),
  ]
  return changedValues(namedDigestsOf(before, added), namedDigestsOf(after, removed), harmless)
}

/** Returns the `candidates` whose name no object of `side` has. */
function missingFrom(side: readonly ObjectValues[], candidates: readonly ObjectValues[]): readonly ObjectValues[] {
  const names = new Set(side.map(({ object }) => nameOfObject(object)))
  return candidates.filter(({ object }) => !names.has(nameOfObject(object)))
}

/**
 * Returns a digest of an object's kind, namespace, hosts, selector and values. A removed and an added object with the
 * same digest count as one renamed object.
 */
function identityOf({ object, values }: ObjectValues): string {
  const { rules, hostnames, selector } = (object as { spec?: Record<string, unknown> }).spec ?? {}
  const hosts = object.kind === 'Ingress' && Array.isArray(rules) ? rules.map((rule) => rule?.host) : hostnames
  return digestOf([object.kind, object.metadata?.namespace, hosts, selector, values])
}

function digests(values: ObjectValues['values']): DigestsByPath {
  const defined = Object.entries(values).filter(([, value]) => value !== undefined)
  return Object.fromEntries(defined.map(([path, value]) => [path, digestOf(value)]))
}

/** Matches the annotations of other controllers that only tune how an admitted client is served. */
const knownHarmless =
  /timeouts?(?:-\w+)?$|health-?check|health-probe|threshold-count$|success-codes$|body-size$|buffer|affinity|sticky|[/-]tags$|target-type$|cross-zone|connection-draining|access-log|\/load-balance$|\/description$/

/**
 * Compares the annotations of Services, Ingresses, Gateways and routes that a controller may act on.
 *
 * ingress-nginx's annotations on an Ingress are skipped, because they are simulated. Those that match `knownHarmless`
 * are skipped too, unless they contain `auth` or belong to external-dns.
 */
export function foreignAnnotationChanges(before: Input, after: Input): ChangedValues {
  const valuesOf = ({ objects }: Input): readonly ObjectValues[] =>
    objects
      // `isReadKind` checks the API group, which excludes unrelated kinds of the same name, such as a Knative Service.
      .filter((object) => /^(?:Service|Ingress|Gateway|\w+Route)$/.test(object.kind ?? '') && isReadKind(object))
      .map((object) => {
        const { annotations = {} } = object.metadata ?? {}
        const vendorKeys = vendorAnnotations(object).filter(
          (key) => object.kind !== 'Ingress' || !key.startsWith(nginxPrefix),
        )
        const externalDnsKeys = Object.keys(annotations).filter((key) => key.startsWith('external-dns.'))
        const keys = [...vendorKeys.filter((key) => !knownHarmless.test(key) || /auth/.test(key)), ...externalDnsKeys]
        return { object, values: Object.fromEntries(keys.map((key) => [key, annotations[key]])) }
      })
  return changedObjectValues(valuesOf(before), valuesOf(after), before.harmlessValues)
}
