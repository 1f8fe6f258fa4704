// Allocates the ports on which nginx listens for Gateways that have their own address.
//
// A listener's *socket* is its Gateway and port, written `shop/web:443`, with `/UDP` appended for UDP. Each socket gets
// a *local port*, on which nginx listens in the controller's Pods. TLS listeners that share a port with HTTPS get a
// second local port, for TLS passthrough, under the socket `shop/web:443/TLS`. Each kind of listener keeps its local port
// when the other kind comes or goes, so an entry can change between these two names.
//
// The allocations are recorded in a ConfigMap in the controller's namespace, where a Gateway's owner cannot change
// them. Each entry maps a local port to a socket, as in `20000: shop/web:443`.

import { type ClusterSnapshot, type ConfigMap, deepEqual, type Service } from '@kubewire/kube-model'
import type { ResolvedGateway } from '@kubewire/kube-model/gateway'
import { resourceLimits } from '../../read/flags/budgets.ts'
import { gatewayPortRange } from '../../read/flags/gateway-options.ts'
import type { Model } from '../../read/model/model.ts'
import {
  listenersBySocket,
  parsePortsConfigMap,
  passthroughSocket,
  recordedPortOf,
  socketsAwaitingHttpsPort,
} from '../../read/translate/gateway-sockets.ts'
import { type InfrastructureWrite, socketOf } from './service-identity.ts'

/**
 * Allocates a local port for each socket, and returns the write to the ConfigMap if its data has changed. Ports are
 * allocated round-robin, so that a freed port is not reused while load balancers may still send traffic to it.
 *
 * @param lastGoodParameters - further entries for the ConfigMap, with the last valid parameters of each GatewayClass
 */
export function planPortAllocations(
  gateways: readonly ResolvedGateway[],
  services: readonly Service[],
  model: Model,
  snapshot: ClusterSnapshot,
  portsConfigMap: ConfigMap | undefined,
  lastGoodParameters: Readonly<Record<string, string>>,
): readonly InfrastructureWrite[] {
  const { first, last } = gatewayPortRange
  const size = last - first + 1
  const localPortBySocket = parsePortsConfigMap(portsConfigMap)
  const gatewaysByNamespace = Map.groupBy(gateways, ({ ref }) => ref.namespace)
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
  const listeners = new Map(gateways.flatMap((gateway) => [...listenersBySocket(gateway)]))
  const ports = new Map(
    sockets.map((socket) => [
      socket,
      recordedPortOf(socket, listeners.get(socket) ?? [], localPortBySocket) ?? allocate(),
    ]),
  )
  // HTTPS listeners that have joined TLS listeners take the new port, if there is one.
  for (const socket of gateways.flatMap((gateway) => socketsAwaitingHttpsPort(gateway, snapshot, localPortBySocket))) {
    const newPort = ports.get(passthroughSocket(socket))
    if (newPort !== undefined) ports.set(passthroughSocket(socket), ports.get(socket)).set(socket, newPort)
  }
  const entries = [...ports].map(([socket, port]) => [port, socket] as const)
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
