// `kubewire diff` simulates sample requests against an old and a new input (its two sides). This file describes what
// those requests cannot show about Gateway API objects: the objects that are not served, and the limits of the
// comparison. The simulated controller is ingress-ts, Kubewire's reimplementation of ingress-nginx.

import { type KubeObject, keyOf, printRef, refOf } from '@kubewire/kube-model'
import { type GatewayKind, gatewaySchemaFaults } from '@kubewire/kube-model/gateway'
import { gatewayFaults, hasIngressHost } from '@kubewire/nginx-gen/gateway'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printCountAndNames } from '../../input/describe-skipped.ts'
import { servedRules, unhandledParents } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import type { ObservedEffect } from '../report/effect.ts'

// Condition reasons that may only reflect a limitation of ingress-ts.
const unsupportedReasons = [
  'UnsupportedAddress',
  'UnsupportedProtocol',
  'UnsupportedValue',
  'InvalidParameters',
  'InvalidRouteKinds',
  'ProtocolConflict',
]

/**
 * Returns an effect (an entry that is compared between the old and the new input) for each error that keeps an object
 * from being served as written. Missing certificates are assumed to exist. Errors of Ingresses count only if
 * `isMigration` is true, which means that the diff is a migration between Ingress and Gateway API.
 */
export function gatewayErrorEffects(
  { snapshot, translation, model, foreignGateways }: DiffSide,
  isMigration: boolean,
): readonly ObservedEffect[] {
  const { gateways = [], routes = [] } = model.gateway?.resolution ?? {}
  // Each of the three kinds of error has a `fallback`, which says what happens instead.
  const controllerErrors = translation.problems.filter(
    ({ code, severity, object }) =>
      severity === 'error' && (code === 'NGX_GATEWAY' || (isMigration && object.kind === 'Ingress')),
  )
  const parentErrors = routes.flatMap((route) =>
    unhandledParents(snapshot, route).map((parent) => ({
      ...parent,
      object: route.ref,
      fallback: 'it does not attach',
    })),
  )
  const schemaErrors = [...gateways, ...routes].flatMap(({ ref, object }) =>
    gatewaySchemaFaults(ref.kind as GatewayKind, object).map((error) => ({
      ...error,
      object: ref,
      fallback: 'the API server rejects the object',
    })),
  )
  const errors = [...controllerErrors, ...parentErrors, ...schemaErrors]
  // The routes that ingress-ts itself serves. `foreignGateways` are the Gateways of other controllers.
  const managedRoutes = new Set(
    gateways
      .filter(({ ref }) => !foreignGateways.has(printRef(ref)))
      .flatMap(({ listeners }) => listeners.flatMap((listener) => listener.routes.map(({ ref }) => printRef(ref)))),
  )
  // Another controller may support what ingress-ts does not. So ignore `unsupportedReasons` on its Gateways, and
  // unknown kinds of filter or backend (`InvalidKind`) on routes that ingress-ts does not serve.
  const mayWorkOnOtherController = (error: (typeof errors)[number]): boolean => {
    if (!('reason' in error) || foreignGateways.size === 0) return false
    const name = printRef(error.object)
    if (error.object.kind.endsWith('Route')) return error.reason === 'InvalidKind' && !managedRoutes.has(name)
    return foreignGateways.has(name) && unsupportedReasons.includes(error.reason ?? '')
  }
  return errors
    .filter((error) => !mayWorkOnOtherController(error))
    .map(({ object, path, message, fallback }) => ({
      subject: printRef(object),
      question: path,
      answer: `${message}; ${fallback}`,
    }))
}

/**
 * Returns lines for the report's "not compared" list. They name the routes that receive no requests, because an Ingress
 * has their host or their Gateway is not programmed.
 */
export function describeUnservedRoutes({ model }: DiffSide): readonly string[] {
  const hosts = servedRules(model)
    .map(({ hostname }) => hostname)
    .filter((host) => hasIngressHost(model, host))
  return [
    ...lineWithNames(
      'routes for hosts that an Ingress of the new side still serves (remove it to compare them)',
      hosts,
    ),
    // `gatewayFaults` lists the failed status conditions.
    ...gatewayFaults(model)
      .filter(({ type }) => type === 'Programmed')
      .map(({ object, message }) => `the routes of ${printRef(object)}, which are not served: ${message}`),
  ]
}

/** Returns the lines of the "not compared" list that apply when hosts move between Ingresses and routes. */
export function describeMigrationLimits(
  sides: readonly DiffSide[],
  inputs: readonly Input[],
  isMigration: boolean,
): readonly string[] {
  const hasRegex = sides.some(hasRegexPath)
  return [
    "ingress-nginx's defaults, which routes do not have: the 1 MB body limit, the HSTS header and the fallback certificate",
    ...(hasRegex ? ['all requests that a regex matches: regexes are only sampled'] : []),
    ...lineWithNames(
      'regex precedence, URL normalization and defaults of the implementation behind Gateways of another class',
      sides.flatMap(({ foreignGateways }) => [...foreignGateways]),
    ),
    ...lineWithNames(
      'vendor policies and stream routes, which may restore what is listed as lost',
      inputs
        .flatMap(({ objects }) => objects.filter((object) => isStreamRoute(object) || isVendorPolicy(object)))
        .map((one) => printRef(refOf(one))),
    ),
    ...(isMigration
      ? [
          ...lineWithNames(
            'Ingresses of another class (see --ingress-class)',
            sides.flatMap(({ ignoredIngresses }) => ignoredIngresses.map(keyOf)),
          ),
          ...lineWithNames(
            'TCP and UDP services',
            sides.flatMap(({ model }) => model.stream.map(({ port, protocol }) => `${port}/${protocol}`)),
          ),
        ]
      : []),
  ]
}

function hasRegexPath({ model }: DiffSide): boolean {
  if (model.servers.some(({ usesRegex }) => usesRegex)) return true
  const routeRules = (model.gateway?.resolution.routes ?? []).flatMap(({ rules }) => rules)
  return routeRules.some(({ matches }) => matches.some(({ pathType }) => pathType === 'RegularExpression'))
}

function isStreamRoute({ kind }: KubeObject): boolean {
  return /^(TLS|TCP|UDP)Route$/.test(kind ?? '')
}

/**
 * Reports whether an object is a policy that Kubewire does not analyse. A policy is recognized by its `targetRef` or
 * `targetRefs`, and `isAnalysedKind` is true for the kinds that are analysed.
 */
function isVendorPolicy(
  object: KubeObject & { readonly spec?: { readonly targetRef?: unknown; readonly targetRefs?: unknown } },
): boolean {
  const target = object.spec?.targetRef ?? object.spec?.targetRefs
  return target !== undefined && !isAnalysedKind(object)
}

function lineWithNames(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}: ${printCountAndNames(names)}`]
}
