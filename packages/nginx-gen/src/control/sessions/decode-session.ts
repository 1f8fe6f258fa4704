// Decodes the description of an open session (a proxied request, or a TCP or UDP connection) that an nginx worker sends
// to the controller from lua/kubewire/sessions.lua. It is a JSON object whose `text` has tab-separated nginx variables,
// in the order in which the functions below destructure them (see read/model/session.ts).
//
// There are two formats. In these examples, `|` stands for a tab, and SOCKET for the addresses and ports of the
// connection, separated by spaces and ending with nginx's port.
//
//   request:     @basic|192.0.2.1||SOCKET|http|shop.example|GET|||shop|web|tea|shop-tea-80|/|?page=2|/ws
//   TCP or UDP:  SOCKET|TCP|192.0.2.1|db.example|TLSRoute shop db shop postgres
//
// A session's *owner* is the Ingress or route that accepted it. Its *origin* is the owner together with its Services.

import { isPassthroughHop } from '../../generate/nginx-conf/real-ip.ts'
import { parseGatewayBackendName } from '../../read/model/gateway-keys.ts'
import { parseOwnerAndServices, type RequestSession, type Session } from '../../read/model/session.ts'

type Fields = Readonly<Record<string, unknown>>

/** Returns the fields of a JSON object, or an empty object for any other value. */
export function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? { ...value } : {}
}

/** Decodes one session. Returns `undefined` if it is in neither format. */
export function decodeSession(value: unknown): Session | undefined {
  // `text` contains the tab-separated fields. The worker sends `heir` if another Ingress or route has taken over the
  // session. `laterValues` are what the worker learned after it wrote `text`.
  const { text, heir: newOwner, ...laterValues } = fieldsOf(value)
  if (typeof text !== 'string') return undefined
  const fields = text.split('\t')
  const session = text.startsWith('@') ? decodeRequest(fields, laterValues) : decodeStream(fields)
  return session && typeof newOwner === 'string'
    ? { ...session, owner: parseOwnerAndServices(newOwner).owner }
    : session
}

/** Decodes a TCP or UDP session, in which `name` is the SNI name. Returns `undefined` for another kind of session. */
function decodeStream([socket = '', protocol, clientAddress = '', name = '', origin]: readonly string[]):
  | Session
  | undefined {
  if ((protocol !== 'TCP' && protocol !== 'UDP') || origin === undefined) return undefined
  return {
    protocol,
    port: portOf(socket),
    clientAddress,
    host: name.toLowerCase().replace(/\.$/, ''),
    ...parseOwnerAndServices(origin),
  }
}

/** Decodes a proxied request. The second argument has the values that the worker learned after writing `fields`. */
function decodeRequest(
  fields: readonly string[],
  { client, login: passedAuth, backend, headers }: Fields,
): Session | undefined {
  const [
    appliedField = '',
    initialClient = '',
    certificateSubject,
    socket = '',
    protocol,
    host = '',
    method = '',
    sslClientVerify,
    filterAuthMethod = '',
    namespace = '',
    name = '',
    service = '',
    ruleBackend = '',
    ...pathQueryAndUri
  ] = fields
  // The remaining text is `RULE_PATH<tab>?QUERY<tab>URI`. It is joined and split again at the `?`, because the values
  // may contain tabs themselves.
  const [, rulePath = '', args = '', uri] = /^(.*?)\t\?(.*?)\t(.*)$/s.exec(pathQueryAndUri.join('\t')) ?? []
  if ((protocol !== 'http' && protocol !== 'https') || uri === undefined) return undefined
  // After the `@` come the protections that the worker applied, such as `basic`, `certificate`, or `any` for
  // `satisfy any`. `filterAuthMethod` adds the authentication of an HTTPRoute filter.
  const appliedAccessChecks = appliedField.slice(1).split(' ')
  const required = [...appliedAccessChecks, filterAuthMethod].filter(
    (token) => token === 'basic' || token === 'external',
  )
  // With `satisfy any`, the client may have passed only one kind of authentication, which the worker then names.
  const passedOnlyOne = appliedAccessChecks.includes('any') && typeof passedAuth === 'string'
  const authKinds = passedOnlyOne ? required.filter((kind) => kind === passedAuth) : required
  return {
    protocol,
    host,
    method,
    uri,
    args,
    rulePath,
    appliedAccessChecks,
    certificateSubject,
    ...requestOrigin(namespace, name, ruleBackend, service),
    port: portOf(socket),
    peerAddress: peerOf(socket),
    // The client's address and the backend can change after the fields were written. The later values take precedence.
    clientAddress: typeof client === 'string' ? client : initialClient,
    backend: typeof backend === 'string' ? backend : ruleBackend,
    // `authMethods` lists the kinds of authentication that the request has passed: `basic`, `external` or
    // `certificate`.
    authMethods: appliedAccessChecks.includes('certificate') ? [...authKinds, 'certificate'] : authKinds,
    hasVerifiedCertificate: sslClientVerify === 'SUCCESS',
    headers: headers === undefined ? undefined : decodeHeaders(headers),
  }
}

/**
 * Returns the object that accepted a request, and its Service. The backend's name shows whether that object is a
 * Gateway API route.
 */
function requestOrigin(
  namespace: string,
  name: string,
  backend: string,
  service: string,
): Pick<Session, 'owner' | 'services'> {
  const routeService = parseGatewayBackendName(backend)
  if (routeService !== undefined) return { owner: { kind: 'route', namespace, name }, services: [routeService] }
  return {
    owner: name === '' ? undefined : { kind: 'Ingress', namespace, name },
    services: service === '' ? [] : [{ kind: 'Service', namespace, name: service }],
  }
}

/** Decodes the recorded request headers. A value that is not a string was not recorded, and becomes `undefined`. */
function decodeHeaders(value: unknown): RequestSession['headers'] {
  return new Map(
    Object.entries(fieldsOf(value)).map(([name, text]) => [name, typeof text === 'string' ? text : undefined]),
  )
}

/** Returns nginx's port from the `socket` field. That field lists addresses and ports, and ends with nginx's port. */
function portOf(socket: string): number {
  return Number(socket.split(' ').at(-1))
}

/** Returns the peer's address from the `socket` field, or `''` if SSL passthrough hides it. */
function peerOf(socket: string): string {
  const [address = ''] = socket.split(' ')
  return isPassthroughHop(address) ? '' : address
}
