// Opens one HTTP socket for http-servers.ts. The `health`, `ready` and `prometheus` plugins can share a socket. With
// `prometheus { tls FILE }`, the socket applies that file, the "web configuration": TLS, basic authentication, headers
// and a rate limit.

import { type EndpointHandler, type Log, serveEndpoints } from '@kubewire/daemon-kit'
import type { ClientBudget } from '@kubewire/daemon-kit/internal'
import { readWebConfig } from '../metrics/web-config.ts'
import type { HttpRoute } from './http-routes.ts'
import { canonicalAddress, type HttpPlugin, type HttpSocketSpec, rethrowWithPluginNames } from './http-socket-specs.ts'

export interface OpenHttpSocket {
  /** The socket's address and port, the plugins that it serves, and the path of its web configuration. */
  spec: HttpSocketSpec
  /** Switches to the plugins of a reloaded Corefile, and rereads the web configuration file. */
  update(spec: HttpSocketSpec): void
  close(): Promise<void>
}

// How often the web configuration file is reread. CoreDNS reads it for every connection.
const webConfigPollMs = 1000

/**
 * Opens one HTTP server. A route returns 404 unless its plugin is configured for the local address that the request
 * arrived on.
 */
export async function openHttpSocket(
  spec: HttpSocketSpec,
  routes: readonly HttpRoute[],
  log: Log,
  budget: ClientBudget,
): Promise<OpenHttpSocket> {
  const { address, port, webConfigPath } = spec
  const webConfig = webConfigPath === undefined ? undefined : readWebConfig(webConfigPath)
  const handlerOf =
    ({ plugin, answer }: HttpRoute): EndpointHandler =>
    ({ localAddress = '', headers }) => {
      // `openSocket`, defined below, has the current spec, which a reload replaces.
      if (!servesPlugin(openSocket.spec, plugin, localAddress)) return { status: 404, body: '404 page not found\n' }
      // `guard` calls `answer` only if the request passes the rate limit and authentication.
      return webConfig === undefined ? answer() : webConfig.guard(answer, headers.authorization)
    }
  const endpoints = await serveEndpoints({
    address,
    port,
    log,
    budget,
    routes: Object.fromEntries(routes.map((route) => [route.path, handlerOf(route)])),
    ...(webConfig?.tls && { tls: webConfig.tls }),
  }).catch(rethrowWithPluginNames(spec.servedPlugins.map(({ plugin }) => plugin)))
  const refresh = (): void => webConfig?.refresh(endpoints.setTls, log)
  const timer = webConfig && setInterval(refresh, webConfigPollMs)
  const openSocket: OpenHttpSocket = {
    spec,
    update(next) {
      openSocket.spec = next
      refresh()
    },
    close() {
      clearInterval(timer)
      return endpoints.close()
    },
  }
  return openSocket
}

/** Reports whether a plugin is configured for the wildcard, the socket's address or the request's local address. */
function servesPlugin(spec: HttpSocketSpec, plugin: HttpPlugin, localAddress: string): boolean {
  const addresses = ['', spec.address, canonicalAddress(localAddress)]
  return spec.servedPlugins.some((served) => served.plugin === plugin && addresses.includes(served.address))
}
