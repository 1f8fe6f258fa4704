// Parses and renders the annotations `default-backend`, `custom-http-errors` and `disable-proxy-intercept-errors`. They
// name a substitute Service, which answers when the Ingress's backend has no endpoints and serves the pages for chosen
// error codes. A later step, "translation" (read/translate/default-backend.ts), resolves that Service to a backend.

import { directive, literal, word } from '../../language/syntax/node.ts'
import type { ValueParser } from '../../language/values/value-parser.ts'
import { flag, textMatching } from '../../language/values/values.ts'
import { defineAnnotation, featureOf, type RenderContext } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, inHttp, inServer, markPerRoute, type PlacedOutput, requestHeader } from '../model/placed-output.ts'
import { directivesOfSnippets, handWrittenDirectives } from './as-data.ts'
import { cors } from './cors.ts'
import { renderErrorPageCors } from './cors-render.ts'
import { customHeaders } from './custom-headers.ts'
import { type ErrorPageVariant, errorLocationName, errorLocationSuffix, renderErrorLocation } from './error-pages.ts'
import { externalAuth } from './external-auth.ts'
import { appliesToLocation, type ExternalAuth } from './external-auth-render.ts'

/** The name prefix of backends that substitute for a backend without endpoints. */
export const substituteBackendPrefix = 'custom-default-backend-'

/** The error handling of a location. */
export interface ErrorHandling {
  /** The Service that `default-backend` names, in the namespace of the Ingress. */
  readonly service: string | undefined
  /** The backend of `service`. It is set during translation, if the Service has endpoints or `isStandby` is true. */
  readonly backend: string | undefined
  /**
   * Whether lua/kubewire/substitute.lua decides for each request whether to fall back to the substitute, so that
   * nginx.conf does not depend on which backends have endpoints.
   */
  readonly isStandby?: boolean
  /** The status codes that get a custom page. If `undefined`, those of the ConfigMap apply. */
  readonly codes: readonly number[] | undefined
  /** Whether the backend's own error responses pass through, so that only errors of nginx get a custom page. */
  readonly keepsUpstreamErrors: boolean
}

/**
 * Parses `custom-http-errors`. 499 (client closed the connection) is excluded, because nginx rejects an `error_page`
 * for it. Codes may be separated by commas, spaces or nothing: `404,503`, `404 503` and `404503` are equivalent.
 */
const codeList: ValueParser<readonly number[]> = {
  expected: 'comma-separated status codes from 400 to 599, except 499',
  parse: (text) =>
    /^(?:(?!499)[45][0-9]{2}(?: *, *| +|(?=[45])|$))*$/.test(text)
      ? [...new Set([...text.matchAll(/[45][0-9]{2}/g)].map(Number))]
      : undefined,
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const defaultBackendAnnotation = defineAnnotation({
  names: ['default-backend'],
  access: 'not-simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: textMatching(/^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/, 'the name of a Service'),
  invalid: 'refuse',
  fallback: 'none',
  summary: 'Service that answers where the backend has no endpoints, and for custom-http-errors',
  tier: 2,
})

const customHttpErrors = defineAnnotation({
  names: ['custom-http-errors'],
  access: 'not-simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: codeList,
  invalid: 'refuse',
  fallback: 'the ConfigMap value',
  summary: 'status codes of the backend that are replaced by the default backend',
  tier: 2,
})

const disableProxyInterceptErrors = defineAnnotation({
  names: ['disable-proxy-intercept-errors'],
  access: 'harmless',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'false',
  summary: 'keeps errors of the backend; only those of nginx itself are replaced',
  tier: 3,
})

/**
 * The three annotations as one "family": `resolve` reads them from an Ingress, and `render` turns the result into
 * directives. `at` puts directives into a named section of the location, and `inServer` into the server block.
 * `gatewayApi` is empty because Gateway API has no equivalent.
 */
export const errorHandling: BuiltInFamily<ErrorHandling> = {
  name: 'error-handling',
  annotations: [defaultBackendAnnotation, customHttpErrors, disableProxyInterceptErrors],
  gatewayApi: '',
  changesBackends: ({ service }) => service !== undefined,
  protections: () => ({}),
  resolve: (read, context) => {
    const service = read(defaultBackendAnnotation)
    if (service !== undefined && context.snapshot.services.get(service, context.namespace) === undefined) {
      const missing = { kind: 'Service', namespace: context.namespace, name: service }
      context.warn(
        defaultBackendAnnotation,
        { message: 'the Service does not exist', missing },
        'the default backend answers',
      )
    }
    return {
      service,
      backend: undefined,
      codes: read(customHttpErrors),
      // COMPAT: this annotation does not default to the ConfigMap key `disable-proxy-intercept-errors`. That key
      // applies only to the ConfigMap's own `custom-http-errors` (the `http` block of ingress-nginx's template).
      keepsUpstreamErrors: read(disableProxyInterceptErrors) ?? false,
    }
  },
  render: (value, context) => {
    const { location } = context
    const placed: PlacedOutput[] = []
    const backend = value.backend ?? defaultBackendName
    if (value.isStandby) {
      // Tells Lua the substitute, and the backend that it may replace. With dynamic routing, `markPerRoute` stores the
      // name in the routing table instead of nginx.conf.
      placed.push(
        at(
          'variables',
          directive('set', '$substitute_backend', markPerRoute('route_substitute', literal(backend))),
          directive('set', '$substitute_for', '$proxy_upstream_name'),
        ),
      )
    } else if (location.route.backend.startsWith(substituteBackendPrefix)) {
      // Translation has already replaced a backend without endpoints by its substitute.
      placed.push(...substituteHeaders.map(([name, text]) => requestHeader(name, word(text))))
    }
    const hasOwnPages = (value.codes ?? []).length > 0
    return [...placed, ...(hasOwnPages ? renderOwnErrorPages(value, context) : renderRepeatedErrorPages(context))]
  },
}

function renderOwnErrorPages(value: ErrorHandling, context: RenderContext): readonly PlacedOutput[] {
  const { backend = defaultBackendName, codes = [], keepsUpstreamErrors } = value
  // A script can read an error page only if that has the CORS headers too (ingress-nginx issue 9009).
  const policy = overridesCors(context) ? undefined : featureOf(context.location.features, cors)
  const { location: corsNodes = [], http = [] } = policy === undefined ? {} : renderErrorPageCors(policy, context)
  const variant = { cors: corsNodes, authHeaders: appliedExternalAuth(context)?.responseHeaders ?? [] }
  return [
    ...(keepsUpstreamErrors ? [] : [at('errors', directive('proxy_intercept_errors', 'on'))]),
    // Any snippet of the host may refer to the error location without a suffix.
    ...codes.map((code) => inServer(renderErrorLocation(backend, code, context))),
    ...(corsNodes.length > 0 ? [inHttp(...http)] : []),
    ...renderErrorPages(backend, codes, context, variant),
  ]
}

/**
 * Repeats the ConfigMap's error pages where the inherited ones would not do: beside the `error_page` of `auth-signin`,
 * which ends their inheritance, and if they must not get the client's copy of an authentication service's headers.
 */
function renderRepeatedErrorPages(context: RenderContext): readonly PlacedOutput[] {
  const codes = context.settings['custom-http-errors']
  const auth = codes.length === 0 ? undefined : appliedExternalAuth(context)
  if (auth === undefined) return []
  const authHeaders = auth.responseHeaders
  // An `error_page` in a snippet takes the place of the ConfigMap's.
  const inheritsPages = !handWrittenDirectives(context).some(({ name }) => name === 'error_page')
  const isRepeated = auth.signin !== undefined || (authHeaders.length > 0 && inheritsPages)
  return isRepeated ? renderErrorPages(defaultBackendName, codes, context, { authHeaders }) : []
}

/** Renders the `error_page` directives, and their locations if those are a variant. */
function renderErrorPages(
  backend: string,
  codes: readonly number[],
  context: RenderContext,
  variant: ErrorPageVariant,
): readonly PlacedOutput[] {
  const suffix = errorLocationSuffix(context, variant)
  return codes.flatMap((code) => [
    at('errors', directive('error_page', code, '=', errorLocationName(backend, code, suffix))),
    ...(suffix === '' ? [] : [inServer(renderErrorLocation(backend, code, context, variant))]),
  ])
}

function appliedExternalAuth(context: RenderContext): ExternalAuth | undefined {
  const auth = featureOf(context.location.features, externalAuth)
  return auth && appliesToLocation(auth, context) ? auth : undefined
}

/** Reports whether a snippet or `custom-headers` may allow fewer origins than the CORS annotations do. */
function overridesCors(context: RenderContext): boolean {
  const headers = [
    ...directivesOfSnippets(context).flatMap(({ args }) => args),
    ...featureOf(context.location.features, customHeaders).map(([name]) => name),
  ]
  return headers.some((text) => /^access-control-(?:allow-)?(?:origin|credentials|\*)/i.test(text))
}

/** The request headers that tell a substitute backend which Service it answers for. */
const substituteHeaders: readonly (readonly [string, string])[] = [
  ['X-Code', '503'],
  ['X-Format', '$http_accept'],
  ['X-Namespace', '$namespace'],
  ['X-Ingress-Name', '$ingress_name'],
  ['X-Service-Name', '$service_name'],
  ['X-Service-Port', '$service_port'],
]
