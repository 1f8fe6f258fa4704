// From a Service to its Pods: kube-proxy's rules for that Service, then the policies and the port of each endpoint.

import { buildRuleset, explainPacket, simulatePacket, type Trace } from '@kubewire/iptables-gen'
import {
  contains,
  type EndpointSlice,
  familyBits,
  type Ip,
  joinHostPort,
  keyOf,
  parseCidr,
  parseIp,
  printRef,
  refOf,
  type Service,
  type ServicePort,
  snapshotOf,
} from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { declaredPorts, type KnownPod, lacksPort } from '../../input/pod-index.ts'
import { localAddresses, proxyOptionsOf } from '../../input/proxy-input.ts'
import { slicesOf, usableEndpoints } from '../../input/slices-of.ts'
import { type Flow, type Peer, rulesOf } from '../../policy/network-policy.ts'
import { hostPrefix } from '../place-on-node.ts'
import { andThen, either, fails, type Hop, passes, shared, unknown } from './hop.ts'
import { stateOf, whyNoBackend } from './no-backend.ts'
import { policyHop, policyHops } from './policy-hop.ts'
import { isOutsider, nameOf, peerAt, type Scene } from './scene.ts'

/** A connection to a Service. */
export interface ServiceCall {
  readonly from: Peer
  readonly service: Service
  /** The Service's port, also where the client uses its node port. */
  readonly port: number
  readonly protocol: string
  /** `endpoints` is a proxy that connects to them itself. */
  readonly via: 'clusterIP' | 'loadBalancer' | 'nodePort' | 'endpoints'
  /** The address, if the client uses a certain one. */
  readonly ip?: Ip | undefined
  /** What the Pod does with the connection, if it is not the end. */
  readonly onward?: ((pod: KnownPod) => readonly Hop[] | undefined) | undefined
}

/** The hops from the Service on. */
export function callService(scene: Scene, call: ServiceCall): readonly Hop[] {
  const { service, via, from } = call
  const object = refOf(service, 'Service')
  const { ports = [], clusterIP, type, externalName } = service.spec ?? {}
  if (type === 'ExternalName')
    return [
      unknown('backend', {
        what: `${printRef(object)} stands for ${externalName}, which is not followed from here`,
        object,
        field: 'spec.externalName',
        fix: `explain ${externalName}:${call.port}`,
      }),
    ]
  const port = ports.find((one) => one.port === call.port && (one.protocol ?? 'TCP') === call.protocol)
  if (port === undefined) return [noSuchPort(scene, service, call)]
  if (via === 'clusterIP' && isOutsider(scene, from))
    return [
      fails('service', {
        what: 'a cluster IP cannot be reached from outside the cluster',
        object,
        field: 'spec.type',
        fix: 'use an Ingress, a route or a LoadBalancer Service, or ask with --from a Pod',
      }),
    ]
  const slices = slicesFor(scene, service)
  const backends = endpointsOf(scene, slices, port)
  if (backends.length === 0)
    return [
      passes('service', `${printRef(object)} has port ${port.port}`, [object]),
      whyNoBackend(scene, service, port),
    ]
  const onward = (reached: readonly Backend[], client: Peer): readonly Hop[] =>
    shared(
      reached.map((backend) =>
        callEndpoint(scene, { from: client, to: backend.peer, port: backend.port, protocol: call.protocol }, call),
      ),
      'endpoints',
    )
  if (via === 'endpoints' || clusterIP === 'None')
    return [
      passes('service', `${printRef(object)} port ${port.port} has ${printBackends(backends)}`, [object]),
      ...onward(backends, from),
    ]
  const proxyName = service.metadata?.labels?.['service.kubernetes.io/service-proxy-name']
  if (proxyName !== undefined)
    return [
      unknown('service', {
        what: `kube-proxy leaves this Service to ${proxyName}`,
        object,
        field: 'metadata.labels',
        fix: `check ${proxyName}`,
      }),
      ...onward(backends, from),
    ]
  const { hop, reached, isSnat } = throughRules(scene, call, port, slices, backends)
  return andThen([hop], () => {
    if (!isSnat) return onward(reached, from)
    // Some network plugins see the client, and others the node that forwards its connection.
    const node: Peer = { kind: 'address', ip: nodeIpOf(scene, call, reached) }
    const masked = reached.map(({ peer, port: number }) => {
      const flow = { from, to: peer, port: number, protocol: call.protocol }
      return andThen(policyHop(scene, flow, 'egress', call.port), () =>
        policyHop(scene, { ...flow, from: node }, 'ingress', call.port),
      )
    })
    return either(
      [
        onward(reached, from),
        andThen(shared(masked, 'endpoints'), () =>
          onward(reached, from).filter(({ stage }) => stage !== 'ingress' && stage !== 'egress'),
        ),
      ],
      "the client's address is replaced by a node's, and network plugins differ in which one policies see",
      'set externalTrafficPolicy: Local, or try the connection',
    )
  })
}

/** The policies and the port of one Pod or address. */
export function callEndpoint(
  scene: Scene,
  flow: Flow,
  call?: Pick<ServiceCall, 'service' | 'port' | 'onward' | 'via'>,
): readonly Hop[] {
  const { from, to, port, protocol } = flow
  // A Pod cannot block itself. Through a Service, plugins differ.
  const isSelf = from.kind === 'pod' && to.kind === 'pod' && from.pod === to.pod
  const policies =
    isSelf && (call === undefined || call.service.spec?.clusterIP === 'None') ? [] : policyHops(scene, flow, call?.port)
  return andThen(policies, () => {
    if (to.kind === 'pod') return call?.onward?.(to.pod) ?? [podHop(scene, to.pod, flow, call)]
    const namespace = call?.service.metadata?.namespace
    const mayBePod = to.kind === 'unseen' && namespace !== undefined
    const policy = mayBePod
      ? scene.policies.all.find((one) => one.metadata?.namespace === namespace && rulesOf(one, 'ingress'))
      : undefined
    if (policy !== undefined || (mayBePod && scene.input.isCluster && !scene.knows('NetworkPolicy', namespace))) {
      const what = `${policy ? printRef(refOf(policy)) : 'a NetworkPolicy'} may select ${nameOf(to)}, whose labels are not known`
      return [
        unknown('ingress', {
          what,
          object: policy && refOf(policy),
          fix: `it needs the Pods and policies of namespace ${namespace}`,
        }),
      ]
    }
    if (call !== undefined) return [passes('backend', `the ready endpoint ${joinHostPort(to.ip?.text ?? '', port)}`)]
    const what = `no Service or Pod in the input has ${to.ip?.text ?? 'that name'}, so what answers on ${protocol} ${port} is not known`
    return [
      unknown('backend', {
        what,
        fix: 'try the connection; if it is served by this cluster, add its manifests to the input',
      }),
    ]
  })
}

function podHop(
  scene: Scene,
  pod: KnownPod,
  { port, protocol }: Flow,
  call: Pick<ServiceCall, 'service' | 'port'> | undefined,
): Hop {
  const name = printRef(pod.ref)
  if (!pod.isReady && pod.ref.kind === 'Pod' && (call === undefined || call.service.spec?.publishNotReadyAddresses))
    return unknown('backend', {
      what: `${name} gets the connection but is not ready: ${stateOf(pod.object)}`,
      object: pod.ref,
      field: 'status',
      fix: 'see its events and logs',
    })
  if (!lacksPort(pod, port)) {
    if (!declaredPorts(pod).some((one) => one.port === port))
      scene.notes.add(`${name} does not declare port ${port}; it is assumed to listen there`)
    return passes('backend', `${name}, ${protocol} port ${port}`, [pod.ref])
  }
  const declared = [...new Set(declaredPorts(pod).map((one) => one.port))].join(', ')
  const at = call?.service.spec?.ports?.findIndex((one) => one.port === call.port) ?? -1
  return unknown('backend', {
    what: `the connection goes to port ${port} of ${name}, which declares only ${declared}`,
    ...(call && at >= 0
      ? { object: refOf(call.service, 'Service'), field: `spec.ports[${at}].targetPort` }
      : { object: pod.ref }),
    fix: `unless the process also listens on ${port}, use ${declared}; if it does, declare the port`,
  })
}

function noSuchPort(scene: Scene, service: Service, { port, protocol }: ServiceCall): Hop {
  const object = refOf(service, 'Service')
  const { ports = [] } = service.spec ?? {}
  const targets = slicesOf(scene.snapshot, service).flatMap((slice) => slice.ports ?? [])
  const meant = ports.find(
    ({ targetPort, name = '' }) => targetPort === port || targets.some((one) => one.port === port && one.name === name),
  )
  return fails('service', {
    what: `${printRef(object)} has no port ${port}/${protocol}, only ${ports.map((one) => `${one.port}/${one.protocol ?? 'TCP'}`).join(', ') || 'none'}`,
    object,
    field: 'spec.ports',
    message: `port ${port}/${protocol} is not listed`,
    fix:
      meant && meant.port !== port
        ? `connect to port ${meant.port}; ${port} is its targetPort`
        : 'connect to one of these ports, or add this one to the Service',
  })
}

interface Backend {
  readonly peer: Peer
  readonly ip: Ip
  readonly port: number
  readonly nodeName: string | undefined
}

/** Where RBAC hides the slices, they follow from the Pods. */
function slicesFor(scene: Scene, service: Service): readonly EndpointSlice[] {
  const { namespace } = service.metadata ?? {}
  if (!scene.input.isCluster || scene.knows('EndpointSlice', namespace)) return slicesOf(scene.snapshot, service)
  const pods = [...scene.snapshot.pods].filter(({ metadata }) => metadata?.namespace === namespace)
  return [...manifestSnapshot([service, ...pods]).snapshot.endpointSlices]
}

function endpointsOf(
  scene: Scene,
  slices: readonly EndpointSlice[],
  { name = '', protocol = 'TCP' }: ServicePort,
): readonly Backend[] {
  const usable = new Set(usableEndpoints(slices))
  return slices.flatMap(({ ports = [], endpoints = [], metadata }) => {
    const port = ports.find((one) => (one.name ?? '') === name && (one.protocol ?? 'TCP') === protocol)?.port
    return endpoints
      .filter((one) => usable.has(one))
      .flatMap(({ addresses = [], targetRef, nodeName }) => {
        const ip = parseIp(addresses[0] ?? '')
        if (ip === undefined || port === undefined) return []
        const isPod = targetRef?.kind === 'Pod'
        const pod = isPod
          ? scene.pods.named(targetRef.namespace ?? metadata?.namespace ?? '', targetRef.name ?? '')
          : undefined
        const found = pod === undefined ? peerAt(scene, ip) : ({ kind: 'pod', pod, ip } as const)
        const isOutside =
          found.kind === 'address' &&
          !isPod &&
          !scene.policies.facts.podNetworks.some((network) => contains(network, ip))
        const peer: Peer =
          found.kind === 'pod' || isOutside
            ? found
            : { kind: 'unseen', name: isPod ? `Pod ${targetRef.name}` : `the endpoint ${ip.text}`, ip }
        return [{ peer, ip, port, nodeName }]
      })
  })
}

function printBackends(backends: readonly Backend[]): string {
  const shown = backends
    .slice(0, 3)
    .map(({ peer, ip, port }) =>
      peer.kind === 'pod' && peer.pod.isAddressAssumed ? `${peer.pod.name}:${port}` : joinHostPort(ip.text, port),
    )
  return `${backends.length} ready ${backends.length === 1 ? 'endpoint' : 'endpoints'} (${shown.join(', ')}${backends.length > 3 ? ', …' : ''})`
}

function nodeIpOf({ snapshot }: Scene, { via, ip }: ServiceCall, reached: readonly Backend[]): Ip | undefined {
  if (via === 'nodePort' && ip !== undefined) return ip
  const nodes = [...snapshot.nodes]
  const node = nodes.find((one) => keyOf(one) !== reached[0]?.nodeName) ?? nodes[0]
  return parseIp(node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '10.0.0.1')
}

/** Traces the packet through the rules of this Service alone, on the node that it meets first. */
function throughRules(
  scene: Scene,
  call: ServiceCall,
  port: ServicePort,
  slices: readonly EndpointSlice[],
  backends: readonly Backend[],
): { readonly hop: Hop; readonly reached: readonly Backend[]; readonly isSnat: boolean } {
  const { service, from, via } = call
  const { spec = {} } = service
  const object = refOf(service, 'Service')
  const field = via === 'clusterIP' ? 'internalTrafficPolicy' : 'externalTrafficPolicy'
  const addressed = [...scene.snapshot.nodes].find(({ status }) =>
    status?.addresses?.some(({ address }) => address === call.ip?.text),
  )
  // A load balancer's health checks choose a node that has an endpoint.
  const node =
    via === 'nodePort' && addressed
      ? keyOf(addressed)
      : from.kind === 'pod'
        ? from.pod.nodeName
        : via === 'clusterIP'
          ? undefined
          : backends[0]?.nodeName
  const isPlaced = node !== undefined && backends.every(({ nodeName }) => nodeName !== undefined)
  const trace = traceService(scene, call, port, slices, isPlaced ? node : undefined)
  const steps = explainPacket(trace).steps ?? []
  const accepted = trace.outcomes
    .filter(({ verdict, packet }) => verdict === 'accept' && packet.isDnat)
    .map(({ packet }) => packet)
  const reached = backends.filter(({ ip }) => accepted.some(({ destination }) => destination.text === ip.text))
  const isSnat =
    via !== 'clusterIP' &&
    (spec.externalTrafficPolicy !== 'Local' || from.kind === 'pod') &&
    accepted.some((packet) => packet.isSnat)
  const result = (hop: Hop): ReturnType<typeof throughRules> => ({
    hop,
    reached: reached.length > 0 ? reached : backends,
    isSnat,
  })
  const ranges = via === 'loadBalancer' ? (spec.loadBalancerSourceRanges ?? []) : []
  const source = from.kind === 'pod' && from.pod.isAddressAssumed ? undefined : from.ip
  if (ranges.length > 0 && !ranges.some((text) => text.trim().endsWith('/0'))) {
    const trouble = { object, field: 'spec.loadBalancerSourceRanges', steps }
    if (source === undefined)
      return result(
        unknown('service', {
          ...trouble,
          what: `only ${ranges.join(', ')} may connect, and the client's address is not known`,
          fix: 'pass it with --from ADDRESS',
        }),
      )
    if (
      reached.length === 0 &&
      !ranges.flatMap((text) => parseCidr(text.trim()) ?? []).some((range) => contains(range, source))
    )
      return result(
        fails('service', {
          ...trouble,
          what: `${source.text} is in none of the source ranges ${ranges.join(', ')}`,
          fix: "add the client's range",
        }),
      )
  }
  if (spec[field] === 'Local') {
    const trouble = { object, field: `spec.${field}`, steps, fix: 'set it to Cluster, or run a Pod on every node' }
    if (reached.length === 0 && isPlaced)
      return result(
        fails('service', { ...trouble, what: `the policy is Local, and node ${node} has no ready endpoint` }),
      )
    const isEverywhere = backends.some(({ peer }) => peer.kind === 'pod' && peer.pod.ref.kind === 'DaemonSet')
    if (!isPlaced && !isEverywhere && via !== 'loadBalancer')
      return result(
        unknown('service', {
          ...trouble,
          what: "the policy is Local, and it is not known whether the connection's node has an endpoint",
        }),
      )
  }
  if (reached.length === 0)
    return result(
      fails('service', {
        what: `the packet ${explainPacket(trace).what}`,
        message: 'no endpoint has the address family of the connection',
        object,
        field: 'spec.ipFamilies',
        fix: 'use the other address family',
        steps,
      }),
    )
  return result(
    passes('service', `${printRef(object)} port ${port.port} forwards to ${printBackends(reached)}`, [object], steps),
  )
}

function traceService(
  scene: Scene,
  call: ServiceCall,
  port: ServicePort,
  slices: readonly EndpointSlice[],
  node: string | undefined,
): Trace {
  const { service, from, via } = call
  const clusterIp = parseIp(service.spec?.clusterIP ?? '')
  const family = call.ip?.family ?? clusterIp?.family ?? 4
  const example = (host: number): Ip => parseIp(family === 4 ? `192.0.2.${host}` : `2001:db8::${host}`) as Ip
  const destination = call.ip ?? (via === 'clusterIP' ? clusterIp : undefined) ?? example(254)
  const own = from.kind === 'pod' ? from.pod.addresses.find((ip) => ip.family === family) : undefined
  const source = own ?? (from.ip?.family === family ? from.ip : example(99))
  const isSourceKnown = from.ip !== undefined && !(from.kind === 'pod' && from.pod.isAddressAssumed)
  const spec = {
    ...service.spec,
    ...(node === undefined ? { internalTrafficPolicy: 'Cluster', externalTrafficPolicy: 'Cluster' } : {}),
    ...(isSourceKnown ? {} : { loadBalancerSourceRanges: [] }),
  }
  const status = { loadBalancer: { ingress: via === 'loadBalancer' ? [{ ip: destination.text }] : [] } }
  const alone = snapshotOf([{ ...service, kind: 'Service', spec, status }, ...slices])
  const clusterCidrs = [`${(from.kind === 'address' ? example(253) : source).text}/${familyBits(family)}`]
  const options = proxyOptionsOf(scene.snapshot, { ...scene.options.proxy, node: node ?? '', clusterCidrs }, family)
  const isNodePort = via === 'nodePort'
  const packet = {
    entry: 'arriving',
    protocol: call.protocol.toLowerCase(),
    source,
    destination,
    destinationPort: isNodePort ? (port.nodePort ?? 0) : port.port,
  } as const
  return simulatePacket(buildRuleset(alone, options).ruleset, packet, {
    localAddresses: [...localAddresses(undefined), ...(isNodePort ? [hostPrefix(destination.text)] : [])],
  })
}
