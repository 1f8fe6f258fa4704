// Renders the request headers of a FastCGI location. A parameter `HTTP_X_USER` replaces the client's `X-User` and
// `X_User`, even if it is empty.
// Source: nginx ngx_http_fastcgi_module.c, ngx_http_fastcgi_init_params.

import { block, type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { directivesOfSnippets, ownSnippetDirectives } from '../../read/annotations/as-data.ts'
import { backendProtocolFamily } from '../../read/annotations/backend-protocol.ts'
import { featureOf, type RenderContext } from '../../read/model/annotation.ts'
import { headerVariable, type RequestHeader } from './request-headers.ts'

/** nginx keeps these names in a hash with a fixed bucket size, and rejects the configuration for a longer one. */
const maxNameLength = 46

/** Skips the headers that the user has set by hand. */
export function renderFastcgiHeaders(headers: readonly RequestHeader[], context: RenderContext): readonly ConfigNode[] {
  const ownParameters = [
    ...featureOf(context.location.features, backendProtocolFamily).fastcgiParams.map(([name]) => name),
    ...ownSnippetDirectives(context).flatMap(({ name, args }) => (name === 'fastcgi_param' ? args.slice(0, 1) : [])),
  ]
  const editedHeaders = directivesOfSnippets(context)
    .filter(({ name }) => /^more_(?:set|clear)_input_headers$/.test(name))
    .flatMap(({ args }) => args.map((text) => parameterOf(text.replace(/:.*/s, ''))))
  return headers.flatMap(({ name, value, isDefault }): readonly ConfigNode[] => {
    const parameter = parameterOf(name)
    if (ownParameters.includes(parameter) || (isDefault && editedHeaders.includes(parameter))) return []
    // Such a header cannot be replaced, so the client must not send it.
    if (name.length > maxNameLength)
      return [block('if', [headerVariable(name), '!=', literal('')], [directive('return', 400)])]
    return [directive('fastcgi_param', literal(parameter), value, 'if_not_empty')]
  })
}

function parameterOf(header: string): string {
  return `HTTP_${header.toUpperCase().replaceAll('-', '_')}`
}
