// Finds the Gateway listener and the route match for a request in a routing table. This is a TypeScript copy of
// lua/kubewire/gateway_match.lua, used by the simulator and by the controller when it re-authorizes open sessions.
//
// A *socket* is where the request arrived: `http` or `https` on the address shared with Ingresses, or a Gateway's own
// local port. The functions named `…Key` build the table's keys. The `routes` of a `RulesEntry` are the matches of all
// rules for one route hostname.

import { anyHostname, coveringHostnames } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { compilePattern, mayHitMatchLimit } from '../../../language/values/pattern.ts'
import type { RoutedRequest } from '../table/match.ts'
import { candidateRoutes } from '../table/path-index.ts'
import type { RouteTable } from '../table/table.ts'
import type { MatchEntry, RulesEntry, ValueEntry } from './gateway-entry.ts'
import { parseRulesEntry } from './gateway-entry-json.ts'
import { challengeSocket, foreignHostKey, listenerKey, rejectedHostKey, rulesKey } from './gateway-keys.ts'

/** The parts of a request that Gateway API matching uses. */
export interface GatewayRequest extends Pick<RoutedRequest, 'host' | 'uri' | 'args'> {
  readonly method: string
  /** Keyed by lower-case header name. */
  readonly headers: ReadonlyMap<string, string>
}

/** A request of which some header values, or all, were not recorded. */
type PartlyKnownRequest = Omit<GatewayRequest, 'headers'> & {
  readonly headers: ReadonlyMap<string, string | undefined> | undefined
}

/** The listener and the matches that one socket has for a request. */
export interface GatewayMatch {
  /** The hostname of the most specific listener that covers the request's host. */
  readonly listenerHostname: string
  /** The route hostnames that cover the host, most specific first. */
  readonly routeHostnames: readonly string[]
  /**
   * The matches that the request satisfies, in order of precedence. The first one wins. On the shared address, the list
   * is also empty if the winning route has no hostnames and another namespace owns the host.
   */
  readonly matches: readonly MatchEntry[]
  /** Returns every match of these hostnames, including those that the request does not satisfy. */
  readonly allMatches: () => readonly MatchEntry[]
  /** Whether the result may differ from nginx's, because JavaScript cannot reliably evaluate one of the regexes. */
  readonly isUncertain: boolean
}

/** Access to the Gateway API entries of a routing table. */
export interface GatewayEntries {
  hasEntry(key: string): boolean
  rulesEntry(key: string): RulesEntry | undefined
}

/** Wraps a routing table, and parses each entry on first use. */
export const gatewayEntriesOf: (table: RouteTable) => GatewayEntries = memoizeByIdentity(
  (table: RouteTable): GatewayEntries => {
    const parsed = new Map<string, RulesEntry>()
    return {
      hasEntry: (key) => key in table,
      rulesEntry: (key) => {
        if (key in table && !parsed.has(key)) parsed.set(key, parseRulesEntry(key, table))
        return parsed.get(key)
      },
    }
  },
)

/**
 * Matches a request against the listeners and rules of a socket. Returns `undefined` if no listener covers the host, or
 * if the host belongs to a rejected Gateway and no rules other than catch-all ones cover it.
 */
export function matchGateway(table: RouteTable, socket: string, request: GatewayRequest): GatewayMatch | undefined {
  return matchGatewayEntries(gatewayEntriesOf(table), socket, request, () => false)
}

/**
 * Like `matchGateway`, for a request whose headers are only partly known. A condition on a header for which
 * `isHeaderUnknown` returns true counts as satisfied.
 */
export function matchGatewayEntries(
  { hasEntry, rulesEntry }: GatewayEntries,
  socket: string,
  request: PartlyKnownRequest,
  isHeaderUnknown: (header: string) => boolean,
): GatewayMatch | undefined {
  // The host itself, and then ever broader wildcards, down to `anyHostname`.
  const candidateHostnames = coveringHostnames(request.host)
  // `challengeSocket` is a pseudo-socket for ACME challenges. It has its own rules, but uses the listeners of `http`.
  const listenerSocket = socket === challengeSocket ? 'http' : socket
  const listenerHostname = candidateHostnames.find((name) => hasEntry(listenerKey(listenerSocket, name)))
  if (listenerHostname === undefined) return undefined
  // One entry for each route hostname that covers the host. The entry's `name` is that hostname.
  const entries = candidateHostnames.flatMap((name) => rulesEntry(rulesKey(socket, listenerHostname, name)) ?? [])
  // A host of a rejected Gateway (`rejectedHostKey`) must not fall through to catch-all rules. It is served only by
  // rules whose listener or route has a hostname.
  const hasOnlyCatchAllRules = entries.every(({ name }) => name === anyHostname && listenerHostname === anyHostname)
  const isRejectedHost =
    hasOnlyCatchAllRules && candidateHostnames.some((name) => hasEntry(rejectedHostKey(socket, name)))
  if (isRejectedHost) return undefined
  const { matches, isUncertain } = findMatches(entries, request, isHeaderUnknown)
  const [first] = matches
  // On the shared address, a route without hostnames must not serve a host that another namespace owns.
  const isSharedAddress = socket.startsWith('http')
  const isHostless = first !== undefined && entries.find(({ routes }) => routes.includes(first))?.name === anyHostname
  const isOwnedByOtherNamespace =
    isSharedAddress &&
    isHostless &&
    candidateHostnames.some((name) => hasEntry(foreignHostKey(namespaceOf(first), name)))
  return {
    listenerHostname,
    routeHostnames: entries.map(({ name }) => name),
    matches: isOwnedByOtherNamespace ? [] : matches,
    allMatches: () => entries.flatMap(({ routes }) => routes),
    isUncertain,
  }
}

/** Returns the matches of these entries whose path, method, header and query conditions the request satisfies. */
function findMatches(
  entries: readonly RulesEntry[],
  request: PartlyKnownRequest,
  isHeaderUnknown: (header: string) => boolean,
): Pick<GatewayMatch, 'matches' | 'isUncertain'> {
  const { uri } = request
  // A path regex can make the result uncertain, and so can each header or query regex that `isSatisfied` tests.
  let isUncertain = entries.some(({ patterns }) => patterns.some(({ pattern }) => cannotEvaluate(pattern, uri)))
  const isSatisfied = ({ value, pattern }: ValueEntry, actual: string | undefined): boolean => {
    if (actual === undefined) return false
    if (pattern === undefined) return actual === value
    isUncertain ||= cannotEvaluate(pattern, actual)
    return compilePattern(pattern, /* ignoresCase */ false)?.test(actual) ?? false
  }
  const parameters = new URLSearchParams(request.args)
  const satisfiesHeader = (condition: ValueEntry): boolean =>
    isHeaderUnknown(condition.name) || isSatisfied(condition, request.headers?.get(condition.name))
  const satisfiesParameter = (condition: ValueEntry): boolean =>
    isSatisfied(condition, parameters.get(condition.name) ?? undefined)
  const withMatchingPath = entries.flatMap((entry) => Array.from(candidateRoutes(entry, uri), ({ route }) => route))
  // A GRPCRoute match that names a method but no service has the `suffix` `/Method`, with which the path must end.
  const matches = withMatchingPath.filter(({ suffix = '', method = request.method, headers = [], query = [] }) => {
    if (!uri.endsWith(suffix) || method !== request.method) return false
    return headers.every(satisfiesHeader) && query.every(satisfiesParameter)
  })
  return { matches, isUncertain }
}

function namespaceOf({ source: [_kind, namespace] }: MatchEntry): string {
  return namespace
}

/**
 * Reports whether JavaScript and nginx's PCRE could disagree about a match: the pattern has no JavaScript equivalent,
 * PCRE may stop at its match limit, or the text has a newline, which the engines treat differently.
 */
function cannotEvaluate(pattern: string, text: string): boolean {
  return compilePattern(pattern, false) === undefined || mayHitMatchLimit(pattern, text) || text.includes('\n')
}
