// Plans the EndpointSlices of the Services that give Gateways their own address. These Services have no selector, so
// the slices point at the controller's Pods. The controller (ingress-ts) writes them to the API server.
//
// A Service port's *socket* is its Gateway and port, as in `shop/web:443`. A ConfigMap in the controller's namespace
// records the *local port* on which nginx listens for each socket.

import {
  type ClusterSnapshot,
  deepEqual,
  type EndpointSlice,
  type Service,
  serviceNameLabel,
} from '@kubewire/kube-model'
import { type GatewayOptions, portsConfigMapOf } from '../../read/flags/gateway-options.ts'
import { gatewayServicePortName } from '../../read/model/gateway-keys.ts'
import { indexEndpointSlices } from '../../read/translate/endpoints.ts'
import { parsePortsConfigMap, passthroughSocket } from '../../read/translate/gateway-sockets.ts'
import { type InfrastructureWrite, isGatewayService, socketOf } from './service-identity.ts'

const managedBy = { 'endpointslice.kubernetes.io/managed-by': 'ingress-ts.kubewire' } as const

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
 * Builds the EndpointSlice of one address family. `controllerSlices` are the slices of the controller's own Service,
 * and `localPortBySocket` maps each socket to its local port in the ConfigMap.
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
      // When HTTPS joins TLS listeners, the Service's port is about to be renamed. kube-proxy matches ports by name, so
      // the slice gets the new name first.
      const names = new Set([servicePort.name ?? ''])
      if (
        targetsPassthrough &&
        servicePort.name === gatewayServicePortName({ protocol: 'TLS', port: servicePort.port })
      )
        names.add(gatewayServicePortName({ protocol: 'HTTPS', port: servicePort.port }))
      return [...names].map((name) => ({ name, protocol: servicePort.protocol === 'UDP' ? 'UDP' : 'TCP', port }))
    }),
  }
}
