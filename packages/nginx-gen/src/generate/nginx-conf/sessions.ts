// The directives by which the daemon's workers describe their sessions, so that one that would now be refused can be ended.
// read/model/session.ts has the format, and lua/kubewire/session_watch.lua does the rest.

import { type Cidr, compareText } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { type Admission, parseRanges, readAdmission } from '../../read/annotations/admission.ts'
import { watchesSessions } from '../../read/flags/form.ts'
import { at, inHttp, type Placed, type RenderContext } from '../../read/model/annotation.ts'
import type { Model } from '../../read/model/model.ts'
import { printOrigin, requestFields, type StreamOrigin } from '../../read/model/session.ts'
import { mapKey } from './variables.ts'

const clientSocket = '$realip_remote_addr $realip_remote_port $server_addr $server_port'

/** For `http`. One variable holds all fields, because each one that Lua reads costs every request. */
export function renderSessionVariables({ options }: Model): readonly ConfigNode[] {
  if (!watchesSessions(options)) return []
  const text = [clientSocket, ...Object.values(requestFields)].join('\t')
  return [block('map', [literal(''), '$kubewire_session'], [directive('default', interpolated(text))])]
}

/** For a server without clients, because nginx rejects a variable that nothing sets. A default server that denies has no location. */
export function renderSessionDeclarations({ options }: Model): readonly ConfigNode[] {
  if (!watchesSessions(options)) return []
  const { namespace, name, rulePath, logins } = requestFields
  return [namespace, name, rulePath, ...logins.split(' ')].map((variable) => directive('set', variable, literal('')))
}

/** For a location: which logins its requests have passed by the time that they reach a backend. */
export function renderLogins({ location, server, settings, options }: RenderContext): readonly Placed[] {
  if (!watchesSessions(options)) return []
  const admission = readAdmission(location.features, location.route.path, settings)
  const placed: Placed[] = []
  const words: string[] = []
  if (admission.satisfiesAny && admission.allowed.length > 0 && admission.logins.length > 0) {
    const variable = `$kubewire_logins_${hashText(JSON.stringify(admission)).slice(0, 16)}`
    placed.push(inHttp(renderLoginsByAddress(variable, admission)))
    words.push(variable)
  } else words.push(...admission.logins)
  if (server.clientAuth?.kind === 'verify' && server.clientAuth.verifyClient === 'on') words.push('certificate')
  if (words.length > 0)
    placed.push(at('variables', directive('set', '$kubewire_logins', interpolated(words.join(' ')))))
  return placed
}

/** For the class of a route with an ExternalAuth filter. */
export function renderFilterLogin({ options }: Model): readonly ConfigNode[] {
  return watchesSessions(options) ? [directive('set', '$kubewire_filter_login', 'external')] : []
}

/** With `satisfy any`, nginx asks an allowed address for no login. `deny` comes first there, and the longest prefix in `geo`. */
function renderLoginsByAddress(variable: string, { allowed, denied, blocked, logins }: Admission): ConfigNode {
  const barred = [...parseRanges(blocked), ...parseRanges(denied)]
  const isBarred = ({ family, first, last }: Cidr): boolean =>
    barred.some((outer) => outer.family === family && outer.first <= first && last <= outer.last)
  const byRange = new Map<string, string>()
  for (const cidr of parseRanges(allowed)) if (!isBarred(cidr)) byRange.set(cidr.text, '')
  for (const cidr of barred) byRange.set(cidr.text, logins.join(' '))
  const entries = [...byRange].map(([range, text]) => directive(range, literal(text)))
  return block('geo', ['$remote_addr', variable], [directive('default', literal(logins.join(' '))), ...entries])
}

/** The names that each HTTPS port passes through, with their routes and Ingresses. */
function passedNames({ servers, gateway, options }: Model): ReadonlyMap<number, ReadonlyMap<string, StreamOrigin>> {
  const byPort = new Map<number, Map<string, StreamOrigin>>()
  const add = (port: number, name: string, origin: StreamOrigin): void =>
    void byPort.set(port, (byPort.get(port) ?? new Map()).set(name, origin))
  for (const { host, passthrough, locations } of options.sslPassthrough ? servers : []) {
    const object = locations.at(-1)?.route.ingress
    if (passthrough !== undefined && object !== undefined) add(options.httpsPort, host, { object })
  }
  for (const { own, hosts } of gateway?.passthrough ?? [])
    for (const { hostname, route } of hosts)
      if (route !== undefined) add(own?.localPort ?? options.httpsPort, hostname, { object: route })
  return byPort
}

/** Whether the first nginx has sessions for the njs script to note. */
export function notesPassthrough(model: Model): boolean {
  return watchesSessions(model.options) && passedNames(model).size > 0
}

/** For the `stream` block: what the script needs to note the sessions of SSL passthrough. */
export function renderPassthroughNotes(model: Model): readonly ConfigNode[] {
  const byPort = passedNames(model)
  const byName = [...byPort].map(([port, names]) => {
    const entries = [...names]
      .sort(([a], [b]) => compareText(a, b))
      .map(([name, origin]) => directive(name === '*' ? 'default' : mapKey(name), literal(printOrigin(origin))))
    return block('map', ['$ssl_preread_server_name', `$stream_origin_${port}`], [directive('hostnames'), ...entries])
  })
  const ports = [...byPort.keys()].map((port) => directive(String(port), `$stream_origin_${port}`))
  return [
    ...byName,
    block('map', ['$server_port', '$stream_origin'], ports),
    directive('js_set', '$stream_note', 'streams.notePassthrough'),
  ]
}

/**
 * What a first hop passes to, and what that needs in the `stream` block. The script notes a connection when nginx reads the
 * variable, so it does not run for those that go on to the HTTPS server.
 */
export function renderNotedTarget(
  target: string,
  terminating: string,
  isNoted: boolean,
): { readonly pass: ConfigNode; readonly stream: readonly ConfigNode[] } {
  if (!isNoted) return { pass: directive('proxy_pass', target), stream: [] }
  const entries = [directive(terminating, target), directive('default', interpolated(`${target}$stream_note`))]
  return {
    pass: directive('proxy_pass', `${target}_noted`),
    stream: [block('map', [target, `${target}_noted`], entries)],
  }
}
