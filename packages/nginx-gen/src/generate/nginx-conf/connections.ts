// The connections of a worker, and the share of them that TCP and UDP sessions may hold.

import { type ConfigNode, directive, interpolated } from '../../language/syntax/node.ts'
import { defaultConnections } from '../../read/config-map/workers.ts'
import type { Model } from '../../read/model/model.ts'
import { listenAddresses } from './listeners.ts'

/** What the nginx for streams holds whatever its ports: three listening sockets, the channel, the resolver and a timer. */
const ownConnections = 6

/** COMPAT: 0 means three quarters of the files that a worker may open, 1,024 of them left aside (nginx.go generateTemplate). */
export function connectionsOf({ settings, options }: Model): number {
  const wanted = settings['max-worker-connections']
  if (wanted !== 0 || options.openFiles === undefined) return wanted
  const files = settings['max-worker-open-files'] || Math.max(options.openFiles - 1024, 1024)
  return Math.floor((files * 3) / 4)
}

/**
 * The connections of a worker of the nginx for streams. Each listening socket takes one, so these come on top of the setting.
 * They count twice: with a sixteenth left, nginx closes connections whose request is not yet read, such as a health check's.
 */
export function streamConnectionsOf(model: Model): number {
  const ports = model.stream.length + (model.gateway?.streams?.length ?? 0)
  const held = ports * listenAddresses(model).length + ownConnections
  return (connectionsOf(model) || defaultConnections) + 2 * held
}

/** The counters, for the `stream` block. Each worker has its own connections, so the keys have its process ID. */
export function renderSessionZones(): readonly ConfigNode[] {
  return [
    directive('limit_conn_zone', '$pid', 'zone=stream_sessions:1m'),
    directive('limit_conn_zone', '$pid', 'zone=udp_sessions:1m'),
    directive('limit_conn_zone', interpolated('$pid $server_port'), 'zone=port_sessions:1m'),
  ]
}

/**
 * The budget of a stream server. UDP leaves half of the connections to TCP. Beside HTTP, streams leave it a quarter. In an nginx
 * of their own, a port that is full, as in a loop, leaves an eighth to the other ports.
 */
export function renderSessionLimits(isUdp: boolean, model: Model, isAlone: boolean): readonly ConfigNode[] {
  const connections = connectionsOf(model) || defaultConnections
  // A session holds two connections, and nginx counts to 65,535.
  const sessions = Math.min(connections / 2, 65_535)
  const limit = (zone: string, share: number): ConfigNode => directive('limit_conn', zone, Math.ceil(sessions * share))
  return [
    limit('stream_sessions', isAlone ? 7 / 8 : 3 / 4),
    isUdp ? limit('udp_sessions', 1 / 2) : limit('port_sessions', 3 / 4),
  ]
}
