// What stops a connection at a Gateway before any rule: listeners, attachment, reported status and vendor policies.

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
import { admitsAll, gatewayAccess } from '../input/access.ts'
import { attachedPolicies, writtenTarget } from '../input/attached-policies.ts'
import { howToKnow } from '../input/knows.ts'
import { isSpecReason, vendorCertificate } from '../input/spec-gateways.ts'
import { isVendorNetworking, vendorAnnotations } from '../input/vendor-objects.ts'
import { isListed } from './client.ts'
import { settingOf, type WebRequest } from './entrance.ts'
import { fails, type Hop, type Trouble, unknown } from './hop.ts'
import { missing, type Scene } from './scene.ts'

/** A Gateway, as one connection meets it. */
export interface Parent {
  readonly gateway: ResolvedGateway
  /** Those that name it and may take the connection, attached or not. */
  readonly routes: readonly ResolvedRoute[]
  /** Set if ingress-ts serves it. */
  readonly model: Model | undefined
  readonly isAssumed: boolean
}

/** A hop if the listener carries no traffic. */
export function listenerHops(
  scene: Scene,
  { gateway, model, routes, isAssumed }: Parent,
  listener: ResolvedListener,
): readonly Hop[] {
  if (isAssumed)
    return [
      missing(scene, 'route', gateway.ref, {
        object: routes[0]?.ref,
        field: 'spec.parentRefs',
        fix: 'correct the reference, or create the Gateway',
      }),
    ]
  const { fault, ref, object } = listener
  if (fault !== undefined && (model !== undefined || isSpecReason(fault.reason))) {
    const isOpen = fault.reason === 'RefNotPermitted' && !scene.knows('ReferenceGrant')
    return [
      (isOpen ? unknown : fails)('route', {
        what: `listener ${object.name} is invalid: ${fault.message}`,
        object: ref,
        field: fault.path ?? '',
        fix: 'correct the listener',
      }),
    ]
  }
  const secrets = (object.tls?.certificateRefs ?? []).map(({ name, namespace = ref.namespace ?? '' }) => ({
    kind: 'Secret',
    namespace,
    name,
  }))
  const [absent] = secrets.filter(
    ({ name, namespace }) => name !== vendorCertificate && !scene.snapshot.secrets.get(name, namespace),
  )
  // In files, cert-manager or a secret store may still create it.
  if (absent !== undefined && scene.input.isCluster && scene.knows('Secret', absent.namespace))
    return [missing(scene, 'route', absent, { object: ref, field: 'spec.listeners', fix: 'create the TLS Secret' })]
  const className = gateway.object.spec?.gatewayClassName ?? ''
  if (
    scene.input.isCluster &&
    scene.knows('GatewayClass') &&
    !(scene.snapshot as GatewaySnapshot).gatewayClasses?.get(className)
  )
    return [
      missing(
        scene,
        'route',
        { kind: 'GatewayClass', name: className },
        { object: gateway.ref, field: 'spec.gatewayClassName', fix: 'use a class that exists' },
      ),
    ]
  return statusHops(scene, gateway.ref, listener)
}

/** What the controller itself has written about the Gateway and the listener. */
function statusHops({ snapshot }: Scene, gateway: ObjectRef, { ref, object }: ResolvedListener): readonly Hop[] {
  type Status = { readonly conditions?: readonly Condition[] }
  const { status } = ((snapshot as GatewaySnapshot).gateways?.get(gateway.name, gateway.namespace) ?? {}) as {
    readonly status?: Status & { readonly listeners?: readonly (Status & { readonly name: string })[] }
  }
  const fix = "see the controller's logs"
  const ofListener = status?.listeners
    ?.find(({ name }) => name === object.name)
    ?.conditions?.find((one) => one.type === 'Programmed' && one.status === 'False')
  if (ofListener !== undefined) {
    const what = `the controller has not programmed listener ${object.name}: ${ofListener.message}`
    return [fails('route', { what, object: ref, field: 'status.listeners', fix })]
  }
  const open = (status?.conditions ?? []).filter(
    (one) => /^(?:Accepted|Programmed)$/.test(one.type) && one.status !== 'True',
  )
  const reported = open.find((one) => one.status === 'False') ?? open[0]
  if (reported === undefined) return []
  const { type, reason, message } = reported
  const what = `${printRef(gateway)} has ${type}=${reported.status} (${reason}): ${message}`
  // With this reason, the other listeners may work.
  const isCertain = reported.status === 'False' && reason !== 'ListenersNotValid'
  return [(isCertain ? fails : unknown)('route', { what, object: gateway, field: 'status.conditions', fix })]
}

/**
 * A hop if source ranges may deny the client: those of the Gateway's load balancer, of its parameters, or of ingress-ts's ConfigMap.
 *
 * @param hasService - the Service hop has already applied the ranges of the load balancer
 */
export function sourceRangeHops(
  { snapshot }: Scene,
  { gateway, model }: Parent,
  { clientIp, path }: WebRequest,
  hasService: boolean,
): readonly Hop[] {
  const written = (snapshot as GatewaySnapshot).gateways?.get(gateway.ref.name, gateway.ref.namespace)
  const [namespace = '', name = ''] = (model?.options.configMap ?? '').split('/')
  const settings = snapshot.configMaps.get(name, namespace)?.data ?? {}
  const access = written && gatewayAccess(snapshot, written)
  const own = model && access
  // Another check or the rule may admit a client that is not listed.
  const mayBeExempt = own?.satisfiesAny || path.startsWith('/.well-known/acme-challenge/')
  const lists = [
    {
      object: gateway.ref,
      field: 'spec.infrastructure',
      isDeny: false,
      isCertain: true,
      ranges: access && !hasService ? access.ranges : [],
    },
    ...Object.entries({
      'whitelist-source-range': own?.allowed,
      'denylist-source-range': own?.denied,
      'block-cidrs': undefined,
    }).map(([key, ofGateway = []]) => {
      const isDeny = key !== 'whitelist-source-range'
      const list =
        ofGateway.length > 0
          ? { object: gateway.ref, field: 'spec.infrastructure.parametersRef', ranges: ofGateway }
          : {
              object: { kind: 'ConfigMap', namespace, name },
              field: `data.${key}`,
              ranges: (settings[key] ?? '').split(/[\s,]+/).filter(Boolean),
            }
      return { ...list, isDeny, isCertain: !mayBeExempt }
    }),
  ]
  return lists.flatMap(({ ranges, isDeny, isCertain, ...place }) => {
    if (ranges.length === 0 || (!isDeny && admitsAll(ranges, clientIp))) return []
    const rule = `${isDeny ? '' : 'only '}${ranges.join(', ')} may ${isDeny ? 'not ' : ''}connect`
    if (clientIp === undefined)
      return unknown('route', {
        ...place,
        ranges,
        what: `${rule}, and the client's address is not known`,
        fix: 'pass it with --from ADDRESS',
      })
    return isListed(ranges, clientIp.text) === isDeny
      ? (isCertain ? fails : unknown)('route', {
          ...place,
          ranges,
          what: `${rule}, and the client is ${clientIp.text}`,
          fix: "allow the client's range",
        })
      : []
  })
}

/** A hop if the Gateway's parameters or ingress-ts's ConfigMap ask for authentication. */
export function authenticationHops({ snapshot }: Scene, { gateway, model }: Parent): readonly Hop[] {
  if (model === undefined) return []
  const doubt = (setting: string, place: Pick<Trouble, 'object' | 'field'>): Hop =>
    unknown('route', {
      what: `not evaluated: ${setting}, which decides whether the request passes`,
      ...place,
      fix: 'try the request with credentials',
    })
  return [
    ...gatewayAccess(snapshot, gateway.object).authentication.map((key) =>
      doubt(`the Gateway's ${key}`, { object: gateway.ref, field: 'spec.infrastructure.parametersRef' }),
    ),
    ...(model.settings['global-auth-url'] ? [doubt('global-auth-url', settingOf(model, 'global-auth-url'))] : []),
  ]
}

/** The hop for a connection that no listener takes. */
export function noListener(scene: Scene, parent: Parent, { port, protocol, host }: WebRequest, wanted: string): Hop {
  const { ref: object, listeners } = parent.gateway
  const foreign = listeners.find(
    (one) => one.object.port === port && !/^(?:HTTPS?|TLS|TCP|UDP)$/.test(one.object.protocol),
  )
  if (foreign !== undefined && parent.model === undefined)
    return unknown('route', {
      what: `a listener of protocol ${foreign.object.protocol} is not evaluated`,
      object,
      field: 'spec.listeners',
      fix: 'try the connection',
    })
  const has = listeners.map((one) => `${one.object.protocol} ${one.object.port} ${one.hostname}`).join(', ')
  const what = `${printRef(object)} has no ${wanted} listener on port ${port}${wanted === protocol ? '' : ` for ${host}`}`
  return (
    parent.routes.map((route) => notAttached(scene, parent, route)).find(Boolean) ??
    fails('route', {
      what,
      object,
      field: 'spec.listeners',
      message: `${what}; it has ${has}`,
      fix: 'add the listener, or use the protocol and port of one that exists',
    })
  )
}

/** The hop for a route that the Gateway does not accept. */
export function notAttached(scene: Scene, { gateway, model }: Parent, route: ResolvedRoute): Hop | undefined {
  const keys = [gateway, ...gateway.listenerSets].map(({ ref }) => printRef(ref))
  const accepted = route.parents
    .filter(({ parentRef }) => keys.includes(parentKey(route.ref, parentRef)))
    .flatMap(({ conditions }) => conditions.filter(({ type }) => type === 'Accepted'))
  const fault = accepted.find(({ status }) => status === 'False')
  if (fault === undefined) return undefined
  const trouble = {
    what: `${printRef(route.ref)} is not accepted: ${fault.message}`,
    object: route.ref,
    field: fault.path ?? '',
    fix: "make the route's parentRefs and hostnames fit the listener and its allowedRoutes",
  }
  const bySelector =
    fault.reason === 'NotAllowedByListeners' &&
    gateway.listeners.some(({ object }) => object.allowedRoutes?.namespaces?.from === 'Selector')
  if (bySelector && scene.policies.facts.namespaceLabels(route.ref.namespace ?? '') === undefined)
    return unknown('route', {
      ...trouble,
      what: `whether the route attaches depends on the labels of Namespace ${route.ref.namespace}`,
      fix: howToKnow(scene.input, 'Namespace'),
    })
  return (model !== undefined || isSpecReason(fault.reason) ? fails : unknown)('route', trouble)
}

/** What the controller itself has written about the route. */
export function reportedFault(route: GatewayRoute | undefined, gateway: ObjectRef): readonly Hop[] {
  const { status } = (route ?? {}) as {
    readonly status?: {
      readonly parents?: readonly {
        readonly parentRef?: { readonly name?: string; readonly namespace?: string }
        readonly conditions?: readonly Condition[]
      }[]
    }
  }
  const accepted = (status?.parents ?? [])
    .filter(
      ({ parentRef }) =>
        parentRef?.name === gateway.name && (parentRef.namespace ?? route?.metadata?.namespace) === gateway.namespace,
    )
    .flatMap(({ conditions = [] }) => conditions.filter(({ type }) => type === 'Accepted'))
  const [first] = accepted
  if (route === undefined || first === undefined || accepted.some((one) => one.status !== 'False')) return []
  return [
    fails('route', {
      what: `the controller has not accepted the route: ${first.message}`,
      object: refOf(route),
      field: 'status.parents',
      fix: 'correct what the message names',
    }),
  ]
}

/** Policies that attach to these objects. Those that may deny make the verdict unknown; others are noted. */
export function vendorPolicies(scene: Scene, targets: readonly ObjectRef[]): readonly Hop[] {
  const annotations = targets.flatMap((ref) => vendorAnnotations(writtenTarget(scene.snapshot, ref)))
  if (annotations.length > 0) scene.notes.add(`not evaluated: the annotations ${annotations.join(', ')}`)
  return [...new Set(targets.flatMap((ref) => attachedPolicies(scene.input, ref)))]
    .filter(isVendorNetworking)
    .flatMap((policy) => {
      const what = `not evaluated: ${printRef(refOf(policy))}`
      const mayDeny = [policy.kind, ...Object.keys(policy.spec ?? {})].some((word) =>
        /security|auth|access(?!log)|jwt|oidc|rbac/i.test(word ?? ''),
      )
      if (mayDeny)
        return [unknown('route', { what, object: refOf(policy), fix: 'check that policy, or try the request' })]
      scene.notes.add(what)
      return []
    })
}
