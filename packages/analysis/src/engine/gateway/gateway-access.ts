// Checks a Gateway's source ranges and authentication settings, for `explain`. Each check returns hops with the verdict
// `fails` or `unknown`, and nothing if the client is admitted.
//
// A Gateway's *parameters* are the ConfigMap in its `spec.infrastructure.parametersRef`. Only a Gateway that is served
// by ingress-ts, Kubewire's controller, has an `nginxModel`.

import { type ObjectRef, parseIp, printRef } from '@kubewire/kube-model'
import type { GatewaySnapshot, ResolvedGateway, RouteRule } from '@kubewire/kube-model/gateway'
import type { Model } from '@kubewire/nginx-gen'
import type { GatewayPort } from '@kubewire/nginx-gen/gateway'
import { addressRulesOf } from '@kubewire/nginx-gen/internal'
import { missingSetting, unsimulated } from '../../cluster/doubt-reason.ts'
import { allowsWholeIpFamily, inferGatewayAccess } from '../../input/access.ts'
import { serviceAnnotationsOf } from '../../input/private-balancers.ts'
import { configMapsAt, extensionRefsOf, parametersRefsOf } from '../../input/settings-references.ts'
import { accessControlFields, type FieldLocator } from '../access/access-hops.ts'
import { doubtIfBypassable, trustSettingOf } from '../access/bypass.ts'
import { rangesContain } from '../clients/client.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, type HopProblem, unknownHop } from '../hop.ts'
import { controllerSettingRef, type WebRequest } from '../web/web-request.ts'
import type { ParentGateway } from './gateway-checks.ts'

/**
 * Returns a hop for each list of source ranges that denies the client, or might deny it. The lists come from the
 * Gateway's load balancer, the Gateway's parameters and the ConfigMap of ingress-ts.
 *
 * @param hasService - True if a Service of the input leads to the Gateway. The Service step of `explain` has then already checked the
 * load balancer's ranges.
 */
export function checkSourceRanges(
  context: ExplainContext,
  { gateway, nginxModel }: ParentGateway,
  request: WebRequest,
  hasService: boolean,
): readonly Hop[] {
  const { snapshot } = context
  const { clientIp, path } = request
  const gatewayObject = (snapshot as GatewaySnapshot).gateways?.get(gateway.ref.name, gateway.ref.namespace)
  const [namespace = '', name = ''] = (nginxModel?.options.configMap ?? '').split('/')
  const settings = snapshot.configMaps.get(name, namespace)?.data ?? {}
  const access = gatewayObject && inferGatewayAccess(snapshot, gatewayObject, nginxModel?.options.gateway?.serviceType)
  // The Gateway's parameters apply only if ingress-ts serves it.
  const simulatedAccess = nginxModel && access
  // With `satisfy any`, or on an ACME challenge path, nginx may admit a client that the lists would deny.
  const mayBeExempt = simulatedAccess?.satisfiesAny || isAcmeChallenge(path)
  // A list in the Gateway's parameters replaces the ConfigMap key of the same name.
  const nginxList = (
    key: string,
    gatewayRanges: readonly string[] = [],
  ): Omit<RangeList, 'isDenylist' | 'isDenialCertain'> => {
    if (gatewayRanges.length > 0)
      return { object: gateway.ref, field: 'spec.infrastructure.parametersRef', ranges: gatewayRanges }
    const ranges = (settings[key] ?? '').split(/[\s,]+/).filter(Boolean)
    return { object: { kind: 'ConfigMap', namespace, name }, field: `data.${key}`, ranges }
  }
  // `diff` takes every sign for a list.
  const signs = (hasService ? [] : (access?.rangesByKey ?? [])).filter(
    ([key]) => context.ignoresBypasses || !key.startsWith('nginx.ingress.kubernetes.io/'),
  )
  const isRead = ([key]: (typeof signs)[number]): boolean =>
    key === 'service.beta.kubernetes.io/load-balancer-source-ranges'
      ? key in serviceAnnotationsOf(snapshot, gatewayObject ?? {})
      : context.cluster.gateways().has(printRef(gateway.ref)) && !key.includes('/')
  const certain = context.ignoresBypasses ? signs : signs.filter(isRead)
  const balancerList = {
    object: gateway.ref,
    field: 'spec.infrastructure',
    ranges: (certain.length > 0 ? certain : signs).flatMap(([, ranges]) => ranges),
    isDenylist: false,
    isDenialCertain: certain.length > 0,
  }
  const lists: readonly RangeList[] = [
    {
      ...nginxList('whitelist-source-range', simulatedAccess?.nginxAllowlist),
      isDenylist: false,
      isDenialCertain: !mayBeExempt,
    },
    {
      ...nginxList('denylist-source-range', simulatedAccess?.nginxDenylist),
      isDenylist: true,
      isDenialCertain: !mayBeExempt,
    },
    { ...nginxList('block-cidrs'), isDenylist: true, isDenialCertain: !mayBeExempt },
  ]
  const hopsFor = (ip: WebRequest['clientIp']): readonly Hop[] => lists.flatMap((list) => rangeListHop(list, ip) ?? [])
  const withBypass = (hop: Hop): Hop => {
    if (nginxModel === undefined || hop.verdict !== 'fails') return hop
    const { ports = [], streams = [] } = nginxModel.gateway ?? {}
    const isUsed = (one: Pick<GatewayPort, 'gateway' | 'port'>): boolean =>
      one.port === request.port && printRef(one.gateway) === printRef(gateway.ref)
    const httpPort = ports.find(isUsed)
    const rules = addressRulesOf(nginxModel, httpPort ?? streams.find(isUsed))
    return doubtIfBypassable(context, hop, request, {
      model: nginxModel,
      rules: httpPort ? rules : { ...rules, header: undefined },
      lists: lists.map(({ ranges }) => ranges),
      trustSetting: httpPort && trustSettingOf(httpPort),
      admits: (address, proxy) =>
        [address, ...(proxy && httpPort?.checksPeer ? [proxy] : [])].every((one) => hopsFor(parseIp(one)).length === 0),
    })
  }
  return [rangeListHop(balancerList, clientIp) ?? [], hopsFor(clientIp).map(withBypass)].flat()
}

/** Reports whether a solver's route, which exists only during a challenge, may take a request for this path. */
export function isAcmeChallenge(path: string): boolean {
  return path.startsWith('/.well-known/acme-challenge/')
}

/** An allowlist or denylist of source ranges, with the object and field that configure it. */
interface RangeList extends Pick<HopProblem, 'object' | 'field'> {
  readonly ranges: readonly string[]
  readonly isDenylist: boolean
  /** False if a client that the list denies may still be admitted. */
  readonly isDenialCertain: boolean
}

/** Returns a hop if the list denies the client or might, and undefined if it admits the client. */
function rangeListHop(
  { ranges, isDenylist, isDenialCertain, ...origin }: RangeList,
  clientIp: WebRequest['clientIp'],
): Hop | undefined {
  if (ranges.length === 0 || (!isDenylist && allowsWholeIpFamily(ranges, clientIp))) return undefined
  const rule = isDenylist ? `${ranges.join(', ')} may not connect` : `only ${ranges.join(', ')} may connect`
  if (clientIp === undefined)
    return unknownHop('route', {
      ...origin,
      ranges,
      what: `${rule}, and the client's address is not known`,
      reason: missingSetting({ name: 'from' }),
    })
  const isInRanges = rangesContain(ranges, clientIp.text)
  const isAllowed = isDenylist ? !isInRanges : isInRanges
  if (isAllowed) return undefined
  const problem = {
    ...origin,
    ranges,
    what: `${rule}, and the client is ${clientIp.text}`,
    fix: "allow the client's range",
  }
  return isDenialCertain
    ? failingHop('route', problem)
    : unknownHop('route', { ...problem, reason: unsimulated('exemption from source ranges') })
}

/** Finds what configures an access control of a route: its rule, else its Gateway, else the controller's ConfigMap. */
export function routeFieldLocator(
  { snapshot }: ExplainContext,
  model: Model,
  gateway: ResolvedGateway,
  origin: { readonly object: ObjectRef; readonly field: string },
  rule: RouteRule,
): FieldLocator {
  return (protection) => {
    const { annotationNames, configMapKeys } = accessControlFields[protection]
    const isSetIn = (refs: readonly ObjectRef[]): boolean =>
      configMapsAt(snapshot, refs).some(({ data = {} }) => annotationNames.some((name) => name in data))
    const hasAuthFilter = protection === 'external authentication' && rule.filters?.some((one) => one.externalAuth)
    if (hasAuthFilter || isSetIn(extensionRefsOf(rule, origin.object.namespace))) return origin
    if (isSetIn(parametersRefsOf(gateway.object)))
      return { object: gateway.ref, field: 'spec.infrastructure.parametersRef' }
    const key = configMapKeys.find((one) => String(model.settings[one] ?? '') !== '')
    return key === undefined ? origin : controllerSettingRef(model, key)
  }
}
