// Renders the directives with which nginx workers record each session (a long-running request or connection) and the
// access rules that admitted it. The controller uses the records to close sessions that newer rules would reject.
//
// read/model/session.ts defines the record format, and lua/kubewire/session_watch.lua reports and closes the sessions.
// `tracksOpenSessions` reports whether this feature is enabled. In names, *login* means an authentication method:
// `basic` or `external`. The variables of an HTTP request are:
//
// - `$kubewire_session`: the record, as tab-separated fields. The first lists the access rules, such as `@basic any`.
// - `$kubewire_request`: the last fields of the record, which are the same expression in every location.
// - `$kubewire_login`: under `satisfy any`, the method that admitted the client, or the name of a variable that
//   contains it. The value `none` only makes Lua read the client's address after the access checks.
// - `$kubewire_filter_login`: `external` if the route has an ExternalAuth filter.
//
// SSL passthrough connections never reach an HTTP server. passthrough-sessions.ts records those.

import type { Cidr } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { type AddressListName, parseRanges } from '../../read/annotations/address-lists.ts'
import { snippetsHaveDirective } from '../../read/annotations/as-data.ts'
import { sourceRanges } from '../../read/annotations/source-ranges.ts'
import { tracksOpenSessions } from '../../read/flags/form.ts'
import { featureOf, type RenderContext } from '../../read/model/annotation.ts'
import { hasExtension } from '../../read/model/extended-options.ts'
import type { Model } from '../../read/model/model.ts'
import { at, inHttp, type PlacedOutput } from '../../read/model/placed-output.ts'
import { requestSessionFields } from '../../read/model/session.ts'
import { type PathProtections, readProtections } from '../../read/protections/path-protections.ts'
import { addressListToken, certificateSubjectToken } from '../../read/protections/session-tokens.ts'

/**
 * Defines `$kubewire_request` in the `http` block. All fields are joined in one variable, because each variable that
 * Lua reads adds cost to every request.
 */
export function renderSessionVariables({ options }: Model): readonly ConfigNode[] {
  if (!tracksOpenSessions(options)) return []
  // `volatile` makes nginx evaluate the variable again after an internal redirect.
  const entries = [directive('volatile'), directive('default', interpolated(requestSessionFields.join('\t')))]
  return [block('map', [literal(''), '$kubewire_request'], entries)]
}

/**
 * Declares the session variables, in a server that receives no client traffic. nginx rejects a variable that is never
 * set, and if the catch-all server denies all requests there may be no location that sets them.
 */
export function renderSessionDeclarations({ options }: Model): readonly ConfigNode[] {
  if (!tracksOpenSessions(options)) return []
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

/**
 * Renders the directives that record a request. They go at the start of a location, before a snippet or a rewrite can
 * change the request.
 */
export function renderSessionRecord(context: RenderContext): readonly PlacedOutput[] {
  const { location, server, settings, options } = context
  if (!tracksOpenSessions(options)) return []
  const requirements = readProtections({ features: location.features, path: location.route.path, server }, settings)
  const addressMayChange = mayChangeAddress(context)
  // The leading `@` distinguishes a request from the other record formats.
  const fields = [
    `@${listRuleTokens(requirements, context).join(' ')}`,
    addressMayChange ? '' : '$remote_addr',
    server.clientAuth?.kind === 'verify' ? '$ssl_client_s_dn' : '',
    '$kubewire_request',
  ]
  // `at` places a directive in a section of the location, and `inHttp` in the `http` block.
  const record = at('variables', directive('set', '$kubewire_session', interpolated(fields.join('\t'))))
  // Under `satisfy any`, only one check has to pass, so the record must also say which one did.
  if (requirements.satisfiesAny && requirements.logins.length > 0)
    return [record, ...renderUsedAuthMethod(requirements)]
  // The record above omits an address that may still change. Any value in `$kubewire_login`, even `none`, makes Lua
  // read the address after the access checks.
  return addressMayChange ? [record, at('variables', directive('set', '$kubewire_login', 'none'))] : [record]
}

/**
 * Reports whether the client's address may still change before the access checks. If so, `$remote_addr` must not be
 * read earlier, because nginx caches its first value.
 */
function mayChangeAddress(context: RenderContext): boolean {
  const { settings, options } = context
  if (settings['use-proxy-protocol'] && settings['use-forwarded-headers']) return true
  // An extension (the module that `--extension` loads) can add any directive, including those of the realip module.
  if (hasExtension(options)) return true
  const readsHeader = settings['use-forwarded-headers'] || settings['enable-real-ip']
  // A snippet can configure realip, or use `more_set_input_headers` to change the header that realip reads.
  return snippetsHaveDirective(context, readsHeader ? /real_ip|input_headers/ : /real_ip/)
}

/**
 * Lists the access rules of a location as tokens (short words) for the session record. `requirements.logins` are the
 * location's authentication methods.
 *
 * The token for a list of source ranges is its hash. Tokens are written to nginx.conf, so ranges that are stored in the
 * Lua routing table get none: every change to them would otherwise cause a reload. The controller can evaluate those
 * ranges without a token, since no snippet affects them and Lua interprets them as the controller does.
 */
function listRuleTokens(requirements: PathProtections, context: RenderContext): readonly string[] {
  const { clientAuth } = context.server
  const areRangesInTable =
    sourceRanges.routeData?.(featureOf(context.location.features, sourceRanges), context) !== undefined
  // `allowed` and `denied` are the location's source ranges, and `blocked` is the ConfigMap's `block-cidrs`.
  const lists: readonly AddressListName[] = areRangesInTable ? ['blocked'] : ['allowed', 'denied', 'blocked']
  const tokens = lists
    .filter((list) => requirements[list].length > 0)
    .map((list) => addressListToken(list, requirements[list]))
  tokens.push(...requirements.logins)
  if (requirements.satisfiesAny) tokens.push('any')
  if (clientAuth?.kind !== 'verify') return tokens
  if (clientAuth.verifyClient === 'on') tokens.push('certificate')
  if (clientAuth.matchCn !== undefined) tokens.push(certificateSubjectToken(clientAuth.matchCn))
  return tokens
}

/**
 * Records which authentication method admitted the client under `satisfy any`, where nginx tries the address, then the
 * password, then the external auth service. `$kubewire_login` contains that method, or the name of a variable that
 * contains it. lua/kubewire/requests.lua reads it.
 */
function renderUsedAuthMethod(requirements: PathProtections): readonly PlacedOutput[] {
  const { allowed, denied, blocked, logins, satisfiesAny } = requirements
  const [firstMethod = '', secondMethod] = logins
  const identity = JSON.stringify({ allowed, denied, blocked, logins, satisfiesAny })
  // The name of a variable that is empty for an allowed address, and `firstMethod` for any other.
  const byAddress = `kubewire_login_${hashText(identity).slice(0, 16)}`
  const hasAllowList = allowed.length > 0
  const placed = [at('variables', directive('set', '$kubewire_login', hasAllowList ? byAddress : firstMethod))]
  if (hasAllowList) placed.push(inHttp(renderAuthMethodByAddress(`$${byAddress}`, requirements, firstMethod)))
  // If there are two methods, the second is external auth. `auth_request_set` takes effect only if nginx gets that far.
  if (secondMethod !== undefined)
    placed.push(at('auth', directive('auth_request_set', '$kubewire_login', secondMethod)))
  return placed
}

/** Marks requests as externally authenticated, in the shared location of a route with an ExternalAuth filter. */
export function renderFilterAuthMethod({ options }: Model): readonly ConfigNode[] {
  return tracksOpenSessions(options) ? [directive('set', '$kubewire_filter_login', 'external')] : []
}

/**
 * Renders a `geo` block that sets `variable` to the empty string for allowed addresses, which need no authentication
 * under `satisfy any`, and to `authMethod` for the others. In nginx's access check `deny` takes precedence, but in
 * `geo` the longest prefix does, so allowed ranges inside a denied range are omitted.
 */
function renderAuthMethodByAddress(
  variable: string,
  { allowed, denied, blocked }: PathProtections,
  authMethod: string,
): ConfigNode {
  const deniedRanges = [...parseRanges(blocked), ...parseRanges(denied)]
  const isDenied = ({ family, first, last }: Cidr): boolean =>
    deniedRanges.some((outer) => outer.family === family && outer.first <= first && last <= outer.last)
  const byRange = new Map<string, string>()
  for (const cidr of parseRanges(allowed)) if (!isDenied(cidr)) byRange.set(cidr.text, '')
  for (const cidr of deniedRanges) byRange.set(cidr.text, authMethod)
  const entries = [...byRange].map(([range, text]) => directive(range, literal(text)))
  return block('geo', ['$remote_addr', variable], [directive('default', literal(authMethod)), ...entries])
}
