// nginx resolves the names that tenants choose through the controller, which applies the destination policy to the
// answer. The policy needs the port and the use, so the queried name carries them: `HOST_.PORT.USE.NAMESPACE.destination.invalid`.

import { type ConfigNode, directive } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { DestinationUse } from './policy.ts'

/** What a query of nginx asks for. */
export interface DestinationQuery {
  /** A name or an IPv4 address. A name with a final dot is absolute. */
  readonly host: string
  readonly port: number
  readonly use: DestinationUse
  /** Whose share of the lookups the query uses. */
  readonly namespace: string
}

/** The name to query. Each part may be an nginx variable. The underscore preserves a final dot of the host. */
export function destinationName(host: string, port: number | string, use: DestinationUse, namespace: string): string {
  return `${host}_.${port}.${use}.${namespace}.destination.invalid`
}

/** Reads a name of `destinationName`; `undefined` for any other. */
export function parseDestinationName(name: string): DestinationQuery | undefined {
  const [, host, port, use, namespace = ''] =
    /^(.+)_\.(\d{1,5})\.(endpoint|mirror|auth)\.([^.]+)\.destination\.invalid$/.exec(name.toLowerCase()) ?? []
  return host === undefined ? undefined : { host, port: Number(port), use: use as DestinationUse, namespace }
}

/** The `resolver` directive for such names. The controller listens on the UDP port with the number of the status port. */
export function renderDestinationResolver({ statusPort, ipv6 }: ControllerOptions): ConfigNode {
  return directive('resolver', `127.0.0.1:${statusPort}`, ...(ipv6 ? [] : ['ipv6=off']))
}
