// The directives of RequestMirror filters. A class has some slots, and Lua ends the subrequest of each one that a rule leaves empty.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, lua } from '../../language/syntax/node.ts'
import { withoutModsecurity } from '../../read/annotations/modsecurity.ts'
import type { RenderedSettings, RenderModel } from '../nginx-conf/render-model.ts'
import { renderPool } from './gateway-upstream.ts'

/** The `mirror` directives of a class with this `body`, and the location that they name. */
export function renderMirrors(
  slots: number,
  body: readonly ConfigNode[],
  render: RenderModel,
): Omit<RenderedSettings, 'redirects'> {
  const { model } = render
  const pool = renderPool('proxy', undefined, render)
  const headers = body.flatMap((node) =>
    node.kind === 'directive' && /^(proxy|grpc)_set_header$/.test(node.name)
      ? { ...node, name: 'proxy_set_header' }
      : [],
  )
  const children = [
    directive('internal'),
    ...withoutModsecurity(model.settings, model.options),
    directive('access_log', 'off'),
    directive('client_max_body_size', 0),
    lua('rewrite_by_lua_block', 'kubewire.gateway.mirror()'),
    ...headers,
    directive('proxy_http_version', '1.1'),
    directive('proxy_next_upstream', 'off'),
    // The next request of the client's connection waits for its mirrors.
    ...['connect', 'send', 'read'].map((name) => directive(`proxy_${name}_timeout`, '2s')),
    directive('proxy_pass', `http://${pool.name}$gateway_mirror_target`),
  ]
  const path = `/_gateway-mirror-${hashText(JSON.stringify(children))}/`
  return {
    body: Array.from({ length: slots }, (_, at) => directive('mirror', `${path}${at + 1}`)),
    server: [block('location', [path], children)],
    http: [pool.node],
  }
}
