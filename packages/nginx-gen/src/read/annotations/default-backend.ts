// default-backend, custom-http-errors, disable-proxy-intercept-errors: who answers for an empty backend, and whose page
// replaces an error of the backend. Which backend it is, is decided in read/translate/default-backend.ts.

import { directive, literal, word } from '../../language/syntax/node.ts'
import { flag, textOf, type ValueParser } from '../../language/values/values.ts'
import { at, defineAnnotation, inServer, type Placed, perRoute, requestHeader } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { errorLocation, errorLocationName } from './error-pages.ts'

/** How names of backends begin that stand in for empty ones. */
export const substitutePrefix = 'custom-default-backend-'

/** What a location does with errors. */
export interface ErrorHandling {
  /** Service of the Ingress's namespace. */
  readonly service: string | undefined
  /** Its backend, once it is known to have endpoints, or with `isStandby`. */
  readonly backend: string | undefined
  /** Whether lua/kubewire/substitute.lua looks at the endpoints for each request, so that the text does not depend on them. */
  readonly isStandby?: boolean
  /** Status codes that are replaced; `undefined`: those of the ConfigMap. */
  readonly codes: readonly number[] | undefined
  readonly keepsUpstreamErrors: boolean
}

/** nginx takes no page for 499, which no client would see. */
const codeList: ValueParser<readonly number[]> = {
  expected: 'comma-separated status codes from 400 to 599, except 499',
  parse: (text) =>
    /^(?:(?!499)[45][0-9]{2}(?: *, *| +|(?=[45])|$))*$/.test(text)
      ? [...new Set([...text.matchAll(/[45][0-9]{2}/g)].map(Number))]
      : undefined,
}

const defaultBackendAnnotation = defineAnnotation({
  names: ['default-backend'],
  access: 'not-simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: textOf(/^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/, 'the name of a Service'),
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

/** See the file header. */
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
      // COMPAT: the key of this name is about the codes of the ConfigMap alone (template, http part).
      keepsUpstreamErrors: read(disableProxyInterceptErrors) ?? false,
    }
  },
  render: (value, { location, settings, options }) => {
    const placed: Placed[] = []
    const backend = value.backend ?? defaultBackendName
    if (value.isStandby) {
      placed.push(
        at(
          'variables',
          directive('set', '$substitute_backend', perRoute('route_substitute', literal(backend))),
          directive('set', '$substitute_for', '$proxy_upstream_name'),
        ),
      )
    } else if (location.route.backend.startsWith(substitutePrefix)) {
      placed.push(...substituteHeaders.map(([name, text]) => requestHeader(name, word(text))))
    }
    const codes = value.codes ?? []
    if (codes.length === 0) return placed
    placed.push(
      at(
        'errors',
        ...(value.keepsUpstreamErrors ? [] : [directive('proxy_intercept_errors', 'on')]),
        ...codes.map((code) => directive('error_page', code, '=', errorLocationName(backend, code))),
      ),
      ...codes.map((code) => inServer(errorLocation(backend, code, { settings, options }))),
    )
    return placed
  },
}

/** Headers by which a substitute backend learns what it stands for. */
const substituteHeaders: readonly (readonly [string, string])[] = [
  ['X-Code', '503'],
  ['X-Format', '$http_accept'],
  ['X-Namespace', '$namespace'],
  ['X-Ingress-Name', '$ingress_name'],
  ['X-Service-Name', '$service_name'],
  ['X-Service-Port', '$service_port'],
]
