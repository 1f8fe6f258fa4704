// How each proxy setting and request header applies to HTTP, gRPC and FastCGI backends, for which nginx has separate
// modules. nginx.conf and docs/reference/ingress-protocols.md are both generated from this table.
// Source: nginx ngx_http_proxy_module, ngx_http_grpc_module, ngx_http_fastcgi_module.

import { type Directive, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { bytesOf, parseNginxArguments } from '../../language/values/values.ts'
import type { Settings } from '../config-map/registry.ts'
import type { UpstreamModule } from './backend-protocol.ts'

/**
 * The proxy settings of a location, with defaults applied. Timeouts are in seconds, and sizes in nginx syntax, such as
 * `8k`.
 */
export interface ProxyAnnotations {
  readonly connectTimeout: number
  readonly sendTimeout: number
  readonly readTimeout: number
  readonly bodySize: string
  readonly clientBodyBufferSize: string
  readonly buffering: 'on' | 'off'
  readonly buffersNumber: number
  readonly bufferSize: string
  readonly busyBuffersSize: string
  readonly maxTempFileSize: string
  readonly requestBuffering: 'on' | 'off'
  readonly httpVersion: '1.0' | '1.1'
  readonly cookieDomain: string
  readonly cookiePath: string
  readonly nextUpstream: string
  readonly nextUpstreamTimeout: number
  readonly nextUpstreamTries: number
  readonly redirectFrom: string
  readonly redirectTo: string
}

type Renderer = (value: ProxyAnnotations, settings: Settings) => Directive | readonly Directive[]

/** One setting for one protocol. */
export interface SettingCell {
  /** The directives that ingress-nginx's template has too. */
  readonly template?: Renderer
  /** The directives that it lacks. Users set those in snippets, which therefore take precedence. */
  readonly added?: Renderer
  /** The limits within which the setting applies. */
  readonly note?: string
  /** Why the setting does not apply. */
  readonly exception?: string
}

export interface SettingRow extends Readonly<Record<UpstreamModule, SettingCell>> {
  /** An annotation's ConfigMap default has the same name. A final `*` stands for the rest of a name. */
  readonly annotations: readonly string[]
  /** The ConfigMap keys that have no annotation, or that only modify one of `annotations`. */
  readonly settings?: readonly string[]
  /** The `proxy_*` directives that are rendered elsewhere, and not by the `template` for HTTP. */
  readonly directives?: readonly string[]
}

const nginxDefaults = { timeoutSeconds: 60, bufferKb: 4, buffers: 8, tempFileSize: '1024m', retries: 'error timeout' }

/** The directive depends on more than `ProxyAnnotations`, or is the same for all modules, so its family renders it. */
const byItsFamily: SettingCell = {}
const unsupported: SettingCell = { exception: 'nginx has no such setting' }
const neverBuffered: SettingCell = { exception: 'streams are never buffered' }
const followsBufferSize: SettingCell = { exception: 'it follows from the buffer size' }

/** The rows that also apply to the subrequest of external authentication. */
export const responseBufferRows: readonly SettingRow[] = [
  {
    annotations: ['proxy-buffering'],
    proxy: { template: ({ buffering }) => directive('proxy_buffering', buffering) },
    grpc: neverBuffered,
    fastcgi: { exception: 'with the default, `off`, a slow client would occupy a PHP worker' },
  },
  {
    annotations: ['proxy-buffer-size'],
    proxy: { template: ({ bufferSize }) => directive('proxy_buffer_size', literal(bufferSize)) },
    grpc: { added: raiseGrpcBuffer, note: 'if above `grpc-buffer-size-kb`, or 4 KiB without it' },
    fastcgi: { added: raiseFastcgiBuffers, note: 'if above 4 KiB' },
  },
  {
    annotations: ['proxy-buffers-number'],
    proxy: { template: (value) => directive('proxy_buffers', value.buffersNumber, literal(value.bufferSize)) },
    grpc: neverBuffered,
    fastcgi: { exception: "the default would halve nginx's eight buffers" },
  },
  {
    annotations: ['proxy-busy-buffers-size'],
    proxy: {
      template: ({ busyBuffersSize: size }) => (size === '' ? [] : directive('proxy_busy_buffers_size', literal(size))),
    },
    grpc: neverBuffered,
    fastcgi: followsBufferSize,
  },
]

/** In the order of nginx.conf. */
export const settingRows: readonly SettingRow[] = [
  {
    annotations: ['proxy-body-size', 'client-body-buffer-size'],
    proxy: byItsFamily,
    grpc: byItsFamily,
    fastcgi: byItsFamily,
  },
  {
    annotations: ['proxy-connect-timeout'],
    proxy: { template: ({ connectTimeout }) => timeout('proxy_connect_timeout', connectTimeout) },
    grpc: { template: ({ connectTimeout }) => timeout('grpc_connect_timeout', connectTimeout) },
    fastcgi: { added: ({ connectTimeout }) => timeoutAbove(0, 'fastcgi_connect_timeout', connectTimeout) },
  },
  {
    annotations: ['proxy-send-timeout'],
    proxy: { template: ({ sendTimeout }) => timeout('proxy_send_timeout', sendTimeout) },
    grpc: { template: ({ sendTimeout }) => timeout('grpc_send_timeout', sendTimeout) },
    fastcgi: {
      added: ({ sendTimeout }) => timeoutAbove(nginxDefaults.timeoutSeconds, 'fastcgi_send_timeout', sendTimeout),
      note: 'if above 60',
    },
  },
  {
    annotations: ['proxy-read-timeout'],
    proxy: { template: ({ readTimeout }) => timeout('proxy_read_timeout', readTimeout) },
    grpc: {
      template: ({ readTimeout }) => timeout('grpc_read_timeout', readTimeout),
      added: raiseStreamBodyTimeout,
      note: 'also to a quiet client, unless `client-body-timeout` is below 60',
    },
    fastcgi: {
      added: ({ readTimeout }) => timeoutAbove(nginxDefaults.timeoutSeconds, 'fastcgi_read_timeout', readTimeout),
      note: 'if above 60, so that slow scripts finish',
    },
  },
  ...responseBufferRows,
  {
    annotations: ['proxy-max-temp-file-size'],
    proxy: { template: ({ maxTempFileSize }) => directive('proxy_max_temp_file_size', literal(maxTempFileSize)) },
    grpc: neverBuffered,
    fastcgi: { exception: "it belongs to buffering, which keeps nginx's defaults" },
  },
  {
    annotations: ['proxy-request-buffering'],
    proxy: { template: ({ requestBuffering }) => directive('proxy_request_buffering', requestBuffering) },
    grpc: neverBuffered,
    fastcgi: { exception: 'a script needs the length of the body first' },
  },
  {
    annotations: ['proxy-http-version'],
    proxy: { template: ({ httpVersion }) => directive('proxy_http_version', httpVersion) },
    grpc: { exception: 'always HTTP/2' },
    fastcgi: unsupported,
  },
  {
    annotations: ['proxy-cookie-domain', 'proxy-cookie-path'],
    proxy: {
      template: ({ cookieDomain, cookiePath }) => [
        directive('proxy_cookie_domain', ...(parseNginxArguments(cookieDomain) ?? ['off']).map(interpolated)),
        directive('proxy_cookie_path', ...(parseNginxArguments(cookiePath) ?? ['off']).map(interpolated)),
      ],
    },
    grpc: unsupported,
    fastcgi: unsupported,
  },
  {
    annotations: ['proxy-next-upstream'],
    settings: ['retry-non-idempotent'],
    proxy: {
      template: ({ nextUpstream }) => directive('proxy_next_upstream', ...nextUpstream.split(' ').map(literal)),
    },
    grpc: { added: ({ nextUpstream }) => retryConditions('grpc_next_upstream', nextUpstream, []) },
    fastcgi: {
      added: ({ nextUpstream }) => retryConditions('fastcgi_next_upstream', nextUpstream, ['http_502', 'http_504']),
      note: 'without `http_502` and `http_504`, which nginx rejects',
    },
  },
  {
    annotations: ['proxy-next-upstream-timeout'],
    proxy: { template: (value) => directive('proxy_next_upstream_timeout', value.nextUpstreamTimeout) },
    grpc: { added: (value) => timeoutAbove(0, 'grpc_next_upstream_timeout', value.nextUpstreamTimeout) },
    fastcgi: { added: (value) => timeoutAbove(0, 'fastcgi_next_upstream_timeout', value.nextUpstreamTimeout) },
  },
  {
    annotations: ['proxy-next-upstream-tries'],
    proxy: { template: (value) => directive('proxy_next_upstream_tries', value.nextUpstreamTries) },
    grpc: { added: (value) => directive('grpc_next_upstream_tries', value.nextUpstreamTries) },
    fastcgi: { added: (value) => directive('fastcgi_next_upstream_tries', value.nextUpstreamTries) },
  },
  {
    annotations: ['proxy-redirect-from', 'proxy-redirect-to'],
    directives: ['proxy_redirect'],
    proxy: byItsFamily,
    grpc: unsupported,
    fastcgi: unsupported,
  },
  {
    annotations: ['proxy-ssl-*'],
    settings: ['proxy-ssl-location-only'],
    directives: ['proxy_ssl_*'],
    proxy: byItsFamily,
    grpc: byItsFamily,
    fastcgi: unsupported,
  },
  {
    annotations: ['custom-http-errors'],
    settings: ['disable-proxy-intercept-errors'],
    directives: ['proxy_intercept_errors'],
    proxy: byItsFamily,
    grpc: { note: "only to nginx's own errors, because a page would replace the backend's gRPC status" },
    fastcgi: { note: "only to nginx's own errors, so that an application keeps its error pages" },
  },
  {
    annotations: [],
    settings: ['hide-headers'],
    directives: ['proxy_hide_header'],
    proxy: byItsFamily,
    grpc: { exception: 'as in ingress-nginx; put `grpc_hide_header` in `http-snippet`' },
    fastcgi: { exception: 'as in ingress-nginx; put `fastcgi_hide_header` in `http-snippet`' },
  },
  {
    annotations: [],
    settings: ['allow-backend-server-header'],
    directives: ['proxy_pass_header'],
    proxy: byItsFamily,
    grpc: { exception: 'as in ingress-nginx; put `grpc_pass_header Server` in `http-snippet`' },
    fastcgi: { exception: 'the FastCGI module does not hide that header' },
  },
  {
    annotations: [],
    settings: ['proxy-headers-hash-max-size', 'proxy-headers-hash-bucket-size'],
    directives: ['proxy_headers_hash_*'],
    proxy: byItsFamily,
    grpc: unsupported,
    fastcgi: unsupported,
  },
]

/** What a backend gets: nginx's value, no header, or the client's. */
export type HeaderCell = { readonly action: 'set' } | { readonly action: 'remove' | 'pass'; readonly exception: string }

export interface HeaderRow extends Readonly<Record<UpstreamModule, HeaderCell>> {
  readonly title: string
  /** Matches the headers that nginx sets by default. */
  readonly defaults?: RegExp
  /** Matches the headers that carry an identity, or that the user configured. */
  readonly configured?: RegExp
}

const set: HeaderCell = { action: 'set' }
const connectionHeaders = /^(?:connection|keep-alive|transfer-encoding|upgrade)$/i
// RFC 9113, 8.2.2.
const invalidInHttp2: HeaderCell = { action: 'remove', exception: 'HTTP/2 forbids them' }

/** The first row that matches a header applies. */
export const headerRows: readonly HeaderRow[] = [
  {
    title: '`Connection`, `Upgrade`',
    defaults: connectionHeaders,
    proxy: set,
    grpc: invalidInHttp2,
    fastcgi: { action: 'pass', exception: 'they do not affect a FastCGI connection' },
  },
  {
    title: '`Host`, `X-Forwarded-*`, `X-Original-Forwarded-*`, `X-Scheme`',
    defaults: /^(?:host|x-(?:original-)?forwarded-.*|x-scheme)$/i,
    proxy: set,
    grpc: set,
    fastcgi: { action: 'pass', exception: "applications rely on a load balancer's values" },
  },
  {
    title: '`Authorization`, emptied after basic authentication',
    defaults: /^authorization$/i,
    proxy: set,
    grpc: set,
    fastcgi: { action: 'pass', exception: 'PHP takes the user name from it' },
  },
  {
    title: '`X-Real-IP`, `X-Request-ID`, `X-Original-URI`, and the emptied `Proxy`',
    defaults: /./,
    proxy: set,
    grpc: set,
    fastcgi: set,
  },
  {
    title: '`connection-proxy-header`, and connection headers in `proxy-set-headers`',
    configured: connectionHeaders,
    proxy: set,
    grpc: invalidInHttp2,
    fastcgi: set,
  },
  {
    title:
      '`auth-response-headers`, `ssl-client-*`, `proxy-set-headers`, `upstream-vhost`, `x-forwarded-prefix`, and those ' +
      'of `default-backend` and extensions',
    configured: /./,
    proxy: set,
    grpc: set,
    fastcgi: set,
  },
]

function timeout(name: string, seconds: number): Directive {
  return directive(name, `${seconds}s`)
}

function timeoutAbove(minSeconds: number, name: string, seconds: number): readonly Directive[] {
  return seconds > minSeconds ? [timeout(name, seconds)] : []
}

/** The client's side of a stream is a request body. A shortened timeout is a protection against slow clients. */
function raiseStreamBodyTimeout({ readTimeout }: ProxyAnnotations, settings: Settings): readonly Directive[] {
  const seconds = settings['client-body-timeout']
  return seconds < nginxDefaults.timeoutSeconds ? [] : timeoutAbove(seconds, 'client_body_timeout', readTimeout)
}

function raiseGrpcBuffer({ bufferSize }: ProxyAnnotations, settings: Settings): readonly Directive[] {
  const currentKb = settings['grpc-buffer-size-kb'] || nginxDefaults.bufferKb
  return bytesOf(bufferSize) > 1024 * currentKb ? [directive('grpc_buffer_size', literal(bufferSize))] : []
}

/** nginx requires room for two header buffers in the other buffers, and for one in the temporary file. */
function raiseFastcgiBuffers({ bufferSize }: ProxyAnnotations): readonly Directive[] {
  const bytes = bytesOf(bufferSize)
  if (bytes <= 1024 * nginxDefaults.bufferKb) return []
  const size = literal(bufferSize)
  return [
    directive('fastcgi_buffer_size', size),
    directive('fastcgi_buffers', nginxDefaults.buffers, size),
    ...(bytes > bytesOf(nginxDefaults.tempFileSize) ? [directive('fastcgi_max_temp_file_size', size)] : []),
  ]
}

function retryConditions(name: string, conditions: string, rejected: readonly string[]): readonly Directive[] {
  if (conditions === nginxDefaults.retries) return []
  const accepted = conditions.split(' ').filter((condition) => !rejected.includes(condition))
  return [directive(name, ...(accepted.length === 0 ? ['off'] : accepted).map(literal))]
}
