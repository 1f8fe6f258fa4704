// A connection to a Service, and on through its endpoints if they are an ingress controller or a Gateway.

import { printRef } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/pod-index.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { callBackend, type Entrance, isHttp, type WebRequest } from './entrance.ts'
import { gatewayOfService, unclaimed } from './gateway-hop.ts'
import { fails, type Hop, passes, verdictOf } from './hop.ts'
import type { Target } from './read-question.ts'
import type { Scene } from './scene.ts'
import type { ServiceCall } from './service-endpoints.ts'
import { callService } from './service-hop.ts'
import { entrancesFor, follow, throughBest, unclaimedHost } from './web-hops.ts'

/** What a controller would get. */
export function requestTo(from: Peer, { request, host, hostHeader, port, protocol = 'TCP' }: Target): WebRequest {
  return {
    scheme: port === '443' ? 'https' : 'http',
    path: '/',
    ...request,
    host: (hostHeader ?? host).toLowerCase().replace(/^([^:]*?)\.?(?::\d+)?$/, '$1'),
    port: Number(port),
    protocol,
    isOpaque: request === undefined,
    // A Pod's address may be replaced on the way through a load balancer.
    clientIp: from.kind === 'address' ? from.ip : undefined,
  }
}

/** The hops from the Service on. */
export function toService(scene: Scene, target: Target, call: ServiceCall): readonly Hop[] {
  const { from, service, port, protocol, via } = call
  const isDirect = via === 'clusterIP' && from.kind === 'pod' && !from.pod.isAddressAssumed
  const request = { ...requestTo(from, target), port, protocol, ...(isDirect ? { clientIp: from.ip } : {}) }
  let found: readonly Entrance[] | undefined
  // `svc/NAME` has no host by which to choose a rule.
  const followsRequests = !target.isService || target.hostHeader !== undefined
  const entrances = (): readonly Entrance[] => {
    found ??= entrancesFor(scene, request).filter(({ carries }) => followsRequests || carries !== 'requests')
    return found
  }
  const own = gatewayOfService(service) && entrances().find(({ gateway }) => gateway?.services.includes(service))
  if (own === undefined)
    return callService(scene, {
      ...call,
      onward: (pod) =>
        pod && isController(pod)
          ? (throughConfigMap(scene, pod, request) ??
            throughController(scene, entrances(), pod, request, followsRequests))
          : undefined,
    })
  // The controller derives the Service's ports from the listeners.
  if (!service.spec?.ports?.some((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)) {
    const hops = follow(scene, own, own.pods[0], request)
    if (verdictOf(hops) === 'fails') return hops
  }
  return callService(scene, { ...call, onward: (pod) => own.carries && follow(scene, own, pod, request) })
}

function throughController(
  scene: Scene,
  entrances: readonly Entrance[],
  pod: KnownPod,
  request: WebRequest,
  followsRequests: boolean,
): readonly Hop[] | undefined {
  const isWebPort = followsRequests && request.protocol === 'TCP' && (request.port === 80 || request.port === 443)
  const claims = entrances.filter(({ rank, carries }) => rank < unclaimed && (isWebPort || carries !== undefined))
  // ingress-ts serves a Gateway that has a Service only there.
  const elsewhere = claims.filter(({ isOther, gateway }) => !isOther && gateway?.services.length)
  const here = claims.filter((one) => !elsewhere.includes(one))
  const own = here.filter(({ pods }) => pods.includes(pod))
  if (own.length === 0 && !isWebPort) return undefined
  if (here.length > 0)
    return throughBest(own.length > 0 ? own : here, (entrance) => follow(scene, entrance, pod, request))
  const { ref, services: [service] = [] } = elsewhere.find(({ rank }) => rank < 2)?.gateway ?? {}
  if (ref === undefined) return [unclaimedHost(scene, request.host, true)]
  return [
    fails('route', {
      what: `${request.host} is served by ${printRef(ref)}, which has its own address`,
      object: ref,
      field: 'status.addresses',
      fix: `connect to Service ${ref.namespace}/${service?.metadata?.name}`,
    }),
  ]
}

/** The `tcp-services` and `udp-services` of ingress-nginx and ingress-ts: `PORT: NAMESPACE/SERVICE:PORT`. */
function throughConfigMap(scene: Scene, pod: KnownPod, request: WebRequest): readonly Hop[] | undefined {
  const { port, protocol } = request
  const flag = `--${protocol.toLowerCase()}-services-configmap=`
  const [place = '', name = ''] = (wordsOf(pod).find((word) => word.startsWith(flag)) ?? '')
    .slice(flag.length)
    .replace('$(POD_NAMESPACE)', pod.namespace)
    .split('/')
  const entry = scene.snapshot.configMaps.get(name, place)?.data?.[port]
  const [, namespace, backend = '', backendPort = ''] = /^([^/]+)\/([^:]+):([^:]+)/.exec(entry ?? '') ?? []
  if (namespace === undefined || isHttp({ ...request, isOpaque: true })) return undefined
  const owner = { kind: 'ConfigMap', namespace: place, name }
  return [
    passes('route', `${printRef(owner)} leads port ${port} to Service ${namespace}/${backend}`, [owner]),
    ...callBackend(
      scene,
      { kind: 'pod', pod, ip: pod.addresses[0] },
      {
        owner,
        field: `data["${port}"]`,
        service: { kind: 'Service', namespace, name: backend },
        port: Number(backendPort) || backendPort,
        protocol,
      },
    ),
  ]
}

function wordsOf({ spec }: KnownPod): readonly string[] {
  return (spec.containers ?? []).flatMap(({ command = [], args = [] }) => [...command, ...args]).map(String)
}

function isController(pod: KnownPod): boolean {
  const { labels } = pod
  return (
    /^(?:ingress-(?:nginx|ts)|traefik|haproxy-ingress|kong|apisix)$/.test(
      labels['app.kubernetes.io/name'] ?? labels['app'] ?? '',
    ) ||
    Object.keys(labels).some((key) => key.endsWith('gateway-name')) ||
    wordsOf(pod).some((word) => /^\/nginx-ingress-controller$|^--controller-class=/.test(word))
  )
}
