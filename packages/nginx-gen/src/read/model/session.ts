// The format in which an nginx worker describes an open session (a long-running request or a stream) to the controller,
// which re-authorizes it when the rules change. Fields are separated by tabs. control/sessions/decode-session.ts parses
// the format.

import type { ObjectRef } from '@kubewire/kube-model'

/**
 * The fields of an HTTP session's record that use the same nginx variables in every location. They follow three fields
 * that depend on the location:
 *
 * 1. `@` and the access checks that the location applies, such as `basic`
 * 2. the client address
 * 3. the subject of the client certificate
 *
 * The comments below number the other fields, and show a request for `https://shop.example.org/chat/1?v=2`. Only the
 * last three fields can contain a tab, so a `?` marks where the query string begins.
 */
export const requestSessionFields: readonly string[] = [
  '$realip_remote_addr $realip_remote_port $server_addr $server_port', // 4. the socket: 192.0.2.7 50312 192.0.2.1 443
  '$scheme', // 5. https
  '$host', // 6. shop.example.org
  '$request_method', // 7. GET
  '$ssl_client_verify', // 8. NONE
  '$kubewire_filter_login', // 9. `external` for a Gateway API route with an ExternalAuth filter
  '$namespace', // 10. shop
  '$ingress_name', // 11. web
  '$service_name', // 12. chat
  '$proxy_upstream_name', // 13. shop-chat-80
  '$location_path', // 14. /chat
  '?$args', // 15. ?v=2
  '$uri', // 16. /chat/1
]

interface CommonSession {
  /** The port on which nginx accepted the connection. */
  readonly port: number
  /** The client's address. Empty if nginx has not determined it yet. */
  readonly clientAddress: string
  /** The host of the request. For a stream, the TLS server name (SNI), or empty if there is none. */
  readonly host: string
  /**
   * The Ingress or route that accepted the session or has since taken it over. The record of a request does not say
   * whether its route is an HTTPRoute or a GRPCRoute, so the kind may be just `route`.
   */
  readonly owner: ObjectRef | undefined
  /** The Service of the matched rule. For passthrough on an HTTPS port, all Services of the rule. */
  readonly services: readonly ObjectRef[]
}

/** A request that is still being proxied: a WebSocket, a gRPC call, an event stream or a slow request. */
export interface RequestSession extends CommonSession {
  readonly protocol: 'http' | 'https'
  /** The address of the connection's peer, which differs from the client's behind a proxy. Empty if unknown. */
  readonly peerAddress: string
  readonly method: string
  /** The request path by which nginx chose the rule. */
  readonly uri: string
  /** The query string. It may contain a token, so the controller neither stores nor prints it. */
  readonly args: string
  /** The path of the matched rule, as opposed to that of the request. */
  readonly rulePath: string
  /** The backend that received the request. For a canary, this differs from the rule's backend. */
  readonly backend: string
  /**
   * The access rules that the worker applied, as tokens such as `basic`, `external`, `certificate`, or `any` for
   * `satisfy any`.
   */
  readonly appliedAccessChecks: readonly string[]
  /**
   * The kinds of authentication that the request passed (`basic`, `external`), plus `certificate` if its server
   * requested a client certificate.
   */
  readonly authMethods: readonly string[]
  readonly hasVerifiedCertificate: boolean
  /** The subject of the client certificate. */
  readonly certificateSubject: string | undefined
  /**
   * The names of all request headers. A header's value is recorded only if routing tested it, as an HTTPRoute's header
   * match does. The whole map is `undefined` if routing tested no header.
   */
  readonly headers: ReadonlyMap<string, string | undefined> | undefined
}

/**
 * A TCP or UDP session of a stream listener or of SSL passthrough. Sessions of the TCP and UDP ConfigMaps have no
 * `owner`.
 */
export interface StreamSession extends CommonSession {
  readonly protocol: 'TCP' | 'UDP'
}

/** An open HTTP request or stream. */
export type Session = RequestSession | StreamSession

/**
 * Prints the last field of a stream session: the kind, namespace and name of its route or Ingress, then the namespace
 * and name of each Service. An example is `TLSRoute shop db shop postgres`.
 */
export function printOwnerAndServices(owner: ObjectRef, services: readonly ObjectRef[] = []): string {
  return [owner.kind, ...[owner, ...services].flatMap(({ namespace, name }) => [namespace, name])].join(' ')
}

/** Parses the output of `printOwnerAndServices`. */
export function parseOwnerAndServices(text: string): Pick<Session, 'owner' | 'services'> {
  const [kind = '', ...tokens] = text.split(' ')
  const refs: ObjectRef[] = []
  for (let index = 0; index + 1 < tokens.length; index += 2)
    refs.push({ kind: index === 0 ? kind : 'Service', namespace: tokens[index] ?? '', name: tokens[index + 1] ?? '' })
  return { owner: refs[0], services: refs.slice(1) }
}
