// Computes `worker_connections`, and the `limit_conn` directives that restrict TCP and UDP sessions to a share of those
// connections. TCP and UDP are served either by the nginx that serves HTTP, or by a second instance, the TCP/UDP nginx.

import { type ConfigNode, directive, interpolated } from '../../language/syntax/node.ts'
import { defaultWorkerConnections } from '../../read/config-map/workers.ts'
import type { Model } from '../../read/model/model.ts'
import { listenAddresses } from './listeners.ts'
import { encryptingHopsOf } from './stream-backend-tls.ts'

/**
 * The connection slots that a worker of the TCP/UDP nginx uses even without TCP or UDP ports: one each for three
 * listening sockets of its own, the channel to the master process, the resolver and a timer.
 */
const fixedConnections = 6

/** The highest value that `limit_conn` accepts. */
const maxSessions = 65_535

/**
 * Returns the configured value of `worker_connections`. A result of 0 means that `defaultWorkerConnections` applies,
 * because `max-worker-connections` is 0 and the open-file limit (`options.openFiles`) is unknown.
 *
 * COMPAT: `max-worker-connections: 0` means three quarters of `max-worker-open-files`. That setting defaults to the
 * open-file limit minus 1,024, but at least 1,024 (ingress-nginx, `generateTemplate` in nginx.go).
 */
export function workerConnectionsOf({ settings, options }: Model): number {
  const configured = settings['max-worker-connections']
  if (configured !== 0 || options.openFiles === undefined) return configured
  const files = settings['max-worker-open-files'] || Math.max(options.openFiles - 1024, 1024)
  return Math.floor((files * 3) / 4)
}

/**
 * Returns `worker_connections` for the TCP/UDP nginx: the configured value, plus a reserve for nginx's own sockets.
 *
 * More than a sixteenth of the total must stay free. Otherwise nginx closes connections whose request it has not yet
 * read, such as a health check's. Adding the reserve a second time ensures that margin for any number of ports.
 */
export function streamWorkerConnectionsOf(model: Model): number {
  const configMapPorts = model.stream.length
  const streams = model.gateway?.streams ?? []
  const listeningSockets = (configMapPorts + streams.length) * listenAddresses(model).length
  const mixedPorts = streams.filter(({ termination }) => termination?.isMixed).length
  const encryptingHops = streams.reduce((sum, stream) => sum + encryptingHopsOf(stream).size, 0)
  const reserved = listeningSockets + 2 * mixedPorts + encryptingHops + fixedConnections
  const configured = workerConnectionsOf(model) || defaultWorkerConnections
  // Each hop over a Unix socket takes two more connections for a session, which the budgets do not count.
  const hopsPerSession = Number(mixedPorts > 0) + Number(encryptingHops > 0)
  return configured + hopsPerSession * Math.min(configured, 2 * maxSessions) + 2 * reserved
}

/**
 * Renders the `limit_conn_zone` session counters for the `stream` block. `worker_connections` applies to each worker
 * separately, so every key contains the worker's process ID.
 */
export function renderSessionZones(): readonly ConfigNode[] {
  return [
    directive('limit_conn_zone', '$pid', 'zone=stream_sessions:1m'),
    directive('limit_conn_zone', '$pid', 'zone=udp_sessions:1m'),
    directive('limit_conn_zone', interpolated('$pid $server_port'), 'zone=port_sessions:1m'),
  ]
}

/**
 * Renders the session limits of one stream server, as shares of the configured connections of one worker:
 *
 * - All UDP sessions may use half, which leaves the rest for TCP.
 * - One TCP port may use three quarters.
 * - All sessions together may use three quarters if this nginx also serves HTTP. Otherwise they may use seven eighths,
 *   so that one saturated TCP port (in a proxy loop, for example) leaves an eighth for the other ports.
 *
 * @param isStreamOnly - whether this is the TCP/UDP nginx, which serves no HTTP traffic
 */
export function renderSessionLimits(isUdp: boolean, model: Model, isStreamOnly: boolean): readonly ConfigNode[] {
  const connections = workerConnectionsOf(model) || defaultWorkerConnections
  // A session uses two connections (client and backend).
  const sessions = Math.min(connections / 2, maxSessions)
  const limit = (zone: string, share: number): ConfigNode => directive('limit_conn', zone, Math.ceil(sessions * share))
  return [
    limit('stream_sessions', isStreamOnly ? 7 / 8 : 3 / 4),
    isUdp ? limit('udp_sessions', 1 / 2) : limit('port_sessions', 3 / 4),
  ]
}
