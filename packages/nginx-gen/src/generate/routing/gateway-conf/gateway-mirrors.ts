// Renders the directives for Gateway API RequestMirror filters, for gateway-transport.ts. Rules with equal
// settings share one named location, which has a fixed number of `mirror` directives ("slots"). Lua sets the target of
// each, and ends the subrequests of the slots that a rule does not use.

import { hashText } from '../../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, lua } from '../../../language/syntax/node.ts'
import { renderModsecurityOptOut } from '../../../read/annotations/modsecurity.ts'
import type { RenderedSettings, RenderModel } from '../../nginx-conf/render-model.ts'
import { renderUpstreamPool } from './gateway-upstream.ts'

/**
 * Renders one `mirror` directive for each slot, their internal location and its upstream. `body` has the directives of
 * the mirrored location, from which the request headers are copied. The result groups the new directives by where they
 * belong: in the mirrored location (`body`), in `server` or in `http`.
 */
export function renderMirrors(
  slots: number,
  body: readonly ConfigNode[],
  render: RenderModel,
): Omit<RenderedSettings, 'hostRedirects'> {
  const { model } = render
  // `pool` is an `upstream` block in which Lua picks the endpoint.
  const pool = renderUpstreamPool('proxy', /* tls */ undefined, render)
  // A mirror always uses `proxy_pass`, so the headers of a gRPC location are converted.
  const headers = body.flatMap((node) =>
    node.kind === 'directive' && /^(proxy|grpc)_set_header$/.test(node.name)
      ? { ...node, name: 'proxy_set_header' }
      : [],
  )
  const children = [
    directive('internal'),
    ...renderModsecurityOptOut(model.settings, model.options),
    directive('access_log', 'off'),
    directive('client_max_body_size', 0),
    lua('rewrite_by_lua_block', 'kubewire.gateway.mirror()'),
    ...headers,
    directive('proxy_http_version', '1.1'),
    directive('proxy_next_upstream', 'off'),
    // Short timeouts, because the next request on the client's connection waits until the mirrors have finished.
    ...['connect', 'send', 'read'].map((name) => directive(`proxy_${name}_timeout`, '2s')),
    directive('proxy_pass', `http://${pool.name}$gateway_mirror_target`),
  ]
  // The hash gives equal mirror locations the same path. Lua reads the slot's number from the end of the URI.
  const path = `/_gateway-mirror-${hashText(JSON.stringify(children))}/`
  return {
    body: Array.from({ length: slots }, (_, index) => directive('mirror', `${path}${index + 1}`)),
    server: [block('location', [path], children)],
    http: [pool.node],
  }
}
