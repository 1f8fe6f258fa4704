// `kubewire diff` simulates sample requests against the old and the new input (the two "sides"). This file finds the
// changed ingress-nginx and Gateway API settings that can affect access but whose effect no sample request has shown,
// so that the report can list them as not compared.
//
// The `…Values` functions pick the settings to compare as written, by field path or annotation name. A value is only
// tested for equality between the two sides, and `undefined` means that it need not be compared.

import { type ConfigMap, type Ingress, keyOf, printRef } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { controllerConfigMaps } from '@kubewire/nginx-gen/internal'
import { nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'
import { listPublications } from '../../engine/web/publications.ts'
import { printObjectRef } from '../../input/environments.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import { accessImpactByAnnotation, accessImpactBySetting, unsimulatedValues } from './access-impact.ts'
import { type ChangedValues, titledListLines } from './compare-digests.ts'
import { gatewayApiValues } from './gateway-settings.ts'
import { withoutMovedValues } from './moved-values.ts'
import { compareObjectValues, type ObjectValues } from './object-values.ts'
import { buildRequestCoverage, type RequestCoverage } from './request-coverage.ts'

/**
 * Returns the report lines for changed settings whose effect on access was not simulated.
 *
 * @param reachedRuleIds - the IDs of the rules that matched a sample request
 */
export function unsimulatedChanges(
  sides: readonly [DiffSide, DiffSide],
  reachedRuleIds: ReadonlySet<string>,
): ChangedValues {
  const coverage = buildRequestCoverage(sides, reachedRuleIds)
  const usedConfigMaps = new Set(
    sides
      .flatMap((side) => [side, ...side.otherControllers])
      .flatMap(({ translation: { value } }) => [
        value.options.configMap,
        value.options.tcpServices,
        value.options.udpServices,
      ]),
  )
  const [oldBackends, newBackends] = sides.map(({ input }) => listClosedBackends(input, coverage))
  const closedBackends = new Set([...(oldBackends ?? [])].filter((name) => newBackends?.has(name)))
  const valuesOf = (side: DiffSide): readonly ObjectValues[] => [
    ...[...side.input.snapshot.ingresses].map((ingress) => ingressValues(side, ingress, coverage)),
    ...controllerConfigMapValues(side, usedConfigMaps),
    ...gatewayApiValues(side.input, coverage),
    ...[...side.input.snapshot.services]
      .filter((object) => closedBackends.has(printObjectRef(object)))
      .map((object) => ({ object, values: { 'spec.selector': object.spec?.selector } })),
  ]
  const [before, after] = [valuesOf(sides[0]), valuesOf(sides[1])]
  const { mayAffectAccess, harmless } = compareObjectValues(
    withoutMovedValues(before, after),
    withoutMovedValues(after, before),
    sides[0].input.harmlessValues,
  )
  return {
    mayAffectAccess: titledListLines(
      'settings that can affect access, and whose effect is not simulated',
      mayAffectAccess,
    ),
    harmless: titledListLines('settings that are declared harmless', harmless),
    // Nothing is suggested for `diff.harmlessValues`, because every value here can affect access.
    suggestedHarmlessPaths: [],
  }
}

/** Returns the Services behind a closed Ingress or route. No request shows which Pods they lead to. */
function listClosedBackends(input: Input, coverage: RequestCoverage): ReadonlySet<string> {
  const closed = [...input.snapshot.ingresses, ...gatewayRoutesOf(input.snapshot)].filter(coverage.isClosed)
  const names = new Set(closed.map(printObjectRef))
  const publications = names.size === 0 ? [] : listPublications(input)
  return new Set(publications.flatMap(({ owner, service }) => (names.has(printRef(owner)) ? printRef(service) : [])))
}

function ingressValues({ input, model }: DiffSide, ingress: Ingress, coverage: RequestCoverage): ObjectValues {
  const prefixes = [nginxAnnotationPrefix, `${model.options.annotationsPrefix}/`]
  const entries = Object.entries(ingress.metadata?.annotations ?? {}).filter(([key]) =>
    prefixes.some((one) => key.startsWith(one)),
  )
  const accessImpactOf = (key: string): string | undefined =>
    accessImpactByAnnotation.get(key.slice(key.indexOf('/') + 1))
  return {
    object: ingress,
    values: {
      ...unsimulatedValues(input, ingress, entries, accessImpactOf, coverage.isUntested(ingress)),
      // A different class means a different load balancer, and only its name suggests which clients can reach it.
      'spec.ingressClassName': coverage.isOnBothSides(ingress) ? classOf(ingress) : undefined,
      'spec.rules': coverage.hasUnreachedRule(ingress) ? ingress.spec?.rules : undefined,
      'spec.defaultBackend': coverage.hasUnreachedRule(ingress) ? ingress.spec?.defaultBackend : undefined,
    },
  }
}

/**
 * Returns the unsimulated values of the controllers' settings ConfigMaps, and of TCP/UDP ConfigMaps that no simulated
 * controller reads.
 *
 * @param usedConfigMaps - the ConfigMaps that a simulated controller reads, as `namespace/name`
 */
function controllerConfigMapValues(
  { input, model }: DiffSide,
  usedConfigMaps: ReadonlySet<string | undefined>,
): readonly ObjectValues[] {
  const all = [...input.snapshot.configMaps]
  const settingsMaps = new Set([
    ...controllerConfigMaps(input.snapshot),
    ...all.filter((one) => keyOf(one) === model.options.configMap),
  ])
  const streamMaps = all.filter((one) => /(?:tcp|udp)-services$|ingress-(?:nginx|ts).*-(?:tcp|udp)$/.test(keyOf(one)))
  const configMapValues = (object: ConfigMap): ObjectValues => {
    const entries = Object.entries(object.data ?? {})
    const isUntested = !usedConfigMaps.has(keyOf(object))
    return {
      object,
      values: unsimulatedValues(input, object, entries, (key) => accessImpactBySetting.get(key), isUntested),
    }
  }
  return [...settingsMaps, ...streamMaps.filter((one) => !usedConfigMaps.has(keyOf(one)))].map(configMapValues)
}
