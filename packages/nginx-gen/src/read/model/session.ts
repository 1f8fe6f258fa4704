// An open session, as a worker of nginx describes it to the controller: fields with a tab between them. The first field names
// its socket for the worker, and ends with the port of nginx.

import type { ObjectRef } from '@kubewire/kube-model'

/** The fields of a request after that one, with the variables that fill them. Only the last can hold a tab. */
export const requestFields = {
  protocol: '$scheme',
  client: '$remote_addr',
  host: '$host',
  method: '$request_method',
  namespace: '$namespace',
  name: '$ingress_name',
  backend: '$proxy_upstream_name',
  logins: '$kubewire_logins $kubewire_filter_login',
  certificate: '$ssl_client_verify',
  target: '$request_uri',
  rulePath: '$location_path',
} as const

/** A request that is being proxied: a WebSocket, a gRPC call, an event stream, or just a slow one. */
export interface RequestSession {
  readonly protocol: 'http' | 'https'
  /** The port of nginx. */
  readonly port: number
  readonly client: string
  readonly host: string
  readonly method: string
  /** Of the Ingress or route that took it; both are empty if none did. */
  readonly namespace: string
  readonly name: string
  readonly backend: string
  /** The logins that it has passed, and `certificate` if its server asked for one. */
  readonly logins: readonly string[]
  readonly hasVerifiedCertificate: boolean
  /** As the client sent it. It may hold a token, so no message has it. */
  readonly target: string
  readonly rulePath: string
  /** Those that the match of its route has tested. */
  readonly headers: ReadonlyMap<string, string>
}

/** A TCP or UDP session of a stream listener, a stream ConfigMap or SSL passthrough. */
export interface StreamSession {
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  readonly client: string
  /** The server name of TLS; empty without one. */
  readonly host: string
  /** Absent for a port of `tcp-services` or `udp-services`. */
  readonly origin: StreamOrigin | undefined
}

/** The route or Ingress that took a stream, and the Service that it chose, where that is known. */
export interface StreamOrigin {
  readonly object: ObjectRef
  readonly service?: ObjectRef | undefined
}

/** Either kind. */
export type Session = RequestSession | StreamSession

/** The last field of a stream. */
export function printOrigin({ object, service }: StreamOrigin): string {
  const words = [object.kind, object.namespace, object.name]
  if (service !== undefined) words.push(service.namespace, service.name)
  return words.join(' ')
}

/** `undefined` for a text that no worker of this release writes. */
export function parseSession(text: string, headers: ReadonlyMap<string, string> = new Map()): Session | undefined {
  const [socket = '', protocol, client = '', host = '', ...rest] = text.split('\t')
  const port = Number(socket.split(' ').at(-1))
  if ((protocol === 'TCP' || protocol === 'UDP') && rest.length === 1)
    return { protocol, port, client, host, origin: parseOrigin(rest[0] ?? '') }
  const [method = '', namespace = '', name = '', backend = '', logins = '', certificate, target, ...path] = rest
  if ((protocol !== 'http' && protocol !== 'https') || target === undefined) return undefined
  return {
    protocol,
    port,
    client,
    host,
    method,
    namespace,
    name,
    backend,
    logins: logins.split(' '),
    hasVerifiedCertificate: certificate === 'SUCCESS',
    target,
    rulePath: path.join('\t'),
    headers,
  }
}

function parseOrigin(text: string): StreamOrigin | undefined {
  const [kind = '', namespace = '', name, serviceNamespace = '', service] = text.split(' ')
  if (name === undefined) return undefined
  return {
    object: { kind, namespace, name },
    service: service === undefined ? undefined : { kind: 'Service', namespace: serviceNamespace, name: service },
  }
}
