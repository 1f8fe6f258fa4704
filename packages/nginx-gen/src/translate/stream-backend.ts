// The backend of a TCP or UDP stream.

import { type ClusterSnapshot, refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import type { EndpointQuery } from '../destinations/endpoint-name.ts'
import type { StreamBackend } from '../model/stream.ts'
import type { ControllerOptions } from '../options/controller-options.ts'
import type { ReadContext } from './drafts.ts'
import { endpointsOf, type SlicesOf } from './endpoints.ts'

/** The backend of a Service port. */
export function streamBackend(
  service: Service,
  port: ServicePort,
  protocol: StreamBackend['protocol'],
  slicesOf: SlicesOf,
  { options, lastTargetPorts }: ReadContext,
): StreamBackend {
  const endpoints = endpointsOf(service, port, protocol, slicesOf, options)
  const isLookedUp = options.host?.hasResolver === true && service.spec?.type !== 'ExternalName'
  // The port stays while no endpoint is ready, so that a restart of the last Pod needs no reload.
  const { namespace = '', name = '' } = service.metadata ?? {}
  const listed = slicesOf(namespace, name)
    .flatMap(({ ports }) => ports ?? [])
    .find((one) => (one.name ?? '') === (port.name ?? ''))
  if (typeof listed?.port === 'number') lastTargetPorts?.set(port, listed.port)
  const idle = lastTargetPorts?.get(port) ?? port.targetPort ?? port.port
  const ports =
    endpoints.length === 0 && isLookedUp && typeof idle === 'number' ? [idle] : endpoints.map((one) => one.port)
  return {
    service: refOf(service, 'Service'),
    protocol,
    port: port.port,
    targetPorts: [...new Set(ports)].sort((a, b) => a - b).slice(0, 16),
    ...(isLookedUp ? {} : { endpoints }),
  }
}

/** The addresses for a query of nginx. */
export function queriedEndpoints(
  { service: ref, protocol, port, targetPort }: EndpointQuery,
  { services }: ClusterSnapshot,
  slicesOf: SlicesOf,
  options: ControllerOptions,
): readonly string[] {
  const service = services.get(ref.name, ref.namespace)
  const found = service?.spec?.ports?.find((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)
  if (service === undefined || found === undefined) return []
  return endpointsOf(service, found, protocol, slicesOf, options).flatMap((one) =>
    one.port === targetPort ? one.address : [],
  )
}
