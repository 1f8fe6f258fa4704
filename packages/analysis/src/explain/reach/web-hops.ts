// A connection that an Ingress or route may serve: to the controller, and through it.

import { isOneEditAway, printRef, refOf } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { findController } from '../../input/find-controller.ts'
import { routesOf } from '../../input/gateway-input.ts'
import { howToKnow } from '../../input/knows.ts'
import type { KnownPod } from '../../input/pod-index.ts'
import { isVendorNetworking } from '../../input/vendor-objects.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { type Entrance, frontService, isHttp, type WebRequest } from './entrance.ts'
import { gatewayEntrances } from './gateway-hop.ts'
import { andThen, either, fails, type Hop, shared, unknown, verdictOf } from './hop.ts'
import { ingressEntrances } from './ingress-hop.ts'
import { policyHop, policyHops } from './policy-hop.ts'
import type { Scene } from './scene.ts'
import { callService } from './service-hop.ts'

/** The classes that claim the host, and all Gateways; see `rank`. */
export function entrancesFor(scene: Scene, request: WebRequest): readonly Entrance[] {
  const snapshot: GatewaySnapshot = scene.snapshot
  const hasIngresses = isHttp(request) && snapshot.ingresses.size > 0
  if (!hasIngresses && !snapshot.gateways?.size && routesOf(snapshot).length === 0) return []
  const main = findController(scene.input, scene.options.ingress)
  return [
    ...(hasIngresses ? ingressEntrances(scene, main, request.host) : []),
    ...gatewayEntrances(scene, main.translation.value, request),
  ]
}

/** The path through the entrances with the best claim; DNS, which the input does not show, chooses among them. */
export function throughBest(
  entrances: readonly Entrance[],
  path: (entrance: Entrance) => readonly Hop[],
): readonly Hop[] {
  const rank = Math.min(...entrances.map((one) => one.rank))
  const best = entrances.filter((one) => one.rank === rank)
  return either(
    best.map(path),
    `${best.map(({ name }) => name).join(' and ')} both claim the host`,
    "ask for the address of one, with -H 'Host: …'",
  )
}

/** From a client outside the controller's own address: its load balancer, its Pods, and on. */
export function enter(scene: Scene, from: Peer, entrance: Entrance, request: WebRequest): readonly Hop[] {
  const { pods, name, gateway } = entrance
  const flow = { from, port: request.port, protocol: request.protocol }
  const service = gateway?.services.length
    ? gateway.services.find(({ spec }) => spec?.ports?.some(({ port }) => port === request.port))
    : entrance.carries === undefined
      ? undefined
      : frontService(scene, pods, request.port)
  const running = pods.filter(({ isReady }) => isReady)
  if (service !== undefined && (service.spec?.type === 'LoadBalancer' || running.length === 0))
    return callService(scene, {
      ...flow,
      service,
      via: service.spec?.type === 'LoadBalancer' ? 'loadBalancer' : 'endpoints',
      onward: (pod) => follow(scene, entrance, pod, request),
    })
  const unseen: Peer = { kind: 'unseen', name }
  // The client's egress policy sees the load balancer, or the controller's Pod if kube-proxy takes a shortcut.
  const inside =
    running[0] === undefined
      ? policyHop(scene, { ...flow, to: unseen }, 'egress')
      : policyHops(scene, { ...flow, to: { kind: 'pod', pod: running[0] } }).slice(0, from.kind === 'pod' ? 1 : 0)
  const egress = either(
    [policyHop(scene, { ...flow, to: { kind: 'address' } }, 'egress'), inside],
    "it is not known whether the host's address is inside the cluster",
    'try the request',
  )
  return andThen(egress, () =>
    running.length === 0
      ? follow(scene, entrance, undefined, request)
      : shared(
          running.slice(0, 5).map((pod) => follow(scene, entrance, pod, request)),
          'controller Pods',
        ),
  )
}

/** From a controller on. Redirects within the host are followed. */
export function follow(
  scene: Scene,
  entrance: Entrance,
  pod: KnownPod | undefined,
  request: WebRequest,
): readonly Hop[] {
  const controller: Peer =
    pod === undefined ? { kind: 'unseen', name: entrance.name } : { kind: 'pod', pod, ip: pod.addresses[0] }
  const hops: Hop[] = []
  const seen = new Set<string>()
  for (let next = request; seen.size < 10; ) {
    seen.add(`${next.scheme} ${next.port} ${next.path}`)
    const { hops: more, location = '' } = entrance.route(controller, next)
    hops.push(...more)
    const [, scheme, host, port, path = '/'] = /^(https?):\/\/([^/:]+)(?::(\d+))?(\/[^…]*)?$/.exec(location) ?? []
    if (host !== request.host || verdictOf(more) === 'fails') return hops
    scene.notes.add('redirects within the host are followed')
    const isSecure = scheme === 'https'
    next = {
      ...request,
      isOpaque: false,
      scheme: isSecure ? 'https' : 'http',
      port: Number(port ?? (isSecure ? 443 : 80)),
      path,
    }
    if (seen.has(`${next.scheme} ${next.port} ${next.path}`)) break
  }
  const object = hops.findLast(({ verdict }) => verdict === 'reaches')?.objects[0]
  return [
    ...hops,
    fails('route', { what: 'the redirects never end', object, fix: 'exclude the target from the redirect' }),
  ]
}

/** The hop for a host that no Ingress or route claims. */
export function unclaimedHost(scene: Scene, host: string, isCertain: boolean): Hop {
  const vendor = scene.input.objects
    .filter(isVendorNetworking)
    .find((object) => JSON.stringify((object as { spec?: unknown }).spec ?? '').includes(host))
  if (vendor !== undefined)
    return unknown('route', {
      what: `${printRef(refOf(vendor))} names ${host} and is not evaluated`,
      object: refOf(vendor),
      fix: 'check that object, or try the request',
    })
  const claims = [
    ...[...scene.snapshot.ingresses].flatMap((object) =>
      (object.spec?.rules ?? []).map((rule) => ({ object, field: 'spec.rules', name: rule.host ?? '' })),
    ),
    ...routesOf(scene.snapshot).flatMap((object) =>
      (object.spec?.hostnames ?? []).map((name) => ({ object, field: 'spec.hostnames', name })),
    ),
  ]
  const orphan = claims.find(({ name }) => name === host)
  if (orphan !== undefined)
    return fails('route', {
      what: `${printRef(refOf(orphan.object))} names the host, but no Gateway`,
      object: refOf(orphan.object),
      field: 'spec.parentRefs',
      fix: 'name a Gateway',
    })
  const close = claims.find(({ name }) => isOneEditAway(name, host))
  const trouble = {
    what: `no Ingress or route in the input serves ${host}${close ? `; there is ${close.name}` : ''}`,
    object: close && refOf(close.object),
    field: close?.field ?? '',
  }
  if (!scene.knows('Ingress')) return unknown('route', { ...trouble, fix: howToKnow(scene.input, 'Ingress') })
  // On a cluster, the objects of other routing APIs are not read.
  const isNginxOnly = [...scene.snapshot.ingressClasses].every(({ spec }) => spec?.controller?.startsWith('k8s.io/'))
  if (isCertain && (!scene.input.isCluster || isNginxOnly))
    return fails('route', { ...trouble, fix: 'add a rule for the host, or correct it' })
  return unknown('route', {
    ...trouble,
    fix: 'it is served outside the cluster, by another routing API or not at all; try the request',
  })
}
