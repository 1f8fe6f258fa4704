// Who gets a connection to an address or name: a Service, a Gateway, an ingress controller, a Pod, or something outside.

import { contains, type Ip, joinHostPort, keyOf, type ObjectRef, parseCidr } from '@kubewire/kube-model'
import { closestNamed } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../../errors.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { isRouted } from './dns-hop.ts'
import { callEndpoint } from './endpoint-hop.ts'
import { type Entrance, isHttp } from './entrance.ts'
import { gatewayOfService, unclaimed as noClaim } from './gateway-hop.ts'
import { andThen, fails, type Hop, unknown } from './hop.ts'
import { policyHop } from './policy-hop.ts'
import { requestTo, toService } from './proxy-service.ts'
import type { Target } from './read-question.ts'
import { externalAddresses, isNode, missing, peerAt, publishedNames, type Scene, servicesAt } from './scene.ts'
import { enter, entrancesFor, throughBest, unclaimedHost } from './web-hops.ts'

/** To `svc/NAMESPACE/NAME:PORT`, by the address that such a client would use. */
export function toNamedService(scene: Scene, from: Peer, target: Target, preferred: string): readonly Hop[] {
  const { host, port, protocol } = target
  const [name = '', written] = host.split('/').reverse()
  const namespace = written ?? (from.kind === 'pod' ? from.pod.namespace : preferred)
  const namesakes =
    written === undefined ? [...scene.snapshot.services].filter(({ metadata }) => metadata?.name === name) : []
  const service = scene.snapshot.services.get(name, namespace) ?? (namesakes.length === 1 ? namesakes[0] : undefined)
  if (service === undefined) {
    const close = closestNamed([...scene.snapshot.services], name, namespace)
    return [
      missing(
        scene,
        'service',
        { kind: 'Service', namespace, name },
        { fix: close ? `use svc/${keyOf(close)}` : 'create the Service, or correct the name' },
        close ? `; there is Service ${keyOf(close)}` : '',
      ),
    ]
  }
  const { ports = [], type } = service.spec ?? {}
  const found = ports.find(
    (one) =>
      (port === '' || one.name === port || String(one.port) === port) &&
      (protocol ?? one.protocol ?? 'TCP') === (one.protocol ?? 'TCP'),
  )
  if (found === undefined && !/^\d+$/.test(port))
    throw new ArgumentError(`Service ${keyOf(service)} has no port ${port}`)
  const via =
    from.kind !== 'address' || isNode(scene, from)
      ? 'clusterIP'
      : type === 'LoadBalancer'
        ? 'loadBalancer'
        : type === 'NodePort'
          ? 'nodePort'
          : 'clusterIP'
  return toService(scene, target, {
    from,
    service,
    port: found?.port ?? Number(port),
    protocol: protocol ?? found?.protocol ?? 'TCP',
    via,
  })
}

/** @param named - the Service whose name resolved to the address */
export function toAddress(scene: Scene, from: Peer, target: Target, ip: Ip, named?: ObjectRef): readonly Hop[] {
  const request = requestTo(from, target)
  const { port, protocol } = request
  const owners = servicesAt(scene, ip.text)
  const listening = owners.find(({ spec }) => spec?.ports?.some((one) => one.port === port))
  const service = listening ?? owners[0]
  const isInternal = service !== undefined && !externalAddresses(service).includes(ip.text)
  const node = [...scene.snapshot.nodes].find(({ status }) =>
    status?.addresses?.some(({ address }) => address === ip.text),
  )
  for (const exposed of node === undefined || listening !== undefined ? [] : scene.snapshot.services) {
    const found = exposed.spec?.ports?.find((one) => one.nodePort === port && (one.protocol ?? 'TCP') === protocol)
    if (found !== undefined)
      return toService(scene, target, { from, service: exposed, port: found.port, protocol, ip, via: 'nodePort' })
  }
  const isOfGateway = service !== undefined && gatewayOfService(service) !== undefined
  const byStatus =
    isInternal || isOfGateway || scene.pods.at(ip.text) !== undefined
      ? []
      : atAddress(entrancesFor(scene, request), ip.text, port, listening !== undefined || node !== undefined)
  if (byStatus.length > 0 && (service === undefined || byStatus.every(({ pods }) => pods.length === 0)))
    return throughBest(byStatus, (entrance) => enter(scene, from, entrance, request))
  if (service !== undefined)
    return toService(scene, target, {
      from,
      service,
      port,
      protocol,
      ip,
      via: isInternal ? 'clusterIP' : 'loadBalancer',
    })
  const isLoopback = ['127.0.0.0/8', '::1/128']
    .flatMap((text) => parseCidr(text) ?? [])
    .some((network) => contains(network, ip))
  const to = isLoopback && from.kind === 'pod' ? from : peerAt(scene, ip)
  const headless = named && scene.snapshot.services.get(named.name, named.namespace)
  if (headless === undefined) return callEndpoint(scene, { from, to, port, protocol })
  const hops = callEndpoint(scene, { from, to, port, protocol }, { service: headless, port, via: 'endpoints' })
  const at = headless.spec?.ports?.findIndex((one) => one.port === port && (one.targetPort ?? port) !== port) ?? -1
  if (at < 0 || hops.at(-1)?.verdict !== 'unknown' || hops.at(-1)?.stage !== 'backend') return hops
  const { targetPort } = headless.spec?.ports?.[at] ?? {}
  const what = `a headless Service does not map ports, so the connection goes to ${joinHostPort(to.kind === 'pod' ? to.pod.name : ip.text, port)}, not to ${targetPort}`
  return [
    ...hops.slice(0, -1),
    fails('backend', {
      what,
      object: named,
      field: `spec.ports[${at}]`,
      fix: `connect to the Pod's port (${targetPort})`,
    }),
  ]
}

/** Those with a listener on the port. Without any, those that lack one, unless something else may have the port. */
function atAddress(
  entrances: readonly Entrance[],
  address: string,
  port: number,
  isShared: boolean,
): readonly Entrance[] {
  const addressed = entrances.filter(({ addresses }) => addresses.includes(address))
  const listening = addressed.filter(({ carries, gateway }) =>
    gateway ? carries !== undefined : port === 80 || port === 443,
  )
  return listening.length > 0 || isShared ? listening : addressed
}

/** To a name that the cluster's DNS does not answer. */
export function toOutsideName(scene: Scene, from: Peer, target: Target, name: string): readonly Hop[] {
  const request = requestTo(from, target)
  const { port, protocol } = request
  const owners = [...scene.snapshot.services].filter((one) =>
    [...externalAddresses(one), ...publishedNames(one.metadata?.annotations)].includes(name),
  )
  const published = owners.find(({ spec }) => spec?.ports?.some((one) => one.port === port)) ?? owners[0]
  const all = entrancesFor(scene, request)
  const addressed = atAddress(all, name, port, published !== undefined)
  // A rule without a host takes what is sent to the controller, which a Pod's request for just any name is not.
  const isAnyName = from.kind === 'address' && published === undefined && addressed.length === 0
  const entrances = all.filter((one) => one.rank < (isAnyName ? noClaim : 2) || addressed.includes(one))
  if (
    !isHttp(request) &&
    addressed.length === 0 &&
    entrances[0] &&
    entrances.every(({ rank }) => rank >= 2) &&
    isRouted(scene, name)
  )
    return [
      unknown('route', {
        what: `${entrances[0].name} listens on port ${port}, but ${name} belongs to another Gateway or Ingress`,
        object: entrances[0].gateway?.ref,
        fix: "ask for the Gateway's address",
      }),
    ]
  if (entrances.length > 0) {
    scene.notes.add(`public DNS is assumed to point ${name} at the controller`)
    return throughBest(entrances, (entrance) => enter(scene, from, entrance, request))
  }
  if (published !== undefined)
    return toService(scene, target, { from, service: published, port, protocol, via: 'loadBalancer' })
  return andThen(policyHop(scene, { from, to: { kind: 'address' }, port, protocol }, 'egress'), () => {
    const unclaimed = isHttp(request) ? unclaimedHost(scene, request.host, from.kind === 'address') : undefined
    if (unclaimed !== undefined && (from.kind === 'address' || unclaimed.cause?.object !== undefined))
      return [unclaimed]
    return [
      unknown('backend', {
        what: `the connection leaves the cluster for ${name}; nothing in the input serves that name`,
        fix: 'try the connection; the rest of the way is not in the input',
      }),
    ]
  })
}
