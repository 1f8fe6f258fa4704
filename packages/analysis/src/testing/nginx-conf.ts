// Builds small nginx.conf files for the tests of `ingress compare`. They imitate the layout of ingress-nginx 1.8.5,
// 1.11.8 and 1.14.5: tab indentation, values aligned with spaces, and, before 1.12, inline Lua with one field on each
// line. The `minorVersion` parameter selects the version: 8, 11 or 14.

/** Turns a comma-separated list into directives, one on each line, with the values aligned. */
const alignedDirectives = (list: string, prefix = ''): string =>
  list
    .split(/,\s+/)
    .map((line) => `${prefix}${line.replace(/^\S+/, (name) => name.padEnd(32))};\n`)
    .join('')
const block = (head: string, body: string): string => `${head} {\n${body.replaceAll(/^/gm, '\t')}\n}\n`

const ciphers = ['AES128-GCM-SHA256', 'AES256-GCM-SHA384', 'CHACHA20-POLY1305'].map(
  (one) => `ECDHE-ECDSA-${one}:ECDHE-RSA-${one}`,
)
const httpDirectives =
  alignedDirectives(`keepalive_timeout 75s, keepalive_requests 1000, client_header_buffer_size 1k, client_header_timeout 60s,
  large_client_header_buffers 4 8k, client_body_buffer_size 8k, client_body_timeout 60s, underscores_in_headers off,
  ignore_invalid_headers on, limit_req_status 503, limit_conn_status 503, server_tokens off, port_in_redirect off,
  ssl_protocols TLSv1.2 TLSv1.3, ssl_session_cache shared:SSL:10m, ssl_session_timeout 10m, ssl_session_tickets off,
  ssl_buffer_size 4k, ssl_ciphers '${ciphers.join(':')}:DHE-RSA-AES128-GCM-SHA256', ssl_prefer_server_ciphers on, ssl_ecdh_curve auto`)
const proxyHeaders = `Host $best_http_host, Upgrade $http_upgrade, Connection $connection_upgrade, X-Request-ID $req_id,
  X-Real-IP $remote_addr, X-Forwarded-For $remote_addr, X-Forwarded-Host $best_http_host, X-Forwarded-Port $pass_port,
  X-Forwarded-Proto $pass_access_scheme, X-Forwarded-Scheme $pass_access_scheme, X-Scheme $pass_access_scheme,
  X-Original-Forwarded-For $http_x_forwarded_for, Proxy ""`
const proxyDirectives = `connect_timeout 5s, send_timeout 60s, read_timeout 60s, buffering off, buffer_size 4k, buffers 4 4k,
  max_temp_file_size 1024m, request_buffering on, http_version 1.1, cookie_domain off, cookie_path off,
  next_upstream error timeout, next_upstream_timeout 0, next_upstream_tries 3, redirect off`

/** Builds a `location` that proxies to a backend such as `shop-tea-80`. `more` has additional directives. */
export function ingressNginxLocation(match: string, backend: string, more = '', minorVersion = 14): string {
  const flags = ['force_ssl_redirect', 'ssl_redirect', 'force_no_ssl_redirect', 'preserve_trailing_slash']
  const isOn = (name: string): boolean => name === 'ssl_redirect' && backend !== 'upstream-default-backend'
  const luaFields = `${flags.map((name) => `\t${name} = ${isOn(name)},\n`).join('')}\tglobal_throttle = { namespace = "", limit = 0 },\n`
  const lines = [
    minorVersion < 12
      ? block('rewrite_by_lua_block', `lua_ingress.rewrite({\n${luaFields}})\nbalancer.rewrite()`)
      : `${flags.map((name) => `set $${name} "${isOn(name)}";\n`).join('')}rewrite_by_lua_file /etc/nginx/lua/nginx/ngx_rewrite.lua;`,
    alignedDirectives(
      `$proxy_upstream_name "${backend}", $pass_access_scheme $scheme, $best_http_host $http_host`,
      'set ',
    ),
    alignedDirectives('client_max_body_size 1m') + alignedDirectives(proxyDirectives, 'proxy_'),
    alignedDirectives(
      minorVersion < 13 ? proxyHeaders : `${proxyHeaders}, X-Original-Forwarded-Host $http_x_forwarded_host`,
      'proxy_set_header ',
    ),
  ]
  return block(`location ${match}`, [...lines, more, 'proxy_pass http://upstream_balancer;'].join('\n'))
}

/** Builds a `server` block that listens on ports 80 and 443. */
export function ingressNginxServer(name: string, body: string, minorVersion = 14): string {
  const options = name === '_' ? 'default_server reuseport backlog=4096' : ''
  const listen = (port: number, protocols: string): string =>
    ['', '[::]:'].map((ip) => `listen ${ip}${port} ${options} ${protocols};\n`).join('')
  const httpsListen = minorVersion < 10 ? listen(443, 'ssl http2 ') : `${listen(443, 'ssl')}http2 on;\n`
  return block(
    'server',
    `server_name "${name}" ;\n${listen(80, '')}${httpsListen}set $proxy_upstream_name "-";\n${body}`,
  )
}

/** Builds a complete nginx.conf with the default server followed by `servers`. */
export function ingressNginxConfig(servers: string, minorVersion = 14): string {
  const defaultServer = ingressNginxServer(
    '_',
    ingressNginxLocation('/', 'upstream-default-backend', '', minorVersion),
    minorVersion,
  )
  const ajp = minorVersion < 9 ? alignedDirectives('ajp_temp_path /tmp/nginx/ajp-temp') : ''
  return `events {}\n${block('http', `${httpDirectives}${ajp}upstream upstream_balancer { server 0.0.0.1; }\n${defaultServer}${servers}`)}`
}
