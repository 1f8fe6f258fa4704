// Helps to explain a simulated request, whose record is a `Trace`. With dynamic routing, hosts are entries of a Lua
// routing table and share one generic `server` block, which shows no host, path, Ingress or settings.
// `equivalentServerBlock` therefore renders the `server` block that a host would have without that table; no request is
// simulated in it. `effectiveArgument` looks up a directive that applied to the request.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { mayHoistDefaultsToHttp } from '../generate/nginx-conf/inherit.ts'
import { defaultConfigPaths } from '../generate/nginx-conf/paths.ts'
import { buildRenderModel } from '../generate/nginx-conf/render-model.ts'
import { renderServer, renderWwwRedirect } from '../generate/nginx-conf/server.ts'
import type { Model } from '../read/model/model.ts'
import type { Server, WwwRedirect } from '../read/model/server.ts'
import { findServerForHost } from './find-server.ts'
import { matchServer, type ServerMatch } from './match-server.ts'
import { normalizeHostHeader, withRequestDefaults } from './request.ts'
import { simulatedConfigOf } from './running-config.ts'
import { effectiveDirectives, httpDirectives, sourceTree } from './source-tree.ts'
import type { Trace } from './trace.ts'

/**
 * Returns the data for the server blocks of a model, cached per model. `httpDefaults` has the default directives of
 * locations that are written once in the `http` block, which is done only if `mayHoistDefaultsToHttp` finds it safe.
 * `blockFor` renders a host, or a `from-to-www-redirect` redirect, which is recognized by its field `from`.
 */
const serverBlockRenderer = memoizeByIdentity((model: Model) => {
  const renderModel = buildRenderModel(
    model,
    defaultConfigPaths,
    /* previous */ undefined,
    mayHoistDefaultsToHttp(model),
  )
  return {
    httpDefaults: sourceTree(renderModel.httpDefaults, 'http'),
    redirects: new Map(model.wwwRedirects.map((redirect) => [redirect.from, redirect])),
    blockFor: memoizeByIdentity((host: Server | WwwRedirect) =>
      sourceTree(
        ['from' in host ? renderWwwRedirect(host, renderModel) : renderServer(host, renderModel).server],
        'http',
      ),
    ),
  }
})

/**
 * Returns the equivalent server block for a request's Host header. Each block is rendered on first use.
 *
 * @param routeHost - the name of the table entry that the Lua router chose, if the request got that far
 */
export function equivalentServerBlock(
  model: Model,
  host: string,
  routeHost: string = normalizeHostHeader(host),
): ServerMatch | undefined {
  const { redirects, blockFor } = serverBlockRenderer(model)
  const serverOrRedirect = redirects.get(routeHost) ?? findServerForHost(model, routeHost)
  // Any port will do, because a host has the same block on all of them.
  return (
    serverOrRedirect &&
    matchServer(blockFor(serverOrRedirect), withRequestDefaults({ host, port: model.options.httpPort }))
  )
}

/**
 * Returns the first argument of a directive in the location that served the traced request, including an inherited one.
 */
export function effectiveArgument(model: Model, { server, location }: Trace, name: string): string | undefined {
  // The blocks are listed outermost first. As in nginx, the innermost one that has the directive wins.
  const httpLevels = [httpDirectives(simulatedConfigOf(model).nodes), serverBlockRenderer(model).httpDefaults]
  const serverAndLocationLevels = [server, ...location].map((node) => node?.children ?? [])
  return effectiveDirectives([...httpLevels, ...serverAndLocationLevels], name).at(-1)?.args[0]
}
