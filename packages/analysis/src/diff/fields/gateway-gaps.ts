// Describes the limits of comparing Gateway API routes, as lines for the "not compared" list of `kubewire diff`. A side
// is the old or the new input, and its `model` is the nginx configuration that the simulated controller derives from
// it. In a migration between Ingress and Gateway API, only one side has Ingresses.

import { deepEqual, type KubeObject, keyOf, printRef, refOf } from '@kubewire/kube-model'
import { gatewayFaults, hasIngressHost } from '@kubewire/nginx-gen/gateway'
import { routeExceptions, settings } from '@kubewire/nginx-gen/internal'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printCountAndNames } from '../../input/describe-skipped.ts'
import type { Input } from '../../input/input.ts'
import { servedRules } from '../../input/served-routes.ts'
import { controllerConfigMapKeys } from '../evaluate/moved-settings.ts'
import type { DiffSide } from '../evaluate/sides.ts'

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
    'request buffering: routes stream bodies by default, so an application that needs Content-Length, such as Django under WSGI, reads a chunked body as empty; to buffer, add an ExtensionRef with proxy-request-buffering: "on" and a proxy-body-size',
    ...describeRouteExceptions(sides),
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

function describeRouteExceptions(sides: readonly DiffSide[]): readonly string[] {
  const setKeys = sides.flatMap(controllerConfigMapKeys)
  const isDefault = (key: keyof typeof settings): boolean =>
    sides.every(({ model }) => deepEqual(model.settings[key], settings[key].fallback))
  return routeExceptions.flatMap(({ routes, keys, isOnlyForDefault }) => {
    const names = keys.filter((key) => setKeys.includes(key) && (!isOnlyForDefault || isDefault(key))).join(', ')
    return names === '' ? [] : `any further effect of the ConfigMap keys that do not apply to ${routes}: ${names}`
  })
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
