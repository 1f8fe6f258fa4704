// The `proxy_pass` of stream servers.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { destinationName, renderDestinationResolver } from '../../read/destinations/query-name.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { BackendEndpoint } from '../../read/model/backend.ts'
import type { StreamTarget } from '../../read/model/stream.ts'

/** The target that closes a connection. nginx logs "no live upstreams" with this name. */
const noEndpoints = 'no-endpoints'
/** The upstream of that target. */
export const closingUpstream: ConfigNode = renderUpstream(noEndpoints, [])

/** How an nginx serves its streams. */
export interface StreamMode {
  /** It serves no HTTP. */
  readonly isAlone: boolean
  /** The njs script picks the targets. */
  readonly isScripted: boolean
}

/** Where `proxy_pass` sends a connection, and the block that takes it there. */
export interface Hop {
  readonly address: string
  readonly upstream?: ConfigNode
}

/** An `upstream` block. Without endpoints it closes connections. */
export function renderUpstream(name: string, endpoints: readonly BackendEndpoint[]): ConfigNode {
  const servers = endpoints.map(({ address, port }) => directive('server', literal(joinHostPort(address, port))))
  return block('upstream', [name], servers.length > 0 ? servers : [directive('server', '0.0.0.1:1', 'down')])
}

/** Resolves the name at each connection: in a constant `proxy_pass`, a name that does not exist would stop every reload. */
export function renderNamedTarget(
  endpoint: BackendEndpoint,
  namespace: string,
  options: ControllerOptions,
): readonly ConfigNode[] {
  return renderPass(literal(addressOf(endpoint, namespace, options)), options)
}

/** Passes to the address or name in a value. */
export function renderPass(value: ReturnType<typeof literal>, options: ControllerOptions): readonly ConfigNode[] {
  return [
    ...(options.host?.hasResolver ? [renderDestinationResolver(options)] : []),
    // `set` runs before the server name is read, so a variable is passed as it is.
    ...(value.kind === 'interpolated'
      ? [directive('proxy_pass', value)]
      : [directive('set', '$stream_target', value), directive('proxy_pass', '$stream_target')]),
  ]
}

/** A value for `renderPass` that picks among targets by weight, and what it needs in the `stream` block. */
export function renderChoice(
  targets: readonly StreamTarget[],
  options: ControllerOptions,
  hopOf: (target: StreamTarget) => Hop | undefined = () => undefined,
): { readonly value: ReturnType<typeof literal>; readonly nodes: readonly ConfigNode[] } {
  const picked = targets.map((one) => ({ ...(hopOf(one) ?? targetOf(one, options)), weight: one.weight }))
  const shares = picked.map(({ address, weight }) => ({ address, weight }))
  const upstreams = picked.flatMap(({ upstream }) => upstream ?? [])
  if (shares[0] === undefined) return { value: literal(noEndpoints), nodes: [closingUpstream] }
  if (shares.length === 1) return { value: literal(shares[0].address), nodes: upstreams }
  const total = shares.reduce((sum, { weight }) => sum + weight, 0)
  // nginx takes hundredths of a percent, and no share of 0. The largest share gets the remainder.
  const [largest, ...others] = shares.toSorted((a, b) => b.weight - a.weight)
  const entries = others.flatMap(({ address, weight }) => {
    const hundredths = Math.floor((10_000 * weight) / total)
    return hundredths === 0 ? [] : directive(`${(hundredths / 100).toFixed(2)}%`, literal(address))
  })
  const variable = `$split_${hashText(JSON.stringify(shares)).slice(0, 24)}`
  const key = interpolated('$remote_addr $remote_port $connection $msec')
  return {
    value: interpolated(variable),
    nodes: [
      ...upstreams,
      block('split_clients', [key, variable], [...entries, directive('*', literal(largest?.address ?? ''))]),
    ],
  }
}

function targetOf({ backend }: StreamTarget, options: ControllerOptions): Hop {
  const [first, second] = backend?.endpoints ?? []
  if (backend === undefined || first === undefined) return { address: noEndpoints, upstream: closingUpstream }
  if (second === undefined) return { address: addressOf(first, backend.service.namespace ?? 'default', options) }
  const address = `stream-${hashText(JSON.stringify(backend.endpoints))}`
  return { address, upstream: renderUpstream(address, backend.endpoints) }
}

function addressOf({ address, port }: BackendEndpoint, namespace: string, { host }: ControllerOptions): string {
  const isChecked = host?.hasResolver === true && parseIp(address) === undefined
  return joinHostPort(isChecked ? destinationName(address, port, 'endpoint', namespace) : address, port)
}
