// `kubewire diff` simulates sample requests against the old and the new input (the two "sides"). This file finds the
// changed ingress-nginx and Gateway API settings that can affect access but whose effect no sample request has shown,
// so that the report can list them as not compared.
//
// @kubewire/nginx-gen gives each known annotation and ConfigMap key an `access` value: `harmless` if it cannot affect
// access, or `simulated` if sample requests show its effect. Any other or unknown setting is assumed to affect access.
//
// The `…Values` functions pick the settings to compare as written, by field path or annotation name. A value is only
// tested for equality between the two sides, and `undefined` means that it need not be compared.

import { type ConfigMap, type Ingress, type KubeObject, keyOf, printRef, refOf } from '@kubewire/kube-model'
import type { Gateway, GatewayRoute, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { annotations, settings } from '@kubewire/nginx-gen'
import { listIngressPathRules, nginxAnnotationPrefix } from '../../engine/ingress-rules.ts'
import { isAllowlistKey } from '../../input/access.ts'
import { controllerConfigMaps } from '../../input/find-controller.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { unservedObjects, unsimulatedIngresses } from '../evaluate/entry-points.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import { differingObjects, objectsByName } from '../samples/workloads.ts'
import { type ChangedValues, titledListLines } from './changed-values.ts'
import { compareObjectValues, type ObjectValues } from './object-values.ts'

const accessImpactByAnnotation = new Map(
  annotations.flatMap(({ names, access }) => names.map((name) => [name, access] as const)),
)
const accessImpactBySetting = new Map(Object.entries(settings).map(([key, { access }]) => [key, access] as const))

/**
 * Describes which objects the sample requests did and did not exercise. The two sides are the old and the new input.
 */
interface RequestCoverage {
  /**
   * Reports whether both sides have the object. `diff` already reports the access that an added or removed object opens
   * or cuts, so its Ingress or Gateway class need not be compared.
   */
  isOnBothSides(object: KubeObject): boolean
  /** Reports whether, on either side, the object is not simulated or has a rule that no request matched. */
  isUntested(object: KubeObject): boolean
  /** Reports whether an HTTPRoute, a GRPCRoute or a changed Ingress has a rule that no request matched. */
  hasUnreachedRule(object: KubeObject): boolean
  /**
   * Reports whether both sides have this Gateway and neither has a route for it. Its routes are then presumably defined
   * outside the input, and no sample request reaches its listeners.
   */
  hasRoutesElsewhere(gateway: Gateway): boolean
}

/**
 * Returns the report lines for changed settings whose effect on access was not simulated.
 *
 * @param reachedRules - the names of the rules that matched a sample request
 */
export function unsimulatedChanges(
  sides: readonly [DiffSide, DiffSide],
  reachedRules: ReadonlySet<string>,
): ChangedValues {
  const coverage = buildRequestCoverage(sides, reachedRules)
  const usedConfigMaps = new Set(
    sides
      .flatMap((side) => [side, ...side.otherControllers])
      .flatMap(({ translation: { value } }) => [
        value.options.configMap,
        value.options.tcpServices,
        value.options.udpServices,
      ]),
  )
  const valuesOf = (side: DiffSide): readonly ObjectValues[] => [
    ...[...side.input.snapshot.ingresses].map((ingress) => ingressValues(side, ingress, coverage)),
    ...controllerConfigMapValues(side, usedConfigMaps),
    ...gatewayApiValues(side.input, coverage),
  ]
  const { mayAffectAccess, harmless } = compareObjectValues(
    valuesOf(sides[0]),
    valuesOf(sides[1]),
    sides[0].input.harmlessValues,
  )
  return {
    mayAffectAccess: titledListLines(
      'settings that can affect access, and whose effect is not simulated',
      mayAffectAccess,
    ),
    harmless: titledListLines('settings that are declared harmless', harmless),
    // `suggestedHarmlessPaths` would suggest entries for `diff.harmlessValues`. It is empty, because every value here can affect access.
    suggestedHarmlessPaths: [],
  }
}

function buildRequestCoverage(
  sides: readonly [DiffSide, DiffSide],
  reachedRules: ReadonlySet<string>,
): RequestCoverage {
  const inputs = [sides[0].input, sides[1].input] as const
  const changed = differingObjects(inputs)
  const unreached = new Set(inputs.flatMap((input) => objectsWithUnreachedRules(input, reachedRules, changed)))
  // The objects that a simulated controller rejects, and the Ingresses of other controllers.
  const notSimulated = new Set(
    sides.flatMap((side) => [...unservedObjects(side), ...unsimulatedIngresses(side).map(nameOf)]),
  )
  const gatewaysWithRoutes = new Set(
    inputs.flatMap(({ snapshot }) => gatewayRoutesOf(snapshot).flatMap(parentGatewayKeys)),
  )
  const isOnBothSides = (object: KubeObject): boolean =>
    inputs.every((input) => objectsByName(input).has(nameOf(object)))
  return {
    isOnBothSides,
    hasRoutesElsewhere: (gateway) => isOnBothSides(gateway) && !gatewaysWithRoutes.has(keyOf(gateway)),
    isUntested: (object) => notSimulated.has(nameOf(object)) || unreached.has(nameOf(object)),
    hasUnreachedRule: (object) => unreached.has(nameOf(object)),
  }
}

const nameOf = (object: KubeObject): string => printRef(refOf(object))

function parentGatewayKeys({ metadata, spec }: GatewayRoute): readonly string[] {
  return (spec?.parentRefs ?? []).map(({ name, namespace = metadata?.namespace }) => `${namespace}/${name}`)
}

/**
 * Returns the objects that have a rule that no request matched, among the changed Ingresses and all HTTPRoutes and
 * GRPCRoutes. This happens if no sample matches the rule's regex, or if another rule shadows it.
 */
function objectsWithUnreachedRules(
  { snapshot }: Input,
  reachedRuleIds: ReadonlySet<string>,
  changedObjectsByName: ReadonlyMap<string, unknown>,
): readonly string[] {
  const ofIngresses = listIngressPathRules(
    [...snapshot.ingresses].filter((ingress) => changedObjectsByName.has(nameOf(ingress))),
  )
    // Skip default backends and canaries, because `reachedRuleIds` never lists them as the rule that matched.
    .filter(
      ({ pathType, ingress }) =>
        pathType !== 'default' && ingress.metadata?.annotations?.[`${nginxAnnotationPrefix}canary`] !== 'true',
    )
    // The entries of `reachedRuleIds` are like `Ingress shop/web /path` and `HTTPRoute shop/web spec.rules[0]`.
    .filter(({ ingress, path }) => !reachedRuleIds.has(`${nameOf(ingress)} ${path || '/'}`))
  const ofRoutes = gatewayRoutesOf(snapshot)
    .filter(({ kind }) => kind === 'HTTPRoute' || kind === 'GRPCRoute')
    .filter((route) =>
      route.spec?.rules?.some((_, index) => !reachedRuleIds.has(`${nameOf(route)} spec.rules[${index}]`)),
    )
  return [...ofIngresses.map(({ ingress }) => ingress), ...ofRoutes].map(nameOf)
}

/**
 * Returns the entries that can affect access in ways that were not simulated. Each value is combined with the ConfigMap
 * data or CA certificate that it refers to, so that a change there is detected too.
 */
function unsimulatedValues(
  { snapshot }: Input,
  { metadata }: KubeObject,
  entries: readonly (readonly [key: string, value: unknown])[],
  accessImpactOf: (key: string) => string | undefined,
  isUntested: boolean,
): ObjectValues['values'] {
  // A `simulated` setting still counts if the sample requests missed its object.
  const isUnsimulated = (key: string): boolean =>
    accessImpactOf(key) === 'simulated' ? isUntested : accessImpactOf(key) !== 'harmless'
  const withReferencedData = (value: unknown): unknown => {
    // Any value may be a reference, as `name` or `namespace/name`.
    const [name = '', namespace = metadata?.namespace] = String(value).split('/').reverse()
    const secret = snapshot.secrets.get(name, namespace)?.data
    return [value, snapshot.configMaps.get(name, namespace)?.data, secret?.['ca.crt'], secret?.['ca.crl']]
  }
  return Object.fromEntries(
    entries.filter(([key]) => isUnsimulated(key)).map(([key, value]) => [key, withReferencedData(value)]),
  )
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

/** The filter types whose effect on access the sample requests show. */
const simulatedFilters = ['RequestRedirect', 'CORS']

function gatewayApiValues(input: Input, coverage: RequestCoverage): readonly ObjectValues[] {
  const snapshot: GatewaySnapshot = input.snapshot
  const policies = input.objects.filter(({ kind }) => kind === 'BackendTLSPolicy')
  return [
    ...[...(snapshot.gateways ?? [])].map((gateway) => gatewayValues(input, gateway, coverage)),
    ...gatewayRoutesOf(snapshot).map((route) => routeValues(input, route, coverage)),
    ...policies.map((object) => ({ object, values: { spec: (object as { readonly spec?: unknown }).spec } })),
  ]
}

/**
 * Returns the unsimulated values of the ConfigMap that a Gateway or route (`owner`) refers to. Its keys are the names
 * of ingress-nginx annotations and settings.
 */
function referencedConfigMapValues(
  input: Input,
  owner: KubeObject,
  reference: { readonly kind?: string; readonly name: string } | undefined,
  coverage: RequestCoverage,
): ObjectValues['values'] {
  const configMap =
    reference?.kind === 'ConfigMap'
      ? input.snapshot.configMaps.get(reference.name, owner.metadata?.namespace)
      : undefined
  // `isAllowlistKey` recognizes the other names of source range allowlists, such as `load-balancer-source-ranges`.
  const accessImpactOf = (key: string): string | undefined =>
    accessImpactByAnnotation.get(key) ??
    accessImpactBySetting.get(key) ??
    (isAllowlistKey(key) ? 'simulated' : undefined)
  return unsimulatedValues(
    input,
    owner,
    Object.entries(configMap?.data ?? {}),
    accessImpactOf,
    coverage.isUntested(owner),
  )
}

function gatewayValues(input: Input, object: Gateway, coverage: RequestCoverage): ObjectValues {
  const { gatewayClassName, tls, addresses, infrastructure, listeners = [] } = object.spec ?? {}
  const { default: common, perPort = [] } = tls?.frontend ?? {}
  const caBundles = [common, ...perPort.map((one) => one.tls)]
    .flatMap((one) => one?.validation?.caCertificateRefs ?? [])
    .map(({ name, namespace = object.metadata?.namespace }) => input.snapshot.configMaps.get(name, namespace)?.data)
  const options = listeners.flatMap((listener) => listener.tls?.options ?? [])
  const values = {
    ...referencedConfigMapValues(input, object, infrastructure?.parametersRef, coverage),
    'spec.gatewayClassName': coverage.isOnBothSides(object) ? gatewayClassName : undefined,
    'spec.listeners': coverage.hasRoutesElsewhere(object) ? listeners : undefined,
    'spec.addresses': addresses,
    'spec.tls': tls && [tls, caBundles],
    'spec.infrastructure.annotations': infrastructure?.annotations,
    // A ConfigMap is compared by its contents instead, through `referencedConfigMapValues` above.
    'spec.infrastructure.parametersRef':
      infrastructure?.parametersRef?.kind === 'ConfigMap' ? undefined : infrastructure?.parametersRef,
    'spec.listeners[*].tls.options': options.length > 0 ? options : undefined,
  }
  return { object, values }
}

/** Each filter is compared together with its rule's `matches`, so that moving it to another rule is a change. */
function routeValues(input: Input, object: GatewayRoute, coverage: RequestCoverage): ObjectValues {
  const { rules = [] } = object.spec ?? {}
  const values: Record<string, unknown[]> = {}
  const add = (path: string, value: unknown): void => {
    values[path] = [...(values[path] ?? []), value]
  }
  for (const { matches, filters = [], backendRefs = [] } of rules)
    for (const filter of [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])]) {
      // A rewrite of only the path is simulated too.
      const isSimulated = simulatedFilters.includes(filter.type) || (filter.urlRewrite && !filter.urlRewrite.hostname)
      if (filter.extensionRef?.kind === 'ConfigMap')
        for (const [key, value] of Object.entries(
          referencedConfigMapValues(input, object, filter.extensionRef, coverage),
        ))
          add(key, [matches, value])
      else if (!isSimulated) add(`filters.${filter.type}`, [matches, filter])
    }
  if (coverage.hasUnreachedRule(object)) add('spec.rules', rules)
  return { object, values }
}
