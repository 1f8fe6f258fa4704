// The `proxy_pass` of stream servers.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, interpolated, literal } from '../config/node.ts'
import { endpointName } from '../destinations/endpoint-name.ts'
import { destinationName, renderDestinationResolver } from '../destinations/query-name.ts'
import { hashText } from '../encoding/hash.ts'
import type { BackendEndpoint } from '../model/backend.ts'
import type { StreamBackend, StreamTarget } from '../model/stream.ts'
import type { ControllerOptions } from '../options/controller-options.ts'

/** The target that closes a connection. nginx logs "no live upstreams" with this name. */
const noEndpoints = 'no-endpoints'
const closingUpstream = block('upstream', [noEndpoints], [directive('server', '0.0.0.1:1', 'down')])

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
): { readonly value: ReturnType<typeof literal>; readonly nodes: readonly ConfigNode[] } {
  const shares = targets.flatMap(({ weight, backend }) => {
    const addresses = backend === undefined ? [] : addressesOf(backend, options)
    return (addresses.length === 0 ? [noEndpoints] : addresses).map((address, _, all) => ({
      address,
      weight: weight / all.length,
    }))
  })
  const closing = shares.every(({ address }) => address !== noEndpoints) && shares.length > 0 ? [] : [closingUpstream]
  if (shares.length < 2) return { value: literal(shares[0]?.address ?? noEndpoints), nodes: closing }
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
      ...closing,
      block('split_clients', [key, variable], [...entries, directive('*', literal(largest?.address ?? ''))]),
    ],
  }
}

function addressesOf(backend: StreamBackend, options: ControllerOptions): readonly string[] {
  return (
    backend.endpoints?.map((one) => addressOf(one, backend.service.namespace ?? 'default', options)) ??
    backend.targetPorts.map((targetPort) => `${endpointName({ ...backend, targetPort })}:${targetPort}`)
  )
}

function addressOf({ address, port }: BackendEndpoint, namespace: string, { host }: ControllerOptions): string {
  const isChecked = host?.hasResolver === true && parseIp(address) === undefined
  return joinHostPort(isChecked ? destinationName(address, port, 'endpoint', namespace) : address, port)
}
