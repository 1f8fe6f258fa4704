// With dynamic routing, hosts are entries of a Lua routing table. They share one `server` block and its locations,
// which name no host, path, Ingress or settings. So that a trace can show those, this file renders a host as the
// equivalent `server` block, the one that `renderConfig` would produce. No request is simulated in that block.

import { mayHoist } from '../generate/nginx-conf/inherit.ts'
import { defaultConfigPaths } from '../generate/nginx-conf/paths.ts'
import { renderModelOf } from '../generate/nginx-conf/render-model.ts'
import { renderServer, renderWwwRedirect } from '../generate/nginx-conf/server.ts'
import type { Model } from '../read/model/model.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import type { Server, WwwRedirect } from '../read/model/server.ts'
import { serverFor } from './decide.ts'
import { matchServer, type ServerMatch } from './match-server.ts'
import { fullRequest, hostName } from './request.ts'
import { runningConfig } from './running-config.ts'
import { effectiveDirectives, httpLevel, sourceTree } from './source-tree.ts'
import type { Trace } from './trace.ts'

/**
 * The data for the server blocks of one model. `inherited` has the location defaults that are written once in the
 * `http` block.
 */
const hostBlocks = oncePerObject((model: Model) => {
  const render = renderModelOf(model, defaultConfigPaths, undefined, mayHoist(model))
  return {
    inherited: sourceTree(render.defaults, 'http'),
    redirects: new Map(model.wwwRedirects.map((redirect) => [redirect.from, redirect])),
    blockFor: oncePerObject((host: Server | WwwRedirect) =>
      sourceTree(['from' in host ? renderWwwRedirect(host, render) : renderServer(host, render).server], 'http'),
    ),
  }
})

/**
 * Returns the equivalent server block for a request's Host header. Each block is rendered on first use.
 *
 * @param routeHost - the name of the table entry that the Lua router chose, if the request got that far
 */
export function hostBlock(model: Model, host: string, routeHost: string = hostName(host)): ServerMatch | undefined {
  const { redirects, blockFor } = hostBlocks(model)
  const served = redirects.get(routeHost) ?? serverFor(model, routeHost)
  // Any port will do, because a host has the same block on all of them.
  return served && matchServer(blockFor(served), fullRequest({ host, port: model.options.httpPort }))
}

/**
 * Returns the first argument of a directive in the location that served the traced request, including an inherited one.
 */
export function effectiveArgument(model: Model, { server, location }: Trace, name: string): string | undefined {
  const httpLevels = [httpLevel(runningConfig(model).nodes), hostBlocks(model).inherited]
  const serverAndLocationLevels = [server, ...location].map((node) => node?.children ?? [])
  return effectiveDirectives([...httpLevels, ...serverAndLocationLevels], name).at(-1)?.args[0]
}
