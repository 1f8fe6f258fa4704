// An open session, as a worker of nginx describes it to the controller: fields with a tab between them. One field names its
// socket for the worker, and ends with the port of nginx. control/sessions/decode-session.ts reads them.

import type { ObjectRef } from '@kubewire/kube-model'

/**
 * The fields of a request that are the same variables in every location. Three come before them: `@` with the protections of
 * the location, the client, and the subject of its certificate. Only the last three can hold a tab.
 */
export const requestFields: readonly string[] = [
  '$realip_remote_addr $realip_remote_port $server_addr $server_port',
  '$scheme',
  '$host',
  '$request_method',
  '$ssl_client_verify',
  '$kubewire_filter_login',
  '$namespace',
  '$ingress_name',
  '$service_name',
  '$proxy_upstream_name',
  '$location_path',
  '?$args',
  '$uri',
]

interface CommonSession {
  /** The port of nginx. */
  readonly port: number
  /** Empty while nginx has not worked out the address. */
  readonly client: string
  /** For a stream, the server name of TLS; empty without one. */
  readonly host: string
  /** The Ingress or route that took it, or has taken it over. The kind of an HTTPRoute or GRPCRoute may be just `route`. */
  readonly owner: ObjectRef | undefined
  /** The Service of its rule. Passthrough on an HTTPS port names all that the rule has. */
  readonly services: readonly ObjectRef[]
}

/** A request that is being proxied: a WebSocket, a gRPC call, an event stream, or just a slow one. */
export interface RequestSession extends CommonSession {
  readonly protocol: 'http' | 'https'
  readonly method: string
  /** The path by which nginx chose the rule. */
  readonly uri: string
  /** It may hold a token, so the controller neither keeps nor prints it. */
  readonly args: string
  readonly rulePath: string
  /** The backend that got it. That of a canary differs from the rule's. */
  readonly backend: string
  /** The protections that its worker applied, as words. A worker of 0.3.0 does not tell. */
  readonly applied: readonly string[] | undefined
  /** The logins that it has passed, and `certificate` if its server asked for one. */
  readonly logins: readonly string[]
  readonly hasVerifiedCertificate: boolean
  readonly subject: string | undefined
  /** Every header that it has, with a value only if a match has tested it. Absent if no match has tested any. */
  readonly headers: ReadonlyMap<string, string | undefined> | undefined
}

/** A TCP or UDP session of a stream listener or of SSL passthrough. That of a stream ConfigMap has no owner. */
export interface StreamSession extends CommonSession {
  readonly protocol: 'TCP' | 'UDP'
}

/** Either kind. */
export type Session = RequestSession | StreamSession

/** The last field of a stream: its route or Ingress, and its Services. */
export function printOrigin(owner: ObjectRef, services: readonly ObjectRef[] = []): string {
  return [owner.kind, ...[owner, ...services].flatMap(({ namespace, name }) => [namespace, name])].join(' ')
}

/** The reverse of `printOrigin`. */
export function parseOrigin(text: string): Pick<Session, 'owner' | 'services'> {
  const [kind = '', ...words] = text.split(' ')
  const refs: ObjectRef[] = []
  for (let at = 0; at + 1 < words.length; at += 2)
    refs.push({ kind: at === 0 ? kind : 'Service', namespace: words[at] ?? '', name: words[at + 1] ?? '' })
  return { owner: refs[0], services: refs.slice(1) }
}
