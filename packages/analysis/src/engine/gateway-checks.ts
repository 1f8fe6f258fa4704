// The checks that `explain` makes at a Gateway, apart from matching route rules: listeners, route attachment, source
// ranges, reported status and vendor policies. Each check returns hops (steps of the connection) that fail or are
// `unknownHop`, and nothing if it passes. `context.hasAll(kind)` says whether the input has all objects of that kind.
//
// ingress-ts is Kubewire's controller. Only its Gateways are simulated, so only they have a `nginxModel`. A Gateway's
// parameters are the ConfigMap in its `spec.infrastructure.parametersRef`. The `'route'` argument of a hop names the
// stage of the connection to which the hop belongs.

import { type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import {
  type Condition,
  type GatewayRoute,
  type GatewaySnapshot,
  parentKey,
  type ResolvedGateway,
  type ResolvedListener,
  type ResolvedRoute,
} from '@kubewire/kube-model/gateway'
import type { Model } from '@kubewire/nginx-gen'
import { allowsWholeIpFamily, inferGatewayAccess } from '../input/access.ts'
import { attachedPolicies, routeOrGatewayManifest } from '../input/attached-policies.ts'
import { completenessAdvice } from '../input/completeness.ts'
import { isSpecMandatedReason, placeholderTlsSecretName } from '../input/spec-gateways.ts'
import { isVendorNetworking, vendorAnnotations } from '../input/vendor-objects.ts'
import { rangesContain } from './client.ts'
import { type ExplainContext, missingObjectHop } from './explain-context.ts'
import { failingHop, type Hop, type HopProblem, unknownHop } from './hop.ts'
import { controllerSettingRef, type WebRequest } from './web-request.ts'

/** A Gateway, with the routes that are relevant to one connection. */
export interface ParentGateway {
  readonly gateway: ResolvedGateway
  /** The routes that refer to the Gateway and could take the connection, whether or not the Gateway accepts them. */
  readonly routes: readonly ResolvedRoute[]
  /** The nginx model, if ingress-ts serves the Gateway. */
  readonly nginxModel: Model | undefined
  /** True if routes refer to the Gateway but it is not in the input. */
  readonly isMissingFromInput: boolean
}

/**
 * Returns a hop if the listener cannot carry traffic: it is invalid, is not programmed, or lacks its Gateway,
 * GatewayClass or TLS Secret.
 */
export function checkListener(
  context: ExplainContext,
  { gateway, nginxModel, routes, isMissingFromInput }: ParentGateway,
  listener: ResolvedListener,
): readonly Hop[] {
  if (isMissingFromInput)
    return [
      missingObjectHop(context, 'route', gateway.ref, {
        object: routes[0]?.ref,
        field: 'spec.parentRefs',
        fix: 'correct the reference, or create the Gateway',
      }),
    ]
  const { fault: failure, ref, object } = listener
  // For a controller that is not simulated, trust the error only if every conformant implementation would report it.
  if (failure !== undefined && (nginxModel !== undefined || isSpecMandatedReason(failure.reason))) {
    // The missing ReferenceGrant may exist outside the input.
    const mayHaveGrant = failure.reason === 'RefNotPermitted' && !context.inputHasAll('ReferenceGrant')
    return [
      (mayHaveGrant ? unknownHop : failingHop)('route', {
        what: `listener ${object.name} is invalid: ${failure.message}`,
        object: ref,
        field: failure.path ?? '',
        fix: 'correct the listener',
      }),
    ]
  }
  const secrets = (object.tls?.certificateRefs ?? []).map(({ name, namespace = ref.namespace ?? '' }) => ({
    kind: 'Secret',
    namespace,
    name,
  }))
  // `placeholderTlsSecretName` is a placeholder for a certificate that the implementation provides without a Secret.
  const [missingSecret] = secrets.filter(
    ({ name, namespace }) => name !== placeholderTlsSecretName && !context.snapshot.secrets.get(name, namespace),
  )
  // Report a missing Secret only for a live cluster. If manifest files lack it, cert-manager or a secret store may
  // still create it.
  if (missingSecret !== undefined && context.input.isCluster && context.inputHasAll('Secret', missingSecret.namespace))
    return [
      missingObjectHop(context, 'route', missingSecret, {
        object: ref,
        field: 'spec.listeners',
        fix: 'create the TLS Secret',
      }),
    ]
  const className = gateway.object.spec?.gatewayClassName ?? ''
  const gatewayClass = (context.snapshot as GatewaySnapshot).gatewayClasses?.get(className)
  const knowsAllClasses = context.input.isCluster && context.inputHasAll('GatewayClass')
  if (gatewayClass === undefined && knowsAllClasses)
    return [
      missingObjectHop(
        context,
        'route',
        { kind: 'GatewayClass', name: className },
        { object: gateway.ref, field: 'spec.gatewayClassName', fix: 'use a class that exists' },
      ),
    ]
  return checkGatewayStatus(context, gateway.ref, listener)
}

/** Returns a hop if the Gateway's status says that it, or the listener, is not accepted or not programmed. */
function checkGatewayStatus(
  { snapshot }: ExplainContext,
  gateway: ObjectRef,
  { ref, object }: ResolvedListener,
): readonly Hop[] {
  type Status = { readonly conditions?: readonly Condition[] }
  const { status } = ((snapshot as GatewaySnapshot).gateways?.get(gateway.name, gateway.namespace) ?? {}) as {
    readonly status?: Status & { readonly listeners?: readonly (Status & { readonly name: string })[] }
  }
  const fix = "see the controller's logs"
  const listenerFailure = status?.listeners
    ?.find(({ name }) => name === object.name)
    ?.conditions?.find((one) => one.type === 'Programmed' && one.status === 'False')
  if (listenerFailure !== undefined) {
    const what = `the controller has not programmed listener ${object.name}: ${listenerFailure.message}`
    return [failingHop('route', { what, object: ref, field: 'status.listeners', fix })]
  }
  const unmetConditions = (status?.conditions ?? []).filter(
    (one) => /^(?:Accepted|Programmed)$/.test(one.type) && one.status !== 'True',
  )
  const reportedCondition = unmetConditions.find((one) => one.status === 'False') ?? unmetConditions[0]
  if (reportedCondition === undefined) return []
  const { type, reason, message } = reportedCondition
  const what = `${printRef(gateway)} has ${type}=${reportedCondition.status} (${reason}): ${message}`
  // `ListenersNotValid` may concern other listeners, so this one may still work.
  const isCertain = reportedCondition.status === 'False' && reason !== 'ListenersNotValid'
  return [(isCertain ? failingHop : unknownHop)('route', { what, object: gateway, field: 'status.conditions', fix })]
}

/**
 * Returns a hop for each list of source ranges that denies the client, or might deny it. The lists come from the
 * Gateway's load balancer, the Gateway's parameters and the ConfigMap of ingress-ts.
 *
 * @param hasService - True if the Gateway has a Service. The Service step of `explain` has then already checked the
 * load balancer's ranges.
 */
export function checkSourceRanges(
  { snapshot }: ExplainContext,
  { gateway, nginxModel }: ParentGateway,
  { clientIp, path }: WebRequest,
  hasService: boolean,
): readonly Hop[] {
  const gatewayObject = (snapshot as GatewaySnapshot).gateways?.get(gateway.ref.name, gateway.ref.namespace)
  const [namespace = '', name = ''] = (nginxModel?.options.configMap ?? '').split('/')
  const settings = snapshot.configMaps.get(name, namespace)?.data ?? {}
  const access = gatewayObject && inferGatewayAccess(snapshot, gatewayObject)
  // The Gateway's parameters apply only if ingress-ts serves it.
  const simulatedAccess = nginxModel && access
  // With `satisfy any`, or on an ACME challenge path, nginx may admit a client that the lists would deny.
  const mayBeExempt = simulatedAccess?.satisfiesAny || path.startsWith('/.well-known/acme-challenge/')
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
  const balancerRanges = access && !hasService ? access.loadBalancerRanges : []
  const lists: readonly RangeList[] = [
    {
      object: gateway.ref,
      field: 'spec.infrastructure',
      ranges: balancerRanges,
      isDenylist: false,
      isDenialCertain: true,
    },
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
  return lists.flatMap((list) => rangeListHop(list, clientIp) ?? [])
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
      fix: 'pass it with --from ADDRESS',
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
  return isDenialCertain ? failingHop('route', problem) : unknownHop('route', problem)
}

/**
 * If ingress-ts serves the Gateway, returns an `unknownHop` hop for each authentication setting in the Gateway's
 * parameters, and for `global-auth-url`.
 */
export function unevaluatedAuthHops(
  { snapshot }: ExplainContext,
  { gateway, nginxModel }: ParentGateway,
): readonly Hop[] {
  if (nginxModel === undefined) return []
  const unevaluatedHop = (setting: string, origin: Pick<HopProblem, 'object' | 'field'>): Hop =>
    unknownHop('route', {
      what: `not evaluated: ${setting}, which decides whether the request passes`,
      ...origin,
      fix: 'try the request with credentials',
    })
  return [
    ...inferGatewayAccess(snapshot, gateway.object).authParameterKeys.map((key) =>
      unevaluatedHop(`the Gateway's ${key}`, { object: gateway.ref, field: 'spec.infrastructure.parametersRef' }),
    ),
    ...(nginxModel.settings['global-auth-url']
      ? [unevaluatedHop('global-auth-url', controllerSettingRef(nginxModel, 'global-auth-url'))]
      : []),
  ]
}

/**
 * Returns the hop for a connection that matches no listener. `listenerProtocol` is the listener protocol that the connection
 * needs, such as `HTTPS`.
 */
export function noListenerHop(
  context: ExplainContext,
  parent: ParentGateway,
  { port, protocol, host }: WebRequest,
  listenerProtocol: string,
): Hop {
  const { ref: object, listeners } = parent.gateway
  const vendorListener = listeners.find(
    (one) => one.object.port === port && !/^(?:HTTPS?|TLS|TCP|UDP)$/.test(one.object.protocol),
  )
  if (vendorListener !== undefined && parent.nginxModel === undefined)
    return unknownHop('route', {
      what: `a listener of protocol ${vendorListener.object.protocol} is not evaluated`,
      object,
      field: 'spec.listeners',
      fix: 'try the connection',
    })
  const listenerList = listeners.map((one) => `${one.object.protocol} ${one.object.port} ${one.hostname}`).join(', ')
  // For a TCP or UDP connection, `listenerProtocol` equals `protocol`, and the host plays no part.
  const what = `${printRef(object)} has no ${listenerProtocol} listener on port ${port}${listenerProtocol === protocol ? '' : ` for ${host}`}`
  // If a route for this connection is not accepted, that is the more useful cause.
  return (
    parent.routes.map((route) => checkRouteAttachment(context, parent, route)).find(Boolean) ??
    failingHop('route', {
      what,
      object,
      field: 'spec.listeners',
      message: `${what}; it has ${listenerList}`,
      fix: 'add the listener, or use the protocol and port of one that exists',
    })
  )
}

/** Returns a hop if the Gateway does not accept the route, and undefined otherwise. */
export function checkRouteAttachment(
  context: ExplainContext,
  { gateway, nginxModel }: ParentGateway,
  route: ResolvedRoute,
): Hop | undefined {
  const keys = [gateway, ...gateway.listenerSets].map(({ ref }) => printRef(ref))
  const acceptedConditions = route.parents
    .filter(({ parentRef }) => keys.includes(parentKey(route.ref, parentRef)))
    .flatMap(({ conditions }) => conditions.filter(({ type }) => type === 'Accepted'))
  const failure = acceptedConditions.find(({ status }) => status === 'False')
  if (failure === undefined) return undefined
  const problem = {
    what: `${printRef(route.ref)} is not accepted: ${failure.message}`,
    object: route.ref,
    field: failure.path ?? '',
    fix: "make the route's parentRefs and hostnames fit the listener and its allowedRoutes",
  }
  const bySelector =
    failure.reason === 'NotAllowedByListeners' &&
    gateway.listeners.some(({ object }) => object.allowedRoutes?.namespaces?.from === 'Selector')
  // A namespace selector cannot be evaluated if the labels of the route's Namespace are unknown.
  if (bySelector && context.policies.environment.namespaceLabels(route.ref.namespace ?? '') === undefined)
    return unknownHop('route', {
      ...problem,
      what: `whether the route attaches depends on the labels of Namespace ${route.ref.namespace}`,
      fix: completenessAdvice(context.input, 'Namespace'),
    })
  // For a controller that is not simulated, only a reason that the specification mandates is certain.
  const isCertain = nginxModel !== undefined || isSpecMandatedReason(failure.reason)
  return isCertain ? failingHop('route', problem) : unknownHop('route', problem)
}

/** Returns a failing hop if the route's status says that the Gateway's controller has not accepted it. */
export function checkRouteStatus(route: GatewayRoute | undefined, gateway: ObjectRef): readonly Hop[] {
  const { status } = (route ?? {}) as {
    readonly status?: {
      readonly parents?: readonly {
        readonly parentRef?: { readonly name?: string; readonly namespace?: string }
        readonly conditions?: readonly Condition[]
      }[]
    }
  }
  const acceptedConditions = (status?.parents ?? [])
    .filter(
      ({ parentRef }) =>
        parentRef?.name === gateway.name && (parentRef.namespace ?? route?.metadata?.namespace) === gateway.namespace,
    )
    .flatMap(({ conditions = [] }) => conditions.filter(({ type }) => type === 'Accepted'))
  const [first] = acceptedConditions
  if (route === undefined || first === undefined) return []
  // A route may refer to several listeners of the Gateway. It is rejected only if none of them accepts it.
  const isRejected = acceptedConditions.every((condition) => condition.status === 'False')
  if (!isRejected) return []
  return [
    failingHop('route', {
      what: `the controller has not accepted the route: ${first.message}`,
      object: refOf(route),
      field: 'status.parents',
      fix: 'correct what the message names',
    }),
  ]
}

/**
 * Checks the vendor-specific policies attached to `targets`, which are not evaluated. A policy that looks like access
 * control yields an `unknownHop` hop. Other policies and vendor annotations only add a note.
 */
export function checkVendorPolicies(context: ExplainContext, targets: readonly ObjectRef[]): readonly Hop[] {
  const annotations = targets.flatMap((ref) => vendorAnnotations(routeOrGatewayManifest(context.snapshot, ref)))
  if (annotations.length > 0) context.notes.add(`not evaluated: the annotations ${annotations.join(', ')}`)
  return [...new Set(targets.flatMap((ref) => attachedPolicies(context.input, ref)))]
    .filter(isVendorNetworking)
    .flatMap((policy) => {
      const what = `not evaluated: ${printRef(refOf(policy))}`
      const mayDeny = [policy.kind, ...Object.keys(policy.spec ?? {})].some((key) =>
        /security|auth|access(?!log)|jwt|oidc|rbac/i.test(key ?? ''),
      )
      if (mayDeny)
        return [unknownHop('route', { what, object: refOf(policy), fix: 'check that policy, or try the request' })]
      context.notes.add(what)
      return []
    })
}
