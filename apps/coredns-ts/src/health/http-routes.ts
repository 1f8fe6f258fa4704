// The handlers of `/health`, `/ready` and `/metrics`, which http-servers.ts serves.

import type { EndpointReply } from '@kubewire/daemon-kit'
import type { ScrapeReply } from '@kubewire/daemon-kit/internal'
import type { DnsServer } from '@kubewire/dns-core'
import type { ReadyConfig } from '@kubewire/dns-core/internal'
import type { HttpPlugin } from './http-socket-specs.ts'

/** The daemon state that the handlers read. `createFrontend` updates it at startup, on reload and at shutdown. */
export interface HttpState {
  server: DnsServer
  /** Whether the DNS ports are open. */
  isListening: boolean
  isShuttingDown: boolean
  metricsText(): Promise<string>
  /**
   * Returns the names of the plugins that are not ready in one or more worker processes. Present only if the
   * `-workers` flag runs the server as several processes.
   */
  notReadyInWorkers?(): Promise<readonly string[]>
}

/** The HTTP path and handler of one plugin. */
export interface HttpRoute {
  readonly plugin: HttpPlugin
  readonly path: string
  answer(): Promise<EndpointReply>
}

/** Returns the routes of the `health`, `ready` and `prometheus` plugins. */
export function createHttpRoutes(state: HttpState): readonly HttpRoute[] {
  // The plugins that have been ready at least once. The set holds plugin objects rather than names, so that readiness
  // does not carry over to the plugins of a reloaded Corefile.
  const onceReadyPlugins = new WeakSet<object>()
  const ready = async (): Promise<EndpointReply> => {
    if (state.isShuttingDown) return { status: 503, body: 'Shutting down' }
    const notReadyHere = findNotReadyPlugins(state.server, onceReadyPlugins)
    // One plugin that is not ready here already decides the status, so the other workers need not be queried then.
    const notReadyNames = new Set(notReadyHere.length > 0 ? notReadyHere : await state.notReadyInWorkers?.())
    if (notReadyNames.size > 0) return { status: 503, body: [...notReadyNames].join(',') }
    return state.isListening ? { body: 'OK' } : { status: 503, body: 'Starting' }
  }
  const contentType = 'text/plain; version=0.0.4; charset=utf-8'
  const scrape = async (): Promise<ScrapeReply> => ({ contentType, body: await state.metricsText(), moreText: [] })
  return [
    { plugin: 'health', path: '/health', answer: async () => ({ body: 'OK' }) },
    { plugin: 'ready', path: '/ready', answer: ready },
    { plugin: 'prometheus', path: '/metrics', answer: scrape },
  ]
}

/**
 * Returns the names of the plugins that are not ready, and adds the ready ones to `onceReadyPlugins`. The `monitor`
 * option of the Corefile's first `ready` directive applies to all server blocks. With `until-ready`, the default, a
 * plugin that was ready once is not checked again.
 */
function findNotReadyPlugins({ blocks }: DnsServer, onceReadyPlugins: WeakSet<object>): readonly string[] {
  const config = blocks
    .flatMap(({ plan }) => plan.plugins)
    .find(({ definition }) => definition.name === 'ready')?.config
  const checksOnce = (config as ReadyConfig | undefined)?.monitor !== 'continuously'
  const notReadyNames: string[] = []
  for (const { name, plugin } of blocks.flatMap((block) => block.plugins)) {
    if (plugin.isReady === undefined || (checksOnce && onceReadyPlugins.has(plugin))) continue
    if (plugin.isReady()) onceReadyPlugins.add(plugin)
    else notReadyNames.push(name)
  }
  return notReadyNames
}
