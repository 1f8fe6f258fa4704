// nginx has no Lua for streams, so it asks the controller for the endpoints of a Service by DNS. An endpoint change then
// needs no reload. The name is `TARGET-PORT.PORT.PROTOCOL.SERVICE.NAMESPACE.endpoints.invalid`.

import type { StreamBackend } from '../model/stream.ts'

/** The Service port of a query, and the port that its endpoints must have. */
export interface EndpointQuery extends Pick<StreamBackend, 'service' | 'protocol' | 'port'> {
  readonly targetPort: number
}

/** The name to query. */
export function endpointName({ service, protocol, port, targetPort }: EndpointQuery): string {
  return `${targetPort}.${port}.${protocol.toLowerCase()}.${service.name}.${service.namespace}.endpoints.invalid`
}

/** Reads a name of `endpointName`; `undefined` for any other. */
export function parseEndpointName(queried: string): EndpointQuery | undefined {
  const [, targetPort, port, protocol, name, namespace = ''] =
    /^(\d+)\.(\d+)\.(tcp|udp)\.([^.]+)\.([^.]+)\.endpoints\.invalid$/.exec(queried.toLowerCase()) ?? []
  if (name === undefined) return undefined
  const service = { kind: 'Service', namespace, name }
  return { service, protocol: protocol === 'udp' ? 'UDP' : 'TCP', port: Number(port), targetPort: Number(targetPort) }
}
