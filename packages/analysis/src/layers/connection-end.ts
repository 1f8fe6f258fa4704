// Parses the `--from` and `--to` arguments of the explain commands. Each is an address, or a reference to an object
// such as `service/shop/tea`.

import type { ClusterSnapshot, IpFamily } from '@kubewire/kube-model'
import { type ConnectionEnd, ConnectionEndError, parseConnectionEnd as parse } from '@kubewire/kube-model/internal'
import { UnknownNameError } from '../errors.ts'

/**
 * Calls `read`, and rethrows a `ConnectionEndError` (an address or object reference that cannot be resolved) as an
 * `UnknownNameError` (a mistake in the caller's arguments).
 */
export function rethrowAsArgumentError<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof ConnectionEndError ? new UnknownNameError(error.message) : error
  }
}

/**
 * Resolves an address or an object reference to an IP address and an optional port.
 *
 * @throws ArgumentError when the text is malformed, or the snapshot lacks the named object, its address or its port
 */
export function parseConnectionEnd(text: string, snapshot: ClusterSnapshot, preferredFamily?: IpFamily): ConnectionEnd {
  return rethrowAsArgumentError(() => parse(text, snapshot, preferredFamily))
}

/** Returns a note if the named object has no address in the input and one was assumed. */
export function assumedAddressNote(text: string, snapshot: ClusterSnapshot): readonly string[] {
  const { ip, isIpAssumed = false } = parseConnectionEnd(text, snapshot)
  return isIpAssumed ? [`${text} has no address yet; ${ip.text} is assumed`] : []
}

/**
 * Returns a note about which port is used if the argument names a Service with several ports and does not choose one.
 */
export function firstPortNote(text: string, snapshot: ClusterSnapshot): readonly string[] {
  const [, namespace = '', name = ''] = /^service\/([^/]+)\/([^/:]+)$/.exec(text) ?? []
  const ports = snapshot.services.get(name, namespace)?.spec?.ports ?? []
  const [first] = ports
  if (first === undefined || ports.length < 2) return []
  const portText = `${first.port}/${(first.protocol ?? 'TCP').toLowerCase()}`
  return [`using port ${portText}, the first of ${ports.length} (${text}:PORT selects another)`]
}
