// The step of `explain` for a destination that names a Service, such as `svc/shop/web:80`. It finds the Service and
// port, and chooses the address that the client (`from`) would use.

import { keyOf, printRef, refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import { findObjectWithClosestName } from '@kubewire/kube-model/internal'
import { UnknownNameError } from '../../errors.ts'
import { listServiceEntryPoints } from '../../input/service-entry-points.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { isExternalClient, isNodePeer, isOutsidePodRanges } from '../clients/peers.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import { bestByVerdict, failingHop, type Hop, verdictOf } from '../hop.ts'
import {
  addressOfEntryPoint,
  continueAfter,
  type ServiceCall,
  type StepInputs,
  type StepPlan,
  splitTraffic,
} from '../plan.ts'
import { planServiceCall } from '../web/controller-service.ts'
import { listSideEntries, unlessSideEntryAdmits } from '../web/side-entries.ts'
import { throughHeadless } from './address-step.ts'
import { chosenEntryPoint } from './chosen-entry-point.ts'
import { findServiceEndpoints, knownOrInferredSlices } from './service-endpoints.ts'

/**
 * Handles the destination `svc/NAMESPACE/NAME:PORT`. Pods and nodes use the cluster IP; other clients use the load
 * balancer or node port, and then the external IPs.
 */
export function runNamedServiceStep(
  context: ExplainContext,
  { from: client, target, namespace: defaultNamespace }: StepInputs['namedService'],
): StepPlan {
  const { host, port, protocol } = target
  const { name, namespace, service } = resolveServiceName(context, client, host, defaultNamespace)
  if (service === undefined) {
    const closest = findObjectWithClosestName([...context.snapshot.services], name, namespace)
    return [
      missingObjectHop(
        context,
        'service',
        { kind: 'Service', namespace, name },
        { fix: closest ? `use svc/${keyOf(closest)}` : 'create the Service, or correct the name' },
        closest ? `; there is Service ${keyOf(closest)}` : '',
      ),
    ]
  }
  const { ports = [] } = service.spec ?? {}
  const servicePort = ports.find((one) => {
    const matchesPort = port === '' || one.name === port || String(one.port) === port
    const matchesProtocol = protocol === undefined || protocol === (one.protocol ?? 'TCP')
    return matchesPort && matchesProtocol
  })
  if (servicePort === undefined && !/^\d+$/.test(port))
    throw new UnknownNameError(`Service ${keyOf(service)} has no port ${port}`)
  const meetsSourceRanges = service.spec?.loadBalancerSourceRanges?.length && isOutsidePodRanges(context, client)
  const from: FlowEnd = meetsSourceRanges ? { kind: 'address', ip: client.ip } : client
  const unmappedPlan = planUnmappedPort(context, {
    from,
    service,
    port: Number(port),
    protocol: protocol ?? servicePort?.protocol ?? 'TCP',
    via: 'endpoints',
  })
  if (unmappedPlan !== undefined) return unmappedPlan
  const planCall = (address: Pick<ServiceCall, 'via' | 'ip'>): StepPlan =>
    planServiceCall(context, target, {
      from,
      service,
      port: servicePort?.port ?? Number(port),
      protocol: protocol ?? servicePort?.protocol ?? 'TCP',
      ...address,
    })
  const via = chosenEntryPoint(context.options)
  if (via && listServiceEntryPoints(service, servicePort).some(({ kind }) => kind === via)) return planCall({ via })
  if (via && servicePort !== undefined) return [missingEntryPointHop(service, servicePort, via)]
  const entryPoints = listServiceEntryPoints(service, servicePort).filter(
    (one) => one.kind !== 'nodePort' || !one.isBehindLoadBalancer,
  )
  const hasClusterIpAccess = from.kind !== 'address' || isNodePeer(context, from)
  if (hasClusterIpAccess || entryPoints.length === 0) return planCall({ via: 'clusterIP' })
  const plan = entryPoints.map(addressOfEntryPoint).map(planCall).reduce(withFallback)
  if (servicePort === undefined || service.spec?.type !== 'LoadBalancer') return plan
  const connection = { port: servicePort.port, protocol: servicePort.protocol ?? 'TCP', clientIp: from.ip }
  const nodePorts = listSideEntries(context, [service], connection)
    .filter(({ address }) => address.via === 'nodePort')
    .map((entry) => ({ ...entry, plan: planCall(entry.address) }))
  return unlessSideEntryAdmits(plan, nodePorts)
}

function missingEntryPointHop(service: Service, { port }: ServicePort, via: 'loadBalancer' | 'nodePort'): Hop {
  const object = refOf(service, 'Service')
  const isUnallocated = via === 'nodePort' && service.spec?.type === 'LoadBalancer'
  return failingHop('service', {
    what: `${printRef(object)} has no ${via === 'nodePort' ? 'node port' : 'load balancer'} for port ${port}`,
    object,
    field: isUnallocated ? 'spec.allocateLoadBalancerNodePorts' : 'spec.type',
    fix: 'use another entry point',
  })
}

/** For a headless Service whose `port` and `targetPort` differ, connects to the given one on each endpoint. */
function planUnmappedPort(
  context: ExplainContext,
  { from, service, port, protocol }: ServiceCall,
): StepPlan | undefined {
  if (service.spec?.clusterIP !== 'None' || isExternalClient(context, from)) return undefined
  const endpoints = (service.spec.ports ?? [])
    .filter((one) => (one.protocol ?? 'TCP') === protocol)
    .flatMap((servicePort) =>
      findServiceEndpoints(context, knownOrInferredSlices(context, service), servicePort).filter(
        (endpoint) => endpoint.port !== servicePort.port && [endpoint.port, servicePort.port].includes(port),
      ),
    )
  const plans = endpoints.map(({ peer: to, ip }) =>
    throughHeadless({ from, to, port, protocol }, service, refOf(service, 'Service'), ip),
  )
  return plans.length > 0 ? [splitTraffic(plans, 'endpoints')] : undefined
}

/** Follows `fallback` unless `plan` reaches its destination, and keeps the more open of the two paths. */
function withFallback(plan: StepPlan, fallback: StepPlan): StepPlan {
  return [
    continueAfter(plan, (hops) => {
      if (verdictOf(hops) === 'reaches') return hops
      return [continueAfter(fallback, (other) => bestByVerdict([{ hops }, { hops: other }])?.hops ?? hops)]
    }),
  ]
}

/**
 * Resolves `[NAMESPACE/]NAME` to a Service. Without a namespace, tries the client Pod's namespace (`defaultNamespace`
 * for other clients), and then the only Service of that name in any namespace.
 */
export function resolveServiceName(
  { snapshot }: ExplainContext,
  from: FlowEnd,
  text: string,
  defaultNamespace: string,
): { readonly name: string; readonly namespace: string; readonly service: Service | undefined } {
  const [name = '', explicitNamespace] = text.split('/').reverse()
  const namespace = explicitNamespace ?? (from.kind === 'pod' ? from.pod.namespace : defaultNamespace)
  const sameName =
    explicitNamespace === undefined ? [...snapshot.services].filter(({ metadata }) => metadata?.name === name) : []
  return {
    name,
    namespace,
    service: snapshot.services.get(name, namespace) ?? (sameName.length === 1 ? sameName[0] : undefined),
  }
}
