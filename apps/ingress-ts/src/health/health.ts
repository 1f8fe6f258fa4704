// The controller's HTTP server on `--healthz-port`. It serves the health check, `/metrics`, `/build` and `/syncz`,
// which shows how far nginx has caught up with the cluster.

import { type EndpointHandler, type Endpoints, type Log, serveEndpoints } from '@kubewire/daemon-kit'
import type { StreamingMetrics } from '@kubewire/daemon-kit/internal'
import type { NginxControlClient } from '../nginx/data-push.ts'
import type { NginxProcess } from '../nginx/nginx-process.ts'
import type { StreamSync } from '../sync/stream-sync.ts'

/** The listen address, and the sources of the responses. */
export interface HealthParts {
  readonly address: string
  readonly port: number
  readonly healthPath: string
  readonly metrics: StreamingMetrics
  readonly beforeScrape: () => void
  /** The nginx that serves HTTP and HTTPS. */
  readonly nginx: NginxProcess
  /** The client of that nginx's control socket, over which the controller sends it the backends. */
  readonly controlClient: NginxControlClient
  /** Manages a second nginx, which runs only if TCP or UDP ports need it. */
  readonly streams: Pick<StreamSync, 'whyNotServing'>
  readonly isShuttingDown: () => boolean
  /**
   * Returns the body of `/syncz`: the resource versions that nginx has applied, and the numbers of syncs (rounds of
   * applying cluster changes to nginx) and reloads.
   */
  readonly syncProgress: () => unknown
  readonly log: Log
}

export function serveHealth(parts: HealthParts): Promise<Endpoints> {
  const { metrics } = parts
  const health: EndpointHandler = async () => {
    const reason = await whyUnhealthy(parts)
    return reason === undefined
      ? { body: 'ok' }
      : { status: 500, body: `[-]nginx-ingress-controller failed: ${reason}\n` }
  }
  return serveEndpoints({
    address: parts.address,
    port: parts.port,
    log: parts.log,
    routes: {
      [parts.healthPath]: health,
      '/metrics': () => {
        parts.beforeScrape()
        return metrics.scrape()
      },
      '/syncz': () => ({ contentType: 'application/json', body: JSON.stringify(parts.syncProgress()) }),
      '/build': () => ({ contentType: 'application/json', body: JSON.stringify({ name: 'ingress-ts' }) }),
    },
  })
}

// Returns the reason why the health check fails, or `undefined` if it passes.
//
// COMPAT: healthy means that the controller is not shutting down, nginx is running, and nginx has received the backends
// at least once (ingress-nginx 1.15 checker.go). In addition, nginx must have a free connection, or it would answer
// every request with 500. `controlClient.whyNotServing` checks the backends and the free connection. If the TCP/UDP
// nginx is needed, it must be serving too.
export async function whyUnhealthy(parts: HealthParts): Promise<string | undefined> {
  if (parts.isShuttingDown()) return 'the ingress controller is shutting down'
  if (parts.nginx.pid === undefined) return 'nginx is not running'
  try {
    return (await parts.controlClient.whyNotServing()) ?? (await parts.streams.whyNotServing())
  } catch {
    return 'nginx does not answer'
  }
}
