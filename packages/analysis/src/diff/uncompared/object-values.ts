// Values of objects that can affect access and that no simulation shows, compared as they are written.

import { groupBy, type KubeObject } from '@kubewire/kube-model'
import { nginx } from '../../engine/ingress-rules.ts'
import { isReadKind } from '../../input/api-versions.ts'
import { digestOf } from '../../input/digest.ts'
import { nameOfObject } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { vendorAnnotations } from '../../input/vendor-objects.ts'
import { type ChangedValues, changedValues, type Valued } from './changed-values.ts'

/** An object with those values, by the name under which a team can declare them harmless. */
export interface ObjectValues {
  readonly object: KubeObject
  readonly values: { readonly [path: string]: unknown }
}

/** An object that comes or goes is compared with one that has no values, and one that is renamed with its former self. */
export function changedObjectValues(
  before: readonly ObjectValues[],
  after: readonly ObjectValues[],
  harmless: readonly string[] | undefined,
): ChangedValues {
  const [old, now] = [before, after].map((all) => groupBy(all, ({ object }) => nameOfObject(object)))
  const identityOf = ({ object, values }: ObjectValues): string => {
    const { rules, hostnames, selector } = (object as { spec?: Record<string, unknown> }).spec ?? {}
    const hosts = object.kind === 'Ingress' && Array.isArray(rules) ? rules.map((rule) => rule?.host) : hostnames
    return digestOf([object.kind, object.metadata?.namespace, hosts, selector, values])
  }
  const alone = (all: readonly ObjectValues[], others: typeof old): readonly ObjectValues[] =>
    all.filter(({ object }) => !others?.has(nameOfObject(object)))
  const [removed, added] = [alone(before, now), alone(after, old)]
  const [gone, come] = [new Set(removed.map(identityOf)), new Set(added.map(identityOf))]
  const renamed = new Set(
    [...removed, ...added].filter((one) => gone.has(identityOf(one)) && come.has(identityOf(one))),
  )
  const valued = (own: readonly ObjectValues[], absent: readonly ObjectValues[]): readonly Valued[] => [
    ...own
      .filter((one) => !renamed.has(one))
      .map(({ object, values }): Valued => [nameOfObject(object), digests(values)]),
    ...absent.filter((one) => !renamed.has(one)).map(({ object }): Valued => [nameOfObject(object), {}]),
  ]
  return changedValues(valued(before, added), valued(after, removed), harmless)
}

function digests(values: ObjectValues['values']): Valued[1] {
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given.map(([path, value]) => [path, digestOf(value)]))
}

/** The ends of other controllers' annotations that only tune what a client gets once it is in. */
const knownHarmless =
  /timeouts?(?:-\w+)?$|health-?check|health-probe|threshold-count$|success-codes$|body-size$|buffer|affinity|sticky|[/-]tags$|target-type$|cross-zone|connection-draining|access-log|\/load-balance$|\/description$/

/** The annotations of Services, Ingresses, Gateways and routes that ingress-nginx does not read. */
export function foreignAnnotationChanges(before: Input, after: Input): ChangedValues {
  const valuesOf = ({ objects }: Input): readonly ObjectValues[] =>
    objects
      .filter((object) => /^(?:Service|Ingress|Gateway|\w+Route)$/.test(object.kind ?? '') && isReadKind(object))
      .map((object) => {
        const { annotations = {} } = object.metadata ?? {}
        const acted = vendorAnnotations(object).filter((key) => object.kind !== 'Ingress' || !key.startsWith(nginx))
        const published = Object.keys(annotations).filter((key) => key.startsWith('external-dns.'))
        const keys = [...acted.filter((key) => !knownHarmless.test(key) || /auth/.test(key)), ...published]
        return { object, values: Object.fromEntries(keys.map((key) => [key, annotations[key]])) }
      })
  return changedObjectValues(valuesOf(before), valuesOf(after), before.harmlessValues)
}
