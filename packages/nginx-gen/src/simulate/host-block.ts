// A host of the routing table, written as the server block that `renderConfig` gives it. No request runs through that block:
// it is how a trace names the host, the path, the Ingress and their settings.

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
import { httpLevel, inForce, sourceTree } from './source-tree.ts'
import type { Trace } from './trace.ts'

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
 * The block for the `Host` of a request. Each is rendered when it is first needed.
 *
 * @param routeHost - the entry of the table that the router chose, if it got that far
 */
export function hostBlock(model: Model, host: string, routeHost: string = hostName(host)): ServerMatch | undefined {
  const { redirects, blockFor } = hostBlocks(model)
  const served = redirects.get(routeHost) ?? serverFor(model, routeHost)
  // A host has the same block on all ports.
  return served && matchServer(blockFor(served), fullRequest({ host, port: model.options.httpPort }))
}

/** The first argument of a directive, as the location that answered has or inherits it. */
export function argumentInForce(model: Model, { server, location }: Trace, name: string): string | undefined {
  const outer = [httpLevel(runningConfig(model).nodes), hostBlocks(model).inherited]
  const inner = [server, ...location].map((node) => node?.children ?? [])
  return inForce([...outer, ...inner], name).at(-1)?.args[0]
}
