// Helps to explain a simulated request, whose record is a `Trace`. With dynamic routing, hosts are entries of a Lua
// routing table and share one generic `server` block, which shows no host, path, Ingress or settings. `hostBlock`
// therefore renders the `server` block that a host would have without that table; no request is simulated in it.
// `effectiveArgument` looks up a directive that applied to the request.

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
 * Returns the data for the server blocks of a model, cached per model. `inherited` has the default directives of
 * locations that are written once in the `http` block, which is done only if `mayHoist` finds it safe. `blockFor`
 * renders a host, or a `from-to-www-redirect` redirect, which is recognized by its field `from`.
 */
const hostBlocks = oncePerObject((model: Model) => {
  const render = renderModelOf(model, defaultConfigPaths, /* previous */ undefined, mayHoist(model))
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
  // The blocks are listed outermost first. As in nginx, the innermost one that has the directive wins.
  const httpLevels = [httpLevel(runningConfig(model).nodes), hostBlocks(model).inherited]
  const serverAndLocationLevels = [server, ...location].map((node) => node?.children ?? [])
  return effectiveDirectives([...httpLevels, ...serverAndLocationLevels], name).at(-1)?.args[0]
}
