// Plans the objects that give a Gateway its own address: a Service without a selector, and EndpointSlices that point at
// the controller's Pods. The controller (ingress-ts) writes them to the API server. A Gateway that instead *shares the
// address of the Ingresses* is reached through the controller's own Service, and needs none of these objects.
//
// A listener's *socket* is its Gateway and port, written `shop/web:443`, with `/UDP` appended for UDP. Each socket gets
// a *local port*, on which nginx listens in the controller's Pods. TLS listeners that share a port with HTTPS get a
// second local port, for TLS passthrough, under the socket `shop/web:443/TLS`.
//
// The allocations are recorded in a ConfigMap in the controller's namespace, where a Gateway's owner cannot change
// them. Each entry maps a local port to a socket, as in `20000: shop/web:443`.

import {
  type ClusterSnapshot,
  type ConfigMap,
  deepEqual,
  type EndpointSlice,
  groupBy,
  isLabelValue,
  type ObjectRef,
  printRef,
  type Service,
  type ServicePort,
  serviceNameLabel,
} from '@kubewire/kube-model'
import { type Gateway, type GatewaySnapshot, gatewayGroup, type ResolvedGateway } from '@kubewire/kube-model/gateway'
import { perGatewaySocket } from '@kubewire/kube-model/internal/gateway'
import { hashText } from '../../language/encoding/hash.ts'
import { resourceLimits } from '../../read/flags/budgets.ts'
import {
  type GatewayOptions,
  gatewayPortRange,
  portsConfigMapOf,
  sharesAddress,
} from '../../read/flags/gateway-options.ts'
import type { GatewayModel, GatewayParameters } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { indexEndpointSlices } from '../../read/translate/endpoints.ts'
import { lastGoodParametersEntry } from '../../read/translate/gateway-parameters.ts'
import { listenersBySocket, parsePortsConfigMap, passthroughSocket } from '../../read/translate/gateway-ports.ts'

/** A write to the API server. `apply` is server-side apply. */
export interface InfrastructureWrite {
  readonly verb: 'create' | 'update' | 'apply' | 'delete'
  readonly object: ConfigMap | Service | EndpointSlice
}

const controllerAnnotation = 'kubewire/gateway-controller'
const hashAnnotation = 'kubewire/applied-hash'
const managedBy = { 'endpointslice.kubernetes.io/managed-by': 'ingress-ts.kubewire' } as const

/**
 * Returns the name of a Gateway's Service. It is shortened and hashed, because a Gateway's name may be too long for a
 * Service or contain dots.
 */
export function gatewayServiceName(gateway: string): string {
  return `gateway-${gateway.slice(0, 40).replaceAll('.', '-')}-${hashText(gateway).slice(0, 6)}`
}

/** Reports whether this controller created the Service for a Gateway that still exists. */
export function isGatewayService(
  { metadata }: Service,
  { controllerName }: GatewayOptions,
  { gateways }: GatewaySnapshot,
): boolean {
  const owner = metadata?.ownerReferences?.[0]
  if (owner?.kind !== 'Gateway' || metadata?.annotations?.[controllerAnnotation] !== controllerName) return false
  const { name = '' } = owner
  const gateway = gateways?.get(name, metadata.namespace)
  if (gateway === undefined) return false
  return owner.uid === (gateway.metadata?.uid ?? '') && metadata.name === gatewayServiceName(name)
}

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
  const portsByGateway = groupBy(exposedPorts(gatewayModel), (port) => printRef(port.gateway))
  const wantedServices = gateways.flatMap(({ ref, object }) => {
    const ports = portsByGateway.get(printRef(ref))
    const current = snapshot.gateways?.get(ref.name, ref.namespace)
    const isDeleted = current === undefined || current.metadata?.deletionTimestamp
    return ports === undefined || isDeleted ? [] : buildGatewayService(object, ports, options)
  })
  const needsApply = (service: Service): boolean => {
    const existing = snapshot.services.get(service.metadata?.name ?? '', service.metadata?.namespace)
    if (existing === undefined) return true
    // A Service of the same name that this controller did not create for the Gateway is never overwritten.
    return (
      isGatewayService(existing, options, snapshot) && !deepEqual(comparedFields(existing), comparedFields(service))
    )
  }
  // The ConfigMap also stores the last valid parameters of each GatewayClass in use, which apply if the current ones
  // become invalid.
  const lastGood = gatewayModel.resolution.classes
    .filter(({ ref }) => gateways.some(({ object }) => object.spec?.gatewayClassName === ref.name))
    .flatMap(({ object }) => lastGoodParametersEntry(snapshot, options, object))
  return [
    ...planPortAllocations(
      gateways,
      existingServices,
      model,
      portsConfigMapOf(snapshot, options),
      Object.fromEntries(lastGood),
    ),
    ...wantedServices.filter(needsApply).map((object): InfrastructureWrite => ({ verb: 'apply', object })),
    ...existingServices
      .filter((service) => isObsolete(service, options, snapshot))
      .map((service): InfrastructureWrite => ({ verb: 'delete', object: { ...service, kind: 'Service' } })),
  ]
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

/**
 * Allocates a local port for each socket, and returns the write to the ConfigMap if its data has changed. Ports are
 * allocated round-robin, so that a freed port is not reused while load balancers may still send traffic to it.
 *
 * @param lastGood - further entries for the ConfigMap, with the last valid parameters of each GatewayClass
 */
function planPortAllocations(
  gateways: readonly ResolvedGateway[],
  services: readonly Service[],
  model: Model,
  portsConfigMap: ConfigMap | undefined,
  lastGoodParameters: Readonly<Record<string, string>>,
): readonly InfrastructureWrite[] {
  const { first, last } = gatewayPortRange
  const size = last - first + 1
  const localPortBySocket = parsePortsConfigMap(portsConfigMap)
  const gatewaysByNamespace = groupBy(gateways, ({ ref }) => ref.namespace)
  const sockets = [...gatewaysByNamespace.values()].flatMap((ofNamespace) =>
    socketsWithinBudget(ofNamespace, localPortBySocket),
  )
  const unavailablePorts = new Set<unknown>([
    ...localPortBySocket.values(),
    ...portsInUse(model, services, new Set(sockets)),
  ])
  // The key `allocated` stores the position at which the round-robin search continues.
  let cursor = Math.abs(Number.parseInt(portsConfigMap?.data?.['allocated'] ?? '', 10)) || 0
  const allocate = (): number | undefined => {
    for (let step = 0; step < size; step++) {
      const port = first + ((cursor + step) % size)
      if (unavailablePorts.has(port)) continue
      unavailablePorts.add(port)
      cursor += step + 1
      return port
    }
    return undefined
  }
  const entries = sockets.map((socket) => [localPortBySocket.get(socket) ?? allocate(), socket] as const)
  const data = {
    ...Object.fromEntries(entries.filter(([port]) => port !== undefined)),
    ...lastGoodParameters,
    allocated: String(cursor),
  }
  const isUpToDate = portsConfigMap === undefined ? entries.length === 0 : deepEqual(portsConfigMap.data, data)
  if (isUpToDate) return []
  const [namespace = '', name = ''] = (model.options.gateway?.portsConfigMap ?? '').split('/')
  return [
    {
      verb: portsConfigMap === undefined ? 'create' : 'update',
      object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: portsConfigMap?.metadata ?? { namespace, name }, data },
    },
  ]
}

/** Returns the ports that must not be allocated, even if the ConfigMap does not record them. */
function portsInUse(
  { options, stream }: Model,
  services: readonly Service[],
  sockets: ReadonlySet<string>,
): readonly unknown[] {
  // A Gateway's owner could reserve ports by adding them to its Service, so only the `targetPort` of a listener counts.
  const targetPorts: unknown[] = []
  for (const service of services)
    for (const port of service.spec?.ports ?? [])
      if (sockets.has(socketOf(service, port))) targetPorts.push(port.targetPort)
  const tcpAndUdpServicePorts = stream.map(({ port }) => port)
  // The options that are ports, such as `httpPort`.
  const controllerPorts = Object.entries(options).flatMap(([name, value]) => (name.endsWith('Port') ? [value] : []))
  return [...targetPorts, ...tcpAndUdpServicePorts, ...controllerPorts]
}

/**
 * Returns the sockets of one namespace's Gateways that get a local port. The number of ports per namespace is limited,
 * but a socket that already has one always keeps it.
 */
function socketsWithinBudget(
  gateways: readonly ResolvedGateway[],
  localPortBySocket: ReadonlyMap<string, number>,
): readonly string[] {
  const sockets = gateways.flatMap((gateway) => [...listenersBySocket(gateway).keys()])
  const recordedFirst = sockets.sort((a, b) => Number(localPortBySocket.has(b)) - Number(localPortBySocket.has(a)))
  return recordedFirst.filter(
    (socket, index) => index < resourceLimits.gatewayPortsPerNamespace || localPortBySocket.has(socket),
  )
}

/** Returns the socket of a port of a Gateway's Service. The Gateway is the Service's owner. */
function socketOf({ metadata }: Service, { port, protocol = 'TCP' }: ServicePort): string {
  return perGatewaySocket(
    { metadata: { ...metadata, name: metadata?.ownerReferences?.[0]?.name ?? '' } },
    { port, protocol },
  )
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
  const gatewayLabels = {
    [`${gatewayGroup}/gateway-name`]: name,
    [`${gatewayGroup}/gateway-class-name`]: spec?.gatewayClassName ?? '',
  }
  // A Service is applied again only if its type, ports or hash annotation differ (`comparedFields`), so the hash covers
  // the other inputs. It omits the default traffic policy, which follows from the type.
  const optionalInputs = [parameters.externalTrafficPolicy, ipFamilyPolicy, ipFamilies, sourceRanges]
  const hashedInputs: unknown[] = [uid, gatewayLabels, spec?.infrastructure, loadBalancerIP]
  if (optionalInputs.some(Boolean)) hashedInputs.push(...optionalInputs)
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
      ...(ipFamilyPolicy && { ipFamilyPolicy }),
      ...(ipFamilies && { ipFamilies }),
      ...(loadBalancerIP === undefined ? {} : { loadBalancerIP }),
      ports: ports.map(({ protocol, port, localPort = 0 }) => ({
        name: `${protocol.toLowerCase()}-${port}`,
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

/**
 * Returns the writes that copy the endpoints of the controller's own Service into the EndpointSlices of the Gateways'
 * Services. Every replica makes these writes, so that a rollout need not wait for a new leader. The result depends only
 * on the snapshot, so the replicas agree.
 *
 * @param controllerService - the `namespace/name` of the controller's own Service
 */
export function planGatewaySlices(
  snapshot: ClusterSnapshot,
  options: GatewayOptions,
  controllerService: string,
): readonly InfrastructureWrite[] {
  const [namespace = '', name = ''] = controllerService.split('/')
  const controllerSlices = indexEndpointSlices(snapshot)(namespace, name)
  const localPortBySocket = parsePortsConfigMap(portsConfigMapOf(snapshot, options))
  const services = [...snapshot.services].filter(
    (service) => isGatewayService(service, options, snapshot) && !service.metadata?.deletionTimestamp,
  )
  return services.flatMap((service) =>
    (service.spec?.ipFamilies ?? ['IPv4']).flatMap((family): readonly InfrastructureWrite[] => {
      const object = buildGatewaySlice(service, family, controllerSlices, localPortBySocket)
      const existing = snapshot.endpointSlices.get(object.metadata?.name ?? '', object.metadata?.namespace)
      const isUpToDate =
        existing && deepEqual([existing.endpoints ?? [], existing.ports ?? []], [object.endpoints, object.ports])
      return isUpToDate ? [] : [{ verb: 'apply', object }]
    }),
  )
}

/**
 * Builds the EndpointSlice of one address family. `controllerSlices` are the slices of the controller's own Service, and
 * `localPortBySocket` maps each socket to its local port in the ConfigMap.
 */
function buildGatewaySlice(
  service: Service,
  addressType: string,
  controllerSlices: readonly EndpointSlice[],
  localPortBySocket: ReadonlyMap<string, number>,
): EndpointSlice {
  const { metadata, spec } = service
  const { name = '', namespace = '', uid = '' } = metadata ?? {}
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace,
      name: `${name}-${addressType.toLowerCase()}`,
      labels: { [serviceNameLabel]: name, ...managedBy },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Service', name, uid, controller: true }],
    },
    addressType,
    endpoints: controllerSlices
      .filter((slice) => slice.addressType === addressType)
      .flatMap(({ endpoints }) => endpoints ?? []),
    // Take the port from the ConfigMap, not from `targetPort`, so that an edited Service cannot expose another port of
    // the controller.
    ports: (spec?.ports ?? []).flatMap((servicePort) => {
      const socket = socketOf(service, servicePort)
      // Use the TLS passthrough port only once the Service targets it, which shows that nginx has opened it.
      const passthroughPort = localPortBySocket.get(passthroughSocket(socket))
      const targetsPassthrough = passthroughPort !== undefined && passthroughPort === servicePort.targetPort
      const port = targetsPassthrough ? passthroughPort : localPortBySocket.get(socket)
      if (port === undefined) return []
      return [{ name: servicePort.name ?? '', protocol: servicePort.protocol === 'UDP' ? 'UDP' : 'TCP', port }]
    }),
  }
}
