// Renders the redirect to the sign-in page (`auth-signin`) that a client gets when the external auth service answers
// 401. In outline:
//
//     location /app { error_page 401 = @signin-HASH; }
//     location @signin-HASH { internal; return 302 https://signin.example/?rd=REQUESTED_URL; }
//
// Source: ingress-nginx 1.15 template (auth location).

import { type Argument, block, type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { hasLua } from '../flags/form.ts'
import { featureOf, type RenderContext } from '../model/annotation.ts'
import { at, inServer, type PlacedOutput } from '../model/placed-output.ts'
import { hashWithoutRouteValues } from './as-data.ts'
import type { AuthCookieDirectives } from './auth-cookies.ts'
import { cors } from './cors.ts'
import { renderCors } from './cors-render.ts'
import { renderModsecurityOptOut } from './modsecurity.ts'

/** Renders the named location that redirects to the sign-in page, and the `error_page` that sends 401 there. */
export function renderSignin(
  url: Argument,
  cookies: AuthCookieDirectives,
  context: RenderContext,
): readonly PlacedOutput[] {
  // `featureOf` returns the location's parsed annotations of one group, here those for CORS.
  const corsSettings = featureOf(context.location.features, cors)
  const children = [
    directive('internal'),
    ...renderModsecurityOptOut(context.settings, context.options),
    ...cookies.response(/* always */ false),
    ...(corsSettings === undefined ? [] : renderCors(corsSettings, context).location),
    renderEscapedRequestUri(context),
    directive('return', 302, url),
  ]
  // Locations with equal settings get the same name, and so share one sign-in location.
  const name = `@signin-${hashWithoutRouteValues(children)}`
  // `at` places directives in a section of the protected location, and `inServer` in its server block.
  return [
    at('auth', directive('error_page', 401, '=', literal(name))),
    inServer(block('location', [literal(name)], children)),
  ]
}

/**
 * Appends the originally requested URL to the sign-in URL as a query parameter, unless that parameter is already
 * present.
 */
export function signinUrl(signin: string, parameter: string): string {
  const query = /\?(.*)$/.exec(signin)?.[1] ?? ''
  const redirectParameter = `${parameter}=$pass_access_scheme://$http_host$escaped_request_uri`
  if (query === '') return `${signin.replace(/\?$/, '')}?${redirectParameter}`
  // COMPAT: a parameter without a value counts as absent (template.go buildAuthSignURL).
  const pairsWithValue = query.split('&').filter((pair) => /=./.test(pair))
  const hasParameter = pairsWithValue.some((pair) => pair.split('=')[0] === parameter)
  return hasParameter ? signin : `${signin}&${redirectParameter}`
}

export const escapeRequestUriCode = 'return ngx.escape_uri(ngx.var.request_uri)'

/**
 * Sets `$escaped_request_uri` to the request URI, escaped for use as a query parameter. Without Lua it is not escaped.
 */
export function renderEscapedRequestUri({ options }: Pick<RenderContext, 'options'>): ConfigNode {
  if (!hasLua(options)) return directive('set', '$escaped_request_uri', '$request_uri')
  return directive('set_by_lua', '$escaped_request_uri', literal(escapeRequestUriCode))
}
