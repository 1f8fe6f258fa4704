// Renders the `proxy_pass` of stream servers whose targets are written into the configuration, with the upstreams and
// weighted splits that it needs. Used for TCP and UDP services, Gateway listeners and SSL passthrough. A "target" is
// a backend Service with a weight.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import {
  type Argument,
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  type TextArgument,
} from '../../language/syntax/node.ts'
import { encodeDestinationName, renderDestinationResolver } from '../../read/destinations/query-name.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { BackendEndpoint } from '../../read/model/backend.ts'
import type { StreamTarget } from '../../read/model/stream.ts'
import { escapeMapKey } from './variables.ts'

/** The name of the upstream that closes connections. It appears in nginx's "no live upstreams" log message. */
const closingUpstreamName = 'no-endpoints'
/** An upstream without endpoints, which closes every connection that is passed to it. */
export const closingUpstream: ConfigNode = renderUpstream(closingUpstreamName, [])

/** How one nginx process serves TCP and UDP. */
export interface StreamMode {
  /** Whether this is the separate nginx process for TCP and UDP ports, which serves no HTTP traffic. */
  readonly isStreamOnly: boolean
  /** Whether an njs (nginx JavaScript) script picks the targets, instead of their being written into nginx.conf. */
  readonly usesNjsScript: boolean
}

/** Some directives of a stream `server`, and the `nodes` that they need in the `stream` block. */
export interface StreamServerPart {
  readonly nodes: readonly ConfigNode[]
  readonly server: readonly ConfigNode[]
}

/**
 * The address that `proxy_pass` connects to, with the `upstream` or `server` block that defines it, if one is needed.
 */
export interface PassTarget {
  readonly address: string
  readonly definingBlock?: ConfigNode
}

/** Renders an `upstream` block. If there are no endpoints, the upstream closes every connection. */
export function renderUpstream(name: string, endpoints: readonly BackendEndpoint[]): ConfigNode {
  const servers = endpoints.map(({ address, port }) => directive('server', literal(joinHostPort(address, port))))
  // nginx requires at least one `server`. The address of one that is marked `down` is never used.
  return block('upstream', [name], servers.length > 0 ? servers : [directive('server', '0.0.0.1:1', 'down')])
}

/**
 * Renders a `proxy_pass` to a DNS name that nginx resolves for each connection. In a constant `proxy_pass`, a name that
 * does not resolve would make every reload fail.
 */
export function renderDnsNameProxyPass(
  endpoint: BackendEndpoint,
  namespace: string,
  options: ControllerOptions,
): readonly ConfigNode[] {
  return renderVariableProxyPass(literal(addressOf(endpoint, namespace, options)), options)
}

/**
 * Renders a `proxy_pass` through a variable. `value` is an address, a DNS name, an upstream or a variable that contains
 * one.
 */
export function renderVariableProxyPass(value: TextArgument, options: ControllerOptions): readonly ConfigNode[] {
  return [
    // With `hasResolver`, the controller answers nginx's DNS queries, so add a `resolver` directive that points to it.
    ...(options.host?.hasResolver ? [renderDestinationResolver(options)] : []),
    // A constant goes through `set`, because nginx would otherwise resolve it when it loads the configuration. A value
    // with variables goes directly into `proxy_pass`, because `set` runs before the SNI name is read.
    ...(value.kind === 'interpolated'
      ? [directive('proxy_pass', value)]
      : [directive('set', '$stream_target', value), directive('proxy_pass', '$stream_target')]),
  ]
}

/**
 * Returns a value for `renderVariableProxyPass` that chooses among the targets by weight, and the blocks that it needs
 * in `stream`. `hopOf` can replace a target with an intermediate stream server that forwards to it.
 */
export function renderWeightedTargets(
  targets: readonly StreamTarget[],
  options: ControllerOptions,
  hopOf: (target: StreamTarget) => PassTarget | undefined = () => undefined,
): { readonly value: TextArgument; readonly nodes: readonly ConfigNode[] } {
  const weighted = targets.map((target) => {
    const passTarget = hopOf(target) ?? buildPassTarget(target, options)
    return { ...passTarget, weight: target.weight }
  })
  const shares = weighted.map(({ address, weight }) => ({ address, weight }))
  const upstreams = weighted.flatMap(({ definingBlock }) => definingBlock ?? [])
  if (shares[0] === undefined) return { value: literal(closingUpstreamName), nodes: [closingUpstream] }
  if (shares.length === 1) return { value: literal(shares[0].address), nodes: upstreams }
  // The variable is named after a hash of `shares`, so equal splits get the same name.
  const variable = `$split_${hashText(JSON.stringify(shares)).slice(0, 24)}`
  return { value: interpolated(variable), nodes: [...upstreams, renderSplit(variable, shares)] }
}

/** Renders a `map` from the server name in `source` to `variable`. The name `*` is the default. */
export function renderServerNameMap(
  source: '$ssl_preread_server_name' | '$ssl_server_name',
  variable: string,
  values: ReadonlyMap<string, Argument>,
): ConfigNode {
  const entries = [...values].map(([name, value]) => directive(name === '*' ? 'default' : escapeMapKey(name), value))
  return block('map', [source, variable], [directive('hostnames'), ...entries])
}

/** Renders a `split_clients` block that sets `variable` to one of the addresses, in proportion to their weights. */
function renderSplit(
  variable: string,
  shares: readonly { readonly address: string; readonly weight: number }[],
): ConfigNode {
  const total = shares.reduce((sum, { weight }) => sum + weight, 0)
  // `split_clients` accepts hundredths of a percent, and rejects 0%. The largest share gets the remainder.
  const [largest, ...others] = shares.toSorted((a, b) => b.weight - a.weight)
  const entries = others.flatMap(({ address, weight }) => {
    const hundredths = Math.floor((10_000 * weight) / total)
    return hundredths === 0 ? [] : directive(`${(hundredths / 100).toFixed(2)}%`, literal(address))
  })
  // `split_clients` hashes this key. It differs for each session, so the choice is effectively random.
  const key = interpolated('$remote_addr $remote_port $connection $msec')
  return block('split_clients', [key, variable], [...entries, directive('*', literal(largest?.address ?? ''))])
}

/** Returns the address for a target. A single endpoint is used directly, and several need an `upstream` block. */
function buildPassTarget({ backend }: StreamTarget, options: ControllerOptions): PassTarget {
  const [first, second] = backend?.endpoints ?? []
  if (backend === undefined || first === undefined)
    return { address: closingUpstreamName, definingBlock: closingUpstream }
  if (second === undefined) return { address: addressOf(first, backend.service.namespace ?? 'default', options) }
  const address = `stream-${hashText(JSON.stringify(backend.endpoints))}`
  return { address, definingBlock: renderUpstream(address, backend.endpoints) }
}

/**
 * Formats an endpoint as `host:port`. If the controller resolves names for nginx, a DNS name is encoded with its port
 * and namespace, so that the controller can reject forbidden addresses (see read/destinations/query-name.ts).
 */
function addressOf({ address, port }: BackendEndpoint, namespace: string, { host }: ControllerOptions): string {
  const isResolvedByController = host?.hasResolver === true && parseIp(address) === undefined
  return joinHostPort(
    isResolvedByController ? encodeDestinationName(address, port, 'endpoint', namespace) : address,
    port,
  )
}
