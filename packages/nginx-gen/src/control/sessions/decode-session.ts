// Reads what lua/kubewire/sessions.lua sends about a session. read/model/session.ts describes the fields.

import { parseGatewayBackendName } from '../../read/model/gateway.ts'
import { parseOrigin, type RequestSession, type Session } from '../../read/model/session.ts'
import { normalizeTarget } from '../../simulate/request.ts'

type Fields = Readonly<Record<string, unknown>>

/** The fields of a JSON object; none for any other value. */
export function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? { ...value } : {}
}

/** `undefined` for what no known release writes. */
export function decodeSession(value: unknown): Session | undefined {
  const { text, heir, ...notes } = fieldsOf(value)
  if (typeof text !== 'string') return undefined
  const fields = text.split('\t')
  const session = text.startsWith('@')
    ? decodeRequest(fields, notes)
    : (decodeStream(fields) ?? decodeReleasedRequest(fields, notes))
  return session && typeof heir === 'string' ? { ...session, owner: parseOrigin(heir).owner } : session
}

function decodeStream([socket = '', protocol, client = '', name = '', origin]: readonly string[]): Session | undefined {
  if ((protocol !== 'TCP' && protocol !== 'UDP') || origin === undefined) return undefined
  return { protocol, port: portOf(socket), client, host: name.toLowerCase().replace(/\.$/, ''), ...parseOrigin(origin) }
}

function decodeRequest(fields: readonly string[], { client, login, backend, headers }: Fields): Session | undefined {
  const [words = '', earlyClient = '', subject, socket = '', protocol, host = '', method = '', ...more] = fields
  const [verified, filterLogin = '', namespace = '', name = '', service = '', ruleBackend = '', ...paths] = more
  const [, rulePath = '', args = '', uri] = /^(.*?)\t\?(.*?)\t(.*)$/s.exec(paths.join('\t')) ?? []
  if ((protocol !== 'http' && protocol !== 'https') || uri === undefined) return undefined
  const applied = words.slice(1).split(' ')
  const required = [...applied, filterLogin].filter((word) => word === 'basic' || word === 'external')
  const logins =
    applied.includes('any') && typeof login === 'string' ? required.filter((one) => one === login) : required
  return {
    ...{ protocol, host, method, uri, args, rulePath, applied, subject },
    ...originOf(namespace, name, ruleBackend, service),
    port: portOf(socket),
    client: typeof client === 'string' ? client : earlyClient,
    backend: typeof backend === 'string' ? backend : ruleBackend,
    logins: applied.includes('certificate') ? [...logins, 'certificate'] : logins,
    hasVerifiedCertificate: verified === 'SUCCESS',
    headers: headers === undefined ? undefined : decodeHeaders(headers),
  }
}

/** From an old worker of 0.3.0. */
function decodeReleasedRequest(fields: readonly string[], { headers }: Fields): Session | undefined {
  const [socket = '', protocol, client = '', host = '', method = '', namespace = '', name = '', ...more] = fields
  const [backend = '', logins = '', verified, target, ...path] = more
  if ((protocol !== 'http' && protocol !== 'https') || target === undefined) return undefined
  const { uri = '', args = '' } = normalizeTarget(target) ?? {}
  return {
    ...{ protocol, client, host, method, uri, args, backend },
    ...originOf(namespace, name, backend, ''),
    port: portOf(socket),
    rulePath: path.join('\t'),
    applied: undefined,
    logins: logins.split(' '),
    hasVerifiedCertificate: verified === 'SUCCESS',
    subject: undefined,
    headers: decodeHeaders(headers),
  }
}

function originOf(
  namespace: string,
  name: string,
  backend: string,
  service: string,
): Pick<Session, 'owner' | 'services'> {
  const ofRoute = parseGatewayBackendName(backend)
  if (ofRoute !== undefined) return { owner: { kind: 'route', namespace, name }, services: [ofRoute] }
  return {
    owner: name === '' ? undefined : { kind: 'Ingress', namespace, name },
    services: service === '' ? [] : [{ kind: 'Service', namespace, name: service }],
  }
}

function decodeHeaders(value: unknown): RequestSession['headers'] {
  return new Map(
    Object.entries(fieldsOf(value)).map(([name, one]) => [name, typeof one === 'string' ? one : undefined]),
  )
}

function portOf(socket: string): number {
  return Number(socket.split(' ').at(-1))
}
