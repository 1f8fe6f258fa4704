// Plans the Service that gives a Gateway its own address. The controller (ingress-ts) writes it to the API server. The
// Service has no selector, and each of its ports forwards to a *local port*, on which nginx listens in the controller's
// Pods. port-allocation.ts chooses those ports, and endpoint-slices.ts plans the Service's endpoints.
//
// A Gateway that instead *shares the address of the Ingresses* is reached through the controller's own Service, and
// needs none of these objects.

import { deepEqual, isLabelValue, type ObjectRef, printRef, type Service } from '@kubewire/kube-model'
import { type Gateway, type GatewaySnapshot, gatewayGroup, type ResolvedGateway } from '@kubewire/kube-model/gateway'
import { hashText } from '../../language/encoding/hash.ts'
import { type GatewayOptions, portsConfigMapOf, sharesAddress } from '../../read/flags/gateway-options.ts'
import type { GatewayModel, GatewayParameters } from '../../read/model/gateway.ts'
import { gatewayServiceName, gatewayServicePortName } from '../../read/model/gateway-keys.ts'
import type { Model } from '../../read/model/model.ts'
import { lastGoodParametersEntry } from '../../read/translate/gateway-parameters.ts'
import { listenersBySocket, parsePortsConfigMap, recordedPortOf } from '../../read/translate/gateway-sockets.ts'
import { planPortAllocations } from './port-allocation.ts'
import { controllerAnnotation, type InfrastructureWrite, isGatewayService } from './service-identity.ts'
import { hasPartialUpdate, planServiceUpdate } from './source-ranges.ts'

const hashAnnotation = 'kubewire/applied-hash'

/** A port of a Gateway's Service, with the local port of nginx that it forwards to. */
export interface ExposedPort {
  readonly gateway: ObjectRef
  readonly protocol: string
  readonly port: number
  /** `undefined` if the Gateway shares the address of the Ingresses, and so has no local port of its own. */
  readonly localPort: number | undefined
  readonly parameters?: GatewayParameters
}

/**
 * Returns the Service ports of all Gateways, for all protocols. A port that has both HTTPS and TLS listeners forwards
 * to nginx's TLS passthrough port.
 */
export function exposedPorts({ ports, streams = [], passthrough = [] }: GatewayModel): readonly ExposedPort[] {
  // Maps a local HTTPS port to the passthrough port in front of it. `own` has these two ports, and is set only for a
  // Gateway with its own address.
  const passthroughPorts = new Map<number, number>()
  for (const { own } of passthrough) if (own !== undefined) passthroughPorts.set(own.httpsPort, own.localPort)
  const exposed = ports.map((httpPort) => ({
    ...httpPort,
    protocol: httpPort.scheme.toUpperCase(),
    localPort: passthroughPorts.get(httpPort.localPort ?? 0) ?? httpPort.localPort,
  }))
  return [...exposed, ...streams]
}

/**
 * Returns the writes that the elected leader must make: update the ConfigMap of allocated ports, apply a Service for
 * each Gateway that has ports in `model`, and delete obsolete Services. The controller passes the model that nginx has
 * accepted, so a Gateway gets its Service only once nginx has opened its ports.
 */
export function planGatewayServices(model: Model, snapshot: GatewaySnapshot): readonly InfrastructureWrite[] {
  const gatewayModel = model.gateway
  const options = model.options.gateway
  if (gatewayModel === undefined || options?.serviceType === undefined) return []
  const existingServices = [...snapshot.services].filter((service) => isGatewayService(service, options, snapshot))
  // `resolution` has the GatewayClasses and Gateways of this controller, each with its API `object`.
  const gateways = gatewayModel.resolution.gateways.filter(({ object }) => !sharesAddress(options, object))
  const portsByGateway = Map.groupBy(exposedPorts(gatewayModel), (port) => printRef(port.gateway))
  const portsConfigMap = portsConfigMapOf(snapshot, options)
  const localPortBySocket = parsePortsConfigMap(portsConfigMap)
  const wantedServices = gateways.flatMap((gateway) => {
    const { ref, object } = gateway
    const ports = portsByGateway.get(printRef(ref))
    const current = snapshot.gateways?.get(ref.name, ref.namespace)
    const isDeleted = current === undefined || current.metadata?.deletionTimestamp
    if (ports === undefined || isDeleted) return []
    return buildGatewayService(object, [...ports, ...movingPorts(gateway, ports, snapshot, localPortBySocket)], options)
  })
  const planApply = (service: Service): readonly InfrastructureWrite[] => {
    const existing = snapshot.services.get(service.metadata?.name ?? '', service.metadata?.namespace)
    if (existing === undefined) return [{ verb: 'apply', object: service }]
    // A Service of the same name that this controller did not create for the Gateway is never overwritten.
    if (!isGatewayService(existing, options, snapshot)) return []
    const isCurrent = !hasPartialUpdate(existing) && deepEqual(comparedFields(existing), comparedFields(service))
    return isCurrent ? [] : [planServiceUpdate(service, existing)]
  }
  // The ConfigMap also stores the last valid parameters of each GatewayClass in use, which apply if the current ones
  // become invalid.
  const lastGood = gatewayModel.resolution.classes
    .filter(({ ref }) => gateways.some(({ object }) => object.spec?.gatewayClassName === ref.name))
    .flatMap(({ object }) => lastGoodParametersEntry(snapshot, options, object))
  return [
    ...planPortAllocations(gateways, existingServices, model, snapshot, portsConfigMap, Object.fromEntries(lastGood)),
    ...wantedServices.flatMap(planApply),
    ...existingServices
      .filter((service) => isObsolete(service, options, snapshot))
      .map((service): InfrastructureWrite => ({ verb: 'delete', object: { ...service, kind: 'Service' } })),
  ]
}

/**
 * Returns the ports of the Gateway's Service whose TLS listeners are in neither nginx at the moment. Their local port
 * moves between the two when HTTPS listeners come or go. Removing the Service's port meanwhile would release its node
 * port, and the listener of its load balancer.
 */
function movingPorts(
  gateway: ResolvedGateway,
  openPorts: readonly ExposedPort[],
  snapshot: GatewaySnapshot,
  localPortBySocket: ReadonlyMap<string, number>,
): readonly ExposedPort[] {
  const { ref } = gateway
  const servicePorts = snapshot.services.get(gatewayServiceName(ref.name), ref.namespace)?.spec?.ports ?? []
  return [...listenersBySocket(gateway)].flatMap(([socket, listeners]) => {
    const listener = listeners[0]?.object
    if (listener?.protocol !== 'TLS') return []
    const { port } = listener
    if (openPorts.some((open) => open.port === port && open.protocol !== 'UDP')) return []
    const localPort = recordedPortOf(socket, listeners, localPortBySocket)
    const current = servicePorts.find(({ targetPort }) => targetPort === localPort)
    if (localPort === undefined || current === undefined) return []
    return [
      { gateway: ref, protocol: current.name === gatewayServicePortName(listener) ? 'TLS' : 'HTTPS', port, localPort },
    ]
  })
}

/**
 * Reports whether the Service's Gateway now shares the address of the Ingresses, or belongs to another controller. The
 * Service is kept if the GatewayClass is missing, because deleting it would release a load balancer address that is
 * hard to get back. When the Gateway is deleted, garbage collection removes its Service.
 */
function isObsolete({ metadata }: Service, options: GatewayOptions, snapshot: GatewaySnapshot): boolean {
  const owner = snapshot.gateways?.get(metadata?.ownerReferences?.[0]?.name ?? '', metadata?.namespace)
  const gatewayClass = snapshot.gatewayClasses?.get(owner?.spec?.gatewayClassName ?? '')
  if (owner === undefined || metadata?.deletionTimestamp) return false
  const controller = gatewayClass?.spec?.controllerName ?? options.controllerName
  return sharesAddress(options, owner) || controller !== options.controllerName
}

/** Builds a Gateway's Service. `parameters` are those of its GatewayClass and Gateway, and the same on all `ports`. */
function buildGatewayService(
  { metadata, spec }: Gateway,
  ports: readonly ExposedPort[],
  { controllerName, serviceType: defaultServiceType = '' }: GatewayOptions,
): Service {
  const parameters: GatewayParameters = ports[0]?.parameters ?? {}
  const { serviceType = defaultServiceType, ipFamilies, sourceRanges } = parameters
  const requestedAddresses = (spec?.addresses ?? []).flatMap(({ value }) => value || [])
  const requestedFamilies = new Set(requestedAddresses.map((address) => (address.includes(':') ? 'IPv6' : 'IPv4')))
  // The policy `Local` preserves the client's address, which source ranges and rate limits need.
  const { externalTrafficPolicy = serviceType === 'LoadBalancer' ? 'Local' : undefined } = parameters
  const { ipFamilyPolicy = requestedFamilies.size > 1 ? 'PreferDualStack' : undefined } = parameters
  const { name = '', namespace = '', uid = '' } = metadata ?? {}
  // Never set `externalIPs`: a Gateway's owner could use them to capture traffic to any address (CVE-2020-8554).
  const loadBalancerIP = serviceType === 'LoadBalancer' ? requestedAddresses[0] : undefined
  const loadBalancerClass = serviceType === 'LoadBalancer' ? parameters.loadBalancerClass : undefined
  const gatewayLabels = {
    [`${gatewayGroup}/gateway-name`]: name,
    [`${gatewayGroup}/gateway-class-name`]: spec?.gatewayClassName ?? '',
  }
  // A Service is applied again only if its type, ports or hash annotation differ (`comparedFields`), so the hash covers
  // the other inputs. It omits the default traffic policy, which follows from the type.
  const optionalInputs = [parameters.externalTrafficPolicy, ipFamilyPolicy, ipFamilies, sourceRanges]
  const hashedInputs: unknown[] = [uid, gatewayLabels, spec?.infrastructure, loadBalancerIP]
  if (optionalInputs.some(Boolean)) hashedInputs.push(...optionalInputs)
  if (loadBalancerClass) hashedInputs.push(loadBalancerClass)
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      namespace,
      name: gatewayServiceName(name),
      labels: {
        ...spec?.infrastructure?.labels,
        ...Object.fromEntries(Object.entries(gatewayLabels).filter(([, value]) => isLabelValue(value))),
      },
      annotations: {
        ...spec?.infrastructure?.annotations,
        [controllerAnnotation]: controllerName,
        [hashAnnotation]: hashText(JSON.stringify(hashedInputs)),
      },
      ownerReferences: [{ apiVersion: `${gatewayGroup}/v1`, kind: 'Gateway', name, uid, controller: true }],
    },
    spec: {
      type: serviceType,
      ...(serviceType !== 'ClusterIP' && externalTrafficPolicy && { externalTrafficPolicy }),
      ...(serviceType === 'LoadBalancer' && sourceRanges && { loadBalancerSourceRanges: sourceRanges }),
      ...(loadBalancerClass && { loadBalancerClass }),
      ...(ipFamilyPolicy && { ipFamilyPolicy }),
      ...(ipFamilies && { ipFamilies }),
      ...(loadBalancerIP === undefined ? {} : { loadBalancerIP }),
      ports: ports.map(({ protocol, port, localPort = 0 }) => ({
        name: gatewayServicePortName({ protocol, port }),
        protocol: protocol === 'UDP' ? 'UDP' : 'TCP',
        port,
        targetPort: localPort,
      })),
    },
  }
}

/** Returns the fields that are compared to decide whether a Service must be applied again. */
function comparedFields({ metadata, spec }: Service): unknown {
  return [
    metadata?.annotations?.[hashAnnotation],
    spec?.type,
    spec?.ports?.map(({ name, port, targetPort }) => `${name} ${port} ${targetPort}`).sort(),
  ]
}
