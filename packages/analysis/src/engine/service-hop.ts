// The Service step of `explain`. It checks the port and the load balancer, simulates kube-proxy's rules, and continues
// to each endpoint. A hop is the result of one step, which passes, fails or is `unknown`. A `Plan` lists hops and the
// steps still to run. In a plan, `split` divides the connections among branches, and `oneOf` follows every alternative
// when the input does not show which one applies.
//
// `call` is the connection to the Service. Its `via` says how the client addresses the Service: by `clusterIP`,
// `loadBalancer` or `nodePort`, or by connecting directly to its `endpoints`, as an ingress controller does.
import { printRef, refOf, type Service } from '@kubewire/kube-model'
import { isInternalBalancer, isInternalName } from '../input/access.ts'
import { neverReady } from '../input/never-ready.ts'
import { slicesOf } from '../input/slices-of.ts'
import { meshRouteFor } from '../input/vendor-objects.ts'
import type { Peer } from '../policy/network-policy.ts'
import { type ExplainContext, externalAddresses, isExternalClient, portOf } from './explain-context.ts'
import { fails, type Hop, passes, unknown } from './hop.ts'
import { whyNoBackend } from './no-backend.ts'
import type { ServiceCall } from './plan.ts'
import { oneOf, type Plan, split, toEndpoint } from './plan.ts'
import { endpointsOf, printServiceEndpoints, type ServiceEndpoint, slicesFor } from './service-endpoints.ts'
import { nodeIpOf, simulateServiceRules } from './service-rules.ts'

/**
 * Follows a connection from a Service to its endpoints. Headless Services, and clients that connect to endpoints
 * directly, skip kube-proxy.
 */
export function serviceHop(context: ExplainContext, call: ServiceCall): Plan {
  const { service, via, from } = call
  const object = refOf(service, 'Service')
  const { clusterIP, type, externalName } = service.spec ?? {}
  if (type === 'ExternalName')
    return [
      unknown('backend', {
        what: `${printRef(object)} stands for ${externalName}, which is not followed from here`,
        object,
        field: 'spec.externalName',
        fix: `explain ${externalName}:${call.port}`,
      }),
    ]
  const port = portOf(service, call.port, call.protocol)
  if (port === undefined) return [noSuchPort(context, service, call)]
  // With `call.node`, the packet is taken to be on that node already, wherever it came from.
  if (via === 'clusterIP' && call.node === undefined && isExternalClient(context, from))
    return [
      fails('service', {
        what: 'a cluster IP cannot be reached from outside the cluster',
        object,
        field: 'spec.type',
        fix: 'use an Ingress, a route or a LoadBalancer Service, or ask with --from a Pod',
      }),
    ]
  const earlierHops = [...balancerHops(context, call), ...meshHops(context, call)]
  if (earlierHops[0]?.verdict === 'fails') return earlierHops
  const slices = slicesFor(context, service)
  const backends = endpointsOf(context, slices, port)
  if (backends.length === 0)
    return [
      ...earlierHops,
      passes('service', `${printRef(object)} has port ${port.port}`, [object]),
      whyNoBackend(context, service, port),
    ]
  // In manifest files, Pods are assumed to be ready, unless each has a probe that can never pass.
  const brokenProbe = context.input.isCluster ? undefined : neverReady(context.pods, service)
  if (brokenProbe !== undefined)
    return [
      ...earlierHops,
      fails('backend', {
        ...brokenProbe,
        object: brokenProbe.pod.ref,
        fix: 'name a port of that container, or give its number',
      }),
    ]
  // `seenAs` is the source that the endpoint's policies see after SNAT.
  const toEachEndpoint = (reached: readonly ServiceEndpoint[], seenAs?: Peer): Plan => [
    split(
      reached.map((backend) =>
        toEndpoint({ from, to: backend.peer, port: backend.port, protocol: call.protocol }, call, seenAs),
      ),
      'endpoints',
    ),
  ]
  if (via === 'endpoints' || clusterIP === 'None')
    return [
      ...earlierHops,
      passes('service', `${printRef(object)} port ${port.port} has ${printServiceEndpoints(backends)}`, [object]),
      ...toEachEndpoint(backends),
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
      ...toEachEndpoint(backends),
    ]
  const { hop, reached, isSnat } = simulateServiceRules(context, call, port, slices, backends)
  if (!isSnat) return [...earlierHops, hop, ...toEachEndpoint(reached)]
  // After SNAT, some network plugins apply policies to the client's address and others to the forwarding node's. Follow
  // both cases.
  const node: Peer = { kind: 'address', ip: nodeIpOf(context, call, reached), isMasquerade: true }
  return [
    ...earlierHops,
    hop,
    oneOf(
      [toEachEndpoint(reached), toEachEndpoint(reached, node)],
      "the client's address is replaced by a node's, and network plugins differ in which one policies see",
      'set externalTrafficPolicy: Local, or try the connection',
    ),
  ]
}

/** Returns a hop if the load balancer is still pending, or is internal while the client is on the internet. */
function balancerHops(context: ExplainContext, { service, via, from, purpose, ip }: ServiceCall): readonly Hop[] {
  if (via !== 'loadBalancer' || service.spec?.type !== 'LoadBalancer') return []
  const object = refOf(service, 'Service')
  // `ip` is the destination address. It is undefined unless the client connects to a specific one.
  if (ip === undefined && isExternalClient(context, from) && isInternalBalancer(service))
    return [
      fails('service', {
        what: `${printRef(object)} has an internal load balancer, and the client is on the internet`,
        object,
        field: isInternalName(service.spec.loadBalancerClass) ? 'spec.loadBalancerClass' : 'metadata.annotations',
        fix: 'connect from the private network, and ask with --from such an address',
      }),
    ]
  // Ignore `spec.loadBalancerIP`, which requests an address but does not show that one was assigned.
  const { loadBalancerIP: _, ...spec } = service.spec
  if (!context.input.isCluster || externalAddresses({ ...service, spec }).length > 0) return []
  // `entryPoint` means that the endpoints are an ingress or Gateway controller. It may still be reachable through host
  // ports or node ports, as in a kind cluster.
  return [
    (purpose?.kind === 'entryPoint' ? unknown : fails)('service', {
      what: `the load balancer of ${printRef(object)} is pending: it has no address`,
      object,
      field: 'status.loadBalancer',
      fix: 'see the events of the Service; without a load balancer controller, use its node port',
    }),
  ]
}

/** Returns an `unknown` hop if a service mesh may route the client's requests elsewhere. */
function meshHops({ input }: ExplainContext, { service, from, via }: ServiceCall): readonly Hop[] {
  const route = from.kind === 'pod' && via === 'clusterIP' ? meshRouteFor(input.objects, service) : undefined
  if (route === undefined) return []
  const what = `${printRef(route)} routes the requests of mesh clients for this Service, and is not evaluated`
  return [unknown('route', { what, object: route, fix: 'check it with istioctl analyze, or try the request' })]
}

function noSuchPort(context: ExplainContext, service: Service, { port, protocol }: ServiceCall): Hop {
  const object = refOf(service, 'Service')
  const { ports = [] } = service.spec ?? {}
  const targets = slicesOf(context.snapshot, service).flatMap((slice) => slice.ports ?? [])
  // The client may have used a `targetPort` instead of the Service's port.
  const withThatTargetPort = ports.find(
    ({ targetPort, name = '' }) => targetPort === port || targets.some((one) => one.port === port && one.name === name),
  )
  const portList = ports.map((one) => `${one.port}/${one.protocol ?? 'TCP'}`).join(', ')
  return fails('service', {
    what: `${printRef(object)} has no port ${port}/${protocol}, only ${portList || 'none'}`,
    object,
    field: 'spec.ports',
    message: `port ${port}/${protocol} is not listed`,
    fix:
      withThatTargetPort && withThatTargetPort.port !== port
        ? `connect to port ${withThatTargetPort.port}; ${port} is its targetPort`
        : 'connect to one of these ports, or add this one to the Service',
  })
}
