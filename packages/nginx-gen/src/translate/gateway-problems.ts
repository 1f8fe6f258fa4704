// What users must know about their Gateway API objects: conditions as problems, and hosts that an Ingress keeps.

import { type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import {
  anyHostname,
  type Condition,
  type GatewayResolution,
  ignoredOptionsCondition,
  isTrue,
  type ObjectFault,
  parentKey,
  type ResolvedRoute,
  resolutionFaults,
  servedHostnames,
  shadowedCondition,
} from '@kubewire/kube-model/gateway'
import type { GatewayPort } from '../model/gateway.ts'
import type { Model } from '../model/model.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import { catchAllHost, type Server } from '../model/server.ts'
import type { GatewayOptions } from '../options/gateway-options.ts'
import { whyNoGateways } from '../routes/gateway-snippets.ts'

/** The faults of the resolution, and one for each Gateway that the controller's ConfigMap keeps from working. */
export function gatewayFaults(model: Model): readonly ObjectFault[] {
  if (model.gateway === undefined) return []
  const { resolution, denied } = model.gateway
  const message = whyNoGateways(model) ?? denied
  const unserved = resolution.gateways.flatMap(({ ref }): readonly ObjectFault[] =>
    message === undefined
      ? []
      : [{ object: ref, path: 'spec', type: 'Programmed', status: 'False', reason: 'Invalid', message }],
  )
  return [...unserved, ...resolutionFaults(resolution)]
}

/** A condition as a problem. */
export function gatewayProblem(fault: ObjectFault, options?: GatewayOptions): Problem {
  const { object, path = '', message, reason, type } = fault
  if (options?.assumesCertificates && fault.isMissing && reason === 'InvalidCertificateRef')
    return {
      code: 'NGX_GATEWAY',
      severity: 'warning',
      object,
      path,
      message,
      fallback: 'it is assumed to exist in the cluster',
    }
  return {
    code: 'NGX_GATEWAY',
    // The conditions of this project have a prefix, and report on objects that are accepted.
    severity: type.startsWith('kubewire/') ? 'warning' : 'error',
    object,
    path,
    message: `${message} (${reason})`,
    fallback: effectOf(fault),
  }
}

function effectOf({ object, type, path = '', reason }: ObjectFault): string {
  if (type === shadowedCondition) return 'the route gets no requests for it until the Ingress is removed'
  if (type === ignoredOptionsCondition) return 'they are ignored'
  if (type === 'kubewire/ShadowedByGateway') return 'the route gets no requests for that hostname'
  if (type === 'Programmed') return 'none of its routes is served'
  if (type === 'PartiallyInvalid') return 'the other rules are served'
  if (reason === 'InvalidRouteKinds') return 'routes of those kinds do not attach'
  if (path.startsWith('spec.listeners')) return 'clients that depend on it cannot use the listener'
  if (path.startsWith('spec.parentRef')) return 'it does not attach'
  if (object.kind === 'BackendTLSPolicy')
    return reason === 'Conflicted' || reason === 'TargetNotFound'
      ? 'it has no effect there'
      : 'requests to its targets fail'
  if (type === 'Accepted') return `the ${object.kind} is rejected`
  return object.kind === 'Gateway' ? 'backends get no client certificate' : 'requests that need it fail'
}

const serversByName = oncePerObject(({ servers, wwwRedirects }: Model): ReadonlyMap<string, Server | undefined> => {
  const named = new Map(
    servers.flatMap((server) => [server.host, ...server.aliases].map((name) => [name, server] as const)),
  )
  return new Map([...wwwRedirects.map(({ from, to }) => [from, named.get(to)] as const), ...named])
})

function serverOf(model: Model, host: string): Server | undefined {
  return serversByName(model).get(host) ?? serversByName(model).get(host.replace(/^[^.]+/, '*'))
}

/** Whether an Ingress names this host or has a wildcard for it. */
export function hasIngressHost(model: Model, host: string): boolean {
  return serverOf(model, host) !== undefined
}

/**
 * Adds a condition to routes on the shared address that name a host of an Ingress.
 *
 * @param isCaught - the default server also keeps the requests of routes without a hostname
 */
export function withShadowedHosts(
  resolution: GatewayResolution,
  ports: readonly GatewayPort[],
  model: Model,
  isCaught = false,
): GatewayResolution {
  const noticeOf = (host: string): Condition | undefined => {
    const server = serverOf(model, isCaught && host === anyHostname ? catchAllHost : host)
    const ingress = server?.locations.find(({ route }) => route.ingress)?.route.ingress
    return (
      server && {
        type: shadowedCondition,
        status: 'True',
        reason: 'HostnameConflict',
        path: 'spec.hostnames',
        message: `${ingress ? printRef(ingress) : 'an Ingress'} serves ${host === anyHostname ? 'all other hosts' : host} on the same address`,
      }
    )
  }
  const shadowed = new Map<ObjectRef, Map<string, Condition>>()
  for (const { ref, hostname, routes } of ports.flatMap(({ localPort, listeners }) =>
    localPort === undefined ? listeners : [],
  )) {
    for (const route of routes) {
      const notice = servedHostnames(route.hostnames, hostname).map(noticeOf).find(Boolean)
      if (notice !== undefined)
        shadowed.set(route.ref, (shadowed.get(route.ref) ?? new Map()).set(printRef(ref), notice))
    }
  }
  const marked = (route: ResolvedRoute): ResolvedRoute => ({
    ...route,
    parents: route.parents.map((parent) => {
      const notice = shadowed.get(route.ref)?.get(parentKey(route.ref, parent.parentRef))
      return notice === undefined || isTrue(parent.conditions, shadowedCondition)
        ? parent
        : { ...parent, conditions: [...parent.conditions, notice] }
    }),
  })
  return { ...resolution, routes: resolution.routes.map((route) => (shadowed.has(route.ref) ? marked(route) : route)) }
}
