// Checks the nginx variables in annotation values, for the annotation parsers in this directory. An unknown variable
// would make nginx reject the whole configuration and block every later reload, so the Ingress that uses it is rejected
// instead.

import type { Ingress } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { definedVariables } from '../../language/syntax/snippet.ts'
import { geoip2VariableNames } from '../config-map/geoip2.ts'
import type { Settings } from '../config-map/registry.ts'
import type { Annotation, ResolveContext } from '../model/annotation.ts'
import { generatedGroupName, listCaptureGroups } from './captures.ts'
import { traceVariables } from './tracing.ts'

/** The variables that nginx, its modules or the generated configuration define. */
const builtInVariables: ReadonlySet<string> = new Set(
  `args query_string uri document_uri request_uri request request_method request_id request_length request_time host
  hostname http_host scheme https is_args server_name server_addr server_port server_protocol remote_addr
  remote_port remote_user binary_remote_addr content_type content_length connection connection_requests msec
  time_iso8601 time_local proxy_protocol_addr proxy_protocol_port proxy_protocol_server_addr
  proxy_protocol_server_port realip_remote_addr realip_remote_port ssl_protocol ssl_cipher ssl_server_name
  ssl_session_id ssl_client_verify ssl_client_s_dn ssl_client_i_dn ssl_client_serial ssl_client_fingerprint
  ssl_client_escaped_cert ssl_client_v_start ssl_client_v_end pid status nginx_version upstream_addr upstream_status
  upstream_response_time proxy_add_x_forwarded_for proxy_host namespace ingress_name service_name service_port
  location_path proxy_upstream_name proxy_alternative_upstream_name req_id best_http_host pass_access_scheme
  pass_port pass_server_port connection_upgrade escaped_request_uri request_body http2 bytes_sent body_bytes_sent
  request_completion request_filename connection_time limit_rate upstream_connect_time upstream_header_time
  upstream_response_length upstream_bytes_received upstream_bytes_sent upstream_cache_status proxy_port gzip_ratio
  ssl_curves ssl_ciphers ssl_early_data ssl_session_reused ssl_client_cert ssl_client_v_remain
  ssl_client_s_dn_legacy fastcgi_script_name fastcgi_path_info document_root realpath_root literal_dollar loggable
  balancer_ewma_score pipe request_body_file date_gmt date_local invalid_referer ssl_curve ssl_alpn_protocol
  ssl_client_raw_cert ssl_client_i_dn_legacy limit_req_status limit_conn_status tcpinfo_rtt tcpinfo_rttvar
  tcpinfo_snd_cwnd tcpinfo_rcv_space secure_link secure_link_expires slice_range connections_active
  connections_reading connections_writing connections_waiting uid_got uid_set msie`.split(/\s+/),
)

// Variables whose suffix names a header, cookie or argument. The suffix may have either case, since nginx ignores case
// here.
const prefixedVariables =
  /^(?:arg|http|cookie|upstream_http|upstream_trailer|upstream_cookie|sent_http|sent_trailer|proxy_protocol_tlv)_[A-Za-z0-9_]+$/

/**
 * Returns the first variable in `text` that is not a numbered capture, not built in, and not accepted by `isDefined`.
 * Returns `undefined` if there is none.
 */
export function findUnknownVariable(
  text: string,
  isDefined: (name: string) => boolean = () => false,
): string | undefined {
  for (const [reference, braced, unbraced] of text.matchAll(/\$(?:\{(\w*)\}|(\w*))/g)) {
    const name = (braced ?? unbraced ?? '').toLowerCase()
    // nginx reads only one digit after `$`, so `$1abc` is the capture `$1` followed by text.
    const isCapture = braced === undefined && /^[1-9]/.test(name)
    const isBuiltIn = builtInVariables.has(name) || prefixedVariables.test(name)
    if (isCapture || isBuiltIn) continue
    if (!isDefined(name)) return reference
  }
  return undefined
}

/** Returns `text` if all its variables are known. Otherwise rejects the Ingress and returns `undefined`. */
export function requireKnownVariables(
  annotation: Annotation<string>,
  text: string | undefined,
  context: ResolveContext,
): string | undefined {
  if (text === undefined) return undefined
  const unknown = findUnknownVariable(text, (name) => mayBeUserDefinedVariable(name, context))
  if (unknown === undefined) return text
  context.refuse(
    annotation,
    `expected nginx variables, got ${JSON.stringify(unknown)}, which no snippet or capture group defines`,
  )
  return undefined
}

/**
 * Reports whether a variable is defined by a feature that the ConfigMap enables (OpenTelemetry, GeoIP2), by one of its
 * snippets, or by one of `ingresses`.
 */
export function isDefinedVariable(
  name: string,
  { settings, options }: Pick<ResolveContext, 'settings' | 'options'>,
  ingresses: readonly Ingress[] = [],
): boolean {
  if (settings['enable-opentelemetry'] && traceVariables.includes(name)) return true
  if (geoip2VariableNames(settings, options)?.has(name) || configMapVariables(settings).has(name)) return true
  return ingresses.some(
    (ingress) =>
      isDefinedByIngressRule(name, ingress, options.annotationsPrefix) ||
      (settings['allow-snippet-annotations'] && snippetVariables(ingress).has(name)),
  )
}

/**
 * Reports whether an annotation may use a variable that is not built in.
 *
 * Snippet annotations need both `allow-snippet-annotations` and the risk level `Critical`. With these settings, a
 * snippet of any Ingress could define the variable, so every name that starts with a letter or `_` is accepted and
 * `nginx -t` decides. Other Ingresses are not searched: the controller tests Ingresses on their own to find an invalid
 * one, and the result must be the same then.
 */
export function mayBeUserDefinedVariable(name: string, context: ResolveContext): boolean {
  const { settings } = context
  if (settings['allow-snippet-annotations'] && settings['annotations-risk-level'] === 'Critical')
    return /^[a-z_]/.test(name)
  return isDefinedVariable(name, context, context.ingress === undefined ? [] : [context.ingress])
}

/** Returns the variables that the ConfigMap defines, in its snippets or through `compute-full-forwarded-for`. */
const configMapVariables = memoizeByIdentity(
  (settings: Settings) =>
    new Set([
      ...[
        settings['http-snippet'],
        settings['server-snippet'],
        settings['location-snippet'],
        settings['global-auth-snippet'],
      ].flatMap(definedVariables),
      ...(settings['use-forwarded-headers'] && settings['compute-full-forwarded-for'] ? ['full_x_forwarded_for'] : []),
    ]),
)

/** Reports whether the Ingress defines a variable through a wildcard host (`$subdomain`) or a named capture group. */
function isDefinedByIngressRule(name: string, ingress: Ingress, prefix: string): boolean {
  if (name === 'subdomain') return ingress.spec?.rules?.some(({ host }) => host?.startsWith('*')) ?? false
  // A named group in a path regex gets the nginx variable `capture_<hash>`, and references in annotations have already
  // been rewritten to that name (captures.ts). `prefix` is the annotation prefix.
  return (
    name.startsWith('capture_') && Array.from(listCaptureGroups(ingress, prefix), generatedGroupName).includes(name)
  )
}

/** Returns the names of the variables that the snippets of an Ingress define. */
export const snippetVariables: (ingress: Ingress) => ReadonlySet<string> = memoizeByIdentity(
  ({ metadata }: Ingress) =>
    new Set(
      Object.entries(metadata?.annotations ?? {}).flatMap(([key, text]) =>
        key.endsWith('-snippet') ? definedVariables(text) : [],
      ),
    ),
)
