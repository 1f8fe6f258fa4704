// What /health, /ready and /metrics answer.

import type { EndpointReply } from '@kubewire/daemon-kit'
import type { DnsServer, ReadyConfig } from '@kubewire/dns-core'
import type { HttpPlugin } from './http-sites.ts'

/** What the routes read; changes at a reload or at the end. */
export interface HttpState {
  server: DnsServer
  /** The DNS ports are open. */
  isListening: boolean
  isShuttingDown: boolean
  metricsText(): Promise<string>
  /** Plugins that are not ready in any process of the group; absent where there is no group. */
  waiting?(): Promise<readonly string[]>
}

/** The route of one plugin. */
export interface HttpRoute {
  readonly plugin: HttpPlugin
  readonly path: string
  answer(): Promise<EndpointReply>
}

/** The routes of all three plugins. */
export function httpRoutes(state: HttpState): readonly HttpRoute[] {
  // By identity, so that nothing carries over to the plugins of the next configuration.
  const wasReady = new WeakSet<object>()
  const ready = async (): Promise<EndpointReply> => {
    if (state.isShuttingDown) return { status: 503, body: 'Shutting down' }
    const own = notReady(state.server, wasReady)
    const waiting = new Set(own.length > 0 ? own : await state.waiting?.())
    if (waiting.size > 0) return { status: 503, body: [...waiting].join(',') }
    return state.isListening ? { body: 'OK' } : { status: 503, body: 'Starting' }
  }
  const contentType = 'text/plain; version=0.0.4; charset=utf-8'
  return [
    { plugin: 'health', path: '/health', answer: async () => ({ body: 'OK' }) },
    { plugin: 'ready', path: '/ready', answer: ready },
    { plugin: 'prometheus', path: '/metrics', answer: async () => ({ contentType, body: await state.metricsText() }) },
  ]
}

/** With `until-ready` a plugin that was ready once is not asked again. */
function notReady({ blocks }: DnsServer, wasReady: WeakSet<object>): readonly string[] {
  const config = blocks
    .flatMap(({ plan }) => plan.plugins)
    .find(({ definition }) => definition.name === 'ready')?.config
  const asksOnce = ((config as ReadyConfig | undefined)?.monitor ?? 'until-ready') === 'until-ready'
  const waiting: string[] = []
  for (const { name, plugin } of blocks.flatMap((block) => block.plugins)) {
    if (plugin.isReady === undefined || (asksOnce && wasReady.has(plugin))) continue
    if (plugin.isReady()) wasReady.add(plugin)
    else waiting.push(name)
  }
  return waiting
}
