// The directives by which the daemon's workers describe their sessions, so that one that would now be refused can be ended.
// read/model/session.ts has the format, and lua/kubewire/session_watch.lua does the rest.

import { type Cidr, compareText } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import {
  type Admission,
  parseRanges,
  type RangeList,
  rangesWord,
  readAdmission,
  subjectWord,
} from '../../read/annotations/admission.ts'
import { isInSnippets } from '../../read/annotations/as-data.ts'
import { sourceRanges } from '../../read/annotations/source-ranges.ts'
import { watchesSessions } from '../../read/flags/form.ts'
import { at, featureOf, inHttp, type Placed, type RenderContext } from '../../read/model/annotation.ts'
import { serviceOf } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import { printOrigin, requestFields } from '../../read/model/session.ts'
import { mapKey } from './variables.ts'

/** For `http`. One variable holds all fields, because each one that Lua reads costs every request. */
export function renderSessionVariables({ options }: Model): readonly ConfigNode[] {
  if (!watchesSessions(options)) return []
  // A request that is redirected inside nginx reads it again.
  const entries = [directive('volatile'), directive('default', interpolated(requestFields.join('\t')))]
  return [block('map', [literal(''), '$kubewire_request'], entries)]
}

/** For a server without clients, because nginx rejects a variable that nothing sets. A default server that denies has no location. */
export function renderSessionDeclarations({ options }: Model): readonly ConfigNode[] {
  if (!watchesSessions(options)) return []
  const names = [
    'namespace',
    'ingress_name',
    'service_name',
    'location_path',
    'kubewire_filter_login',
    'kubewire_login',
  ]
  return names.map((name) => directive('set', `$${name}`, literal('')))
}

/** For the start of a location: records a request before a snippet or a rewrite can change it. */
export function renderSessionRecord(context: RenderContext): readonly Placed[] {
  const { location, server, settings, options } = context
  if (!watchesSessions(options)) return []
  const admission = readAdmission(location.features, location.route.path, settings, server.snippet)
  const isAddressLate = mayChangeAddress(context)
  const fields = [
    `@${listApplied(admission, context).join(' ')}`,
    isAddressLate ? '' : '$remote_addr',
    server.clientAuth?.kind === 'verify' ? '$ssl_client_s_dn' : '',
    '$kubewire_request',
  ]
  const record = at('variables', directive('set', '$kubewire_session', interpolated(fields.join('\t'))))
  if (admission.satisfiesAny && admission.logins.length > 0) return [record, ...renderUsedLogin(admission)]
  return isAddressLate ? [record, at('variables', directive('set', '$kubewire_login', 'none'))] : [record]
}

/** Whether the client's address is final only at the access checks. `$remote_addr` keeps the value of its first reading. */
function mayChangeAddress(context: RenderContext): boolean {
  const { settings, options } = context
  const readsHeader = settings['use-forwarded-headers'] || settings['enable-real-ip']
  return (
    (settings['use-proxy-protocol'] && settings['use-forwarded-headers']) ||
    ('hasExtension' in options && options.hasExtension === true) ||
    isInSnippets(context, readsHeader ? /real_ip|input_headers/ : /real_ip/)
  )
}

/**
 * The protections of a location, as words. Lists that are route data have none, because they must not change the class. No
 * snippet bears on those, and Lua reads them as the controller does.
 */
function listApplied(admission: Admission, context: RenderContext): readonly string[] {
  const { clientAuth } = context.server
  const areData = sourceRanges.routeData?.(featureOf(context.location.features, sourceRanges), context) !== undefined
  const lists: readonly RangeList[] = areData ? ['blocked'] : ['allowed', 'denied', 'blocked']
  const words = lists.filter((list) => admission[list].length > 0).map((list) => rangesWord(list, admission[list]))
  words.push(...admission.logins)
  if (admission.satisfiesAny) words.push('any')
  if (clientAuth?.kind !== 'verify') return words
  if (clientAuth.verifyClient === 'on') words.push('certificate')
  if (clientAuth.matchCn !== undefined) words.push(subjectWord(clientAuth.matchCn))
  return words
}

/**
 * With `satisfy any`, nginx tries the address, then the password, then the external service, until one admits the client.
 * `$kubewire_login` tells lua/kubewire/requests.lua which login that was, or names the variable that does.
 */
function renderUsedLogin(admission: Admission): readonly Placed[] {
  const [first = '', second] = admission.logins
  const byAddress = `kubewire_login_${hashText(JSON.stringify(admission)).slice(0, 16)}`
  const hasList = admission.allowed.length > 0
  const placed = [at('variables', directive('set', '$kubewire_login', hasList ? byAddress : first))]
  if (hasList) placed.push(inHttp(renderLoginByAddress(`$${byAddress}`, admission, first)))
  if (second !== undefined) placed.push(at('auth', directive('auth_request_set', '$kubewire_login', second)))
  return placed
}

/** For the class of a route with an ExternalAuth filter. */
export function renderFilterLogin({ options }: Model): readonly ConfigNode[] {
  return watchesSessions(options) ? [directive('set', '$kubewire_filter_login', 'external')] : []
}

/** nginx asks an allowed address for no login. `deny` comes first there, and the longest prefix in `geo`. */
function renderLoginByAddress(variable: string, { allowed, denied, blocked }: Admission, login: string): ConfigNode {
  const barred = [...parseRanges(blocked), ...parseRanges(denied)]
  const isBarred = ({ family, first, last }: Cidr): boolean =>
    barred.some((outer) => outer.family === family && outer.first <= first && last <= outer.last)
  const byRange = new Map<string, string>()
  for (const cidr of parseRanges(allowed)) if (!isBarred(cidr)) byRange.set(cidr.text, '')
  for (const cidr of barred) byRange.set(cidr.text, login)
  const entries = [...byRange].map(([range, text]) => directive(range, literal(text)))
  return block('geo', ['$remote_addr', variable], [directive('default', literal(login)), ...entries])
}

/** The names that each HTTPS port passes through, each with its `printOrigin`. */
function passedNames({ servers, gateway, options }: Model): ReadonlyMap<number, ReadonlyMap<string, string>> {
  const byPort = new Map<number, Map<string, string>>()
  const add = (port: number, name: string, origin: string): void =>
    void byPort.set(port, (byPort.get(port) ?? new Map()).set(name, origin))
  for (const { host, passthrough, locations } of options.sslPassthrough ? servers : []) {
    const root = locations.at(-1)?.route
    if (passthrough !== undefined && root?.ingress !== undefined)
      add(options.httpsPort, host, printOrigin(root.ingress, [serviceOf(root)]))
  }
  for (const { own, hosts } of gateway?.passthrough ?? [])
    for (const { hostname, route, targets } of hosts) {
      // The first hop does not know which of them the second one chooses.
      const services = targets.flatMap(({ backend }) => backend?.service ?? [])
      if (route !== undefined) add(own?.localPort ?? options.httpsPort, hostname, printOrigin(route, services))
    }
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
      .map(([name, origin]) => directive(name === '*' ? 'default' : mapKey(name), literal(origin)))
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
