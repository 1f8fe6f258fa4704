// Builds the backend of a TCP or UDP stream, for both the stream ConfigMaps and Gateway API routes.

import { refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import type { StreamBackend } from '../model/stream.ts'
import type { ReadContext } from './drafts.ts'
import { collectReadyEndpoints, type EndpointSliceLookup } from './endpoints.ts'

/** Returns the backend for a Service port, with its ready endpoints. */
export function buildStreamBackend(
  service: Service,
  port: ServicePort,
  protocol: StreamBackend['protocol'],
  slicesOf: EndpointSliceLookup,
  { options }: ReadContext,
): StreamBackend {
  const endpoints = collectReadyEndpoints(service, port, protocol, slicesOf, options)
  const targetPorts = [...new Set(endpoints.map((endpoint) => endpoint.port))].sort((a, b) => a - b)
  return { service: refOf(service, 'Service'), protocol, port: port.port, targetPorts, endpoints }
}
