// Parses and renders the annotations `fastcgi-index` and `fastcgi-params-configmap`, which apply to an Ingress with
// `backend-protocol: FCGI`.
// Source: ingress-nginx 1.15 annotations/fastcgi.

import { type ConfigNode, directive, interpolated } from '../../language/syntax/node.ts'
import { basicChars, textMatching } from '../../language/values/values.ts'
import { type Annotation, defineAnnotation, parseObjectReference, type ResolveContext } from '../model/annotation.ts'
import { entriesWithRenamedCaptures } from './captures.ts'
import { crossNamespaceError, missingObjectError } from './reference-errors.ts'
import { findUnknownVariable } from './variables.ts'

/** The parsed `fastcgi-*` annotations. */
interface FastcgiSettings {
  readonly fastcgiIndex: string | undefined
  readonly fastcgiParams: readonly (readonly [name: string, value: string])[]
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default) and `tier` (1 is common, 3 is rare) are documentation.
export const fastcgiIndex: Annotation<string> = defineAnnotation({
  names: ['fastcgi-index'],
  access: 'not-simulated',
  group: 'proxy',
  scope: 'location',
  risk: 'Medium',
  value: textMatching(/^[A-Za-z0-9.\-_]+$/, 'a file name'),
  invalid: 'refuse',
  fallback: 'none',
  summary: 'file that FastCGI gets for a path that ends in a slash',
  tier: 3,
})

export const fastcgiParamsConfigMap: Annotation<string> = defineAnnotation({
  names: ['fastcgi-params-configmap'],
  access: 'not-simulated',
  group: 'proxy',
  scope: 'location',
  risk: 'Medium',
  value: basicChars,
  invalid: 'refuse',
  fallback: 'no further parameters',
  summary: 'ConfigMap of further FastCGI parameters',
  tier: 3,
})

const parameterName = /^[A-Za-z0-9.\-_]+$/
// A value may have letters, digits, `-_/.` and nginx variables, written as `$name` or `${name}`.
const parameterValue = textMatching(/^(?:[A-Za-z0-9\-_/.]|\$(?=[a-z_])|\$\{[a-z_][a-z0-9_]*\})*$/, 'a parameter')

function isValidParameterValue(value: string): boolean {
  return parameterValue.parse(value) !== undefined && findUnknownVariable(value) === undefined
}

/**
 * Returns the parameters in the ConfigMap, sorted by name. Returns none after an error, or unless `usesFastcgi`.
 * `context.deny` makes the Ingress's paths return 503, and `context.refuse` rejects the whole Ingress.
 */
export function readFastcgiParams(
  configMapName: string,
  usesFastcgi: boolean,
  context: ResolveContext,
): FastcgiSettings['fastcgiParams'] {
  const { namespace, name } = parseObjectReference(configMapName, context.namespace)
  if (namespace !== context.namespace && !context.settings['allow-cross-namespace-resources']) {
    if (usesFastcgi) context.deny(fastcgiParamsConfigMap, crossNamespaceError('ConfigMap', name))
    return []
  }
  // COMPAT: a ConfigMap in a permitted namespace is checked even if the protocol is not FCGI (fastcgi/main.go Parse).
  const configMap = context.snapshot.configMaps.get(name, namespace)
  if (configMap === undefined)
    context.deny(fastcgiParamsConfigMap, missingObjectError('ConfigMap', name, { namespace, name }))
  // A value may refer to a named group of a regex path. Such groups are renamed in nginx.conf, so references are too.
  const entries = entriesWithRenamedCaptures(configMap?.data ?? {}, context)
  const areValid = entries.every(([key, value]) => parameterName.test(key) && isValidParameterValue(value))
  if (!areValid) {
    context.refuse(fastcgiParamsConfigMap, 'the ConfigMap holds a name or value that is not a valid FastCGI parameter')
    return []
  }
  return usesFastcgi ? entries.sort(([a], [b]) => (a < b ? -1 : 1)) : []
}

/** Parameters from the `fastcgi_params` file that ships with nginx. */
const standardFastcgiParams: readonly (readonly [string, string])[] = [
  ['QUERY_STRING', '$query_string'],
  ['REQUEST_METHOD', '$request_method'],
  ['CONTENT_TYPE', '$content_type'],
  ['CONTENT_LENGTH', '$content_length'],
  ['SCRIPT_NAME', '$fastcgi_script_name'],
  ['REQUEST_URI', '$request_uri'],
  ['DOCUMENT_URI', '$document_uri'],
  ['DOCUMENT_ROOT', '$document_root'],
  ['SERVER_PROTOCOL', '$server_protocol'],
  ['REQUEST_SCHEME', '$scheme'],
  ['GATEWAY_INTERFACE', 'CGI/1.1'],
  ['SERVER_SOFTWARE', 'nginx/$nginx_version'],
  ['REMOTE_ADDR', '$remote_addr'],
  ['REMOTE_PORT', '$remote_port'],
  ['SERVER_ADDR', '$server_addr'],
  ['SERVER_PORT', '$server_port'],
  ['SERVER_NAME', '$server_name'],
  ['REDIRECT_STATUS', '200'],
]

/** Renders the `fastcgi_*` directives of a location. */
export function renderFastcgi(value: FastcgiSettings, upstream: string): ConfigNode[] {
  return [
    ...standardFastcgiParams.map(([name, text]) => directive('fastcgi_param', name, interpolated(text))),
    directive('fastcgi_param', 'HTTPS', '$https', 'if_not_empty'),
    ...value.fastcgiParams.map(([name, text]) => directive('fastcgi_param', interpolated(name), interpolated(text))),
    ...(value.fastcgiIndex === undefined ? [] : [directive('fastcgi_index', interpolated(value.fastcgiIndex))]),
    directive('fastcgi_pass', upstream),
  ]
}
