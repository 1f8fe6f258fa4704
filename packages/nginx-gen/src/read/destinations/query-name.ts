// Encodes and decodes the DNS names that nginx sends to the controller. nginx asks the controller to resolve host
// names that users choose, such as that of an `auth-url`, so that the controller can reject forbidden addresses such as
// loopback (policy.ts). That decision also needs the port and the purpose, so the query name includes them:
// `HOST_.PORT.PURPOSE.NAMESPACE.destination.invalid`, such as `login.example.org_.443.auth.shop.destination.invalid`.

import { type ConfigNode, directive } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { DestinationPurpose } from './policy.ts'

/** The parts of an encoded query name. */
export interface DestinationQuery {
  /** A DNS name or an IPv4 address. A name with a trailing dot is absolute. */
  readonly host: string
  readonly port: number
  /** What nginx connects to: a backend's `endpoint`, a `mirror` target, or an external `auth` service. */
  readonly purpose: DestinationPurpose
  /** The namespace whose quota of lookups the query counts against. */
  readonly namespace: string
}

/**
 * Builds the encoded query name. The host, port and namespace may be nginx variables. Without the underscore, a host
 * with a trailing dot would give two dots in a row, which a DNS name cannot have.
 */
export function encodeDestinationName(
  host: string,
  port: number | string,
  purpose: DestinationPurpose,
  namespace: string,
): string {
  return `${host}_.${port}.${purpose}.${namespace}.destination.invalid`
}

/** Parses a name that `encodeDestinationName` built. Returns `undefined` for any other name. */
export function parseDestinationName(name: string): DestinationQuery | undefined {
  const [, host, port, purpose, namespace = ''] =
    /^(.+)_\.(\d{1,5})\.(endpoint|mirror|auth)\.([^.]+)\.destination\.invalid$/.exec(name.toLowerCase()) ?? []
  if (host === undefined) return undefined
  return { host, port: Number(port), purpose: purpose as DestinationPurpose, namespace }
}

/**
 * Renders the `resolver` directive that sends queries to the controller, which listens for DNS on the status port over
 * UDP.
 */
export function renderDestinationResolver({ statusPort, ipv6 }: ControllerOptions): ConfigNode {
  return directive('resolver', `127.0.0.1:${statusPort}`, ...(ipv6 ? [] : ['ipv6=off']))
}
