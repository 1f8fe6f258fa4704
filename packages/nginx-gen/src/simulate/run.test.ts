import { describe, expect, it } from 'vitest'
import { parseConfig } from '../language/syntax/parse.ts'
import { describeRequests } from '../testing/describe-requests.ts'
import { requestTables } from '../testing/request-tables.ts'
import { kubewireLua } from './lua-port.ts'
import { simulateRequest } from './run.ts'

const tree = (text: string) => () => {
  const { value, problems } = parseConfig(text)
  expect(problems).toEqual([])
  return value
}

const http = (servers: string) => tree(`http { ${servers} }`)

for (const { what, servers, rows } of requestTables) describeRequests(what, http(servers), rows)

describe('variables and headers', () => {
  it('a map is evaluated by exact key, then regex, then default', () => {
    const text = `http { map $http_x $y { default d; one 1; ~^t(.*)$ "t:$1"; } server { listen 80; add_header Y $y; location / { return 200; } } }`
    const header = (x: string) =>
      simulateRequest(parseConfig(text).value, { host: 'h', headers: { X: x } }).responseHeaders['y']
    expect([header('ONE'), header('two'), header('other')]).toEqual(['1', 't:wo', 'd'])
  })

  // The expected values are those of nginx 1.22.1.
  it.each([
    ['$1_v2', 'a_v2'],
    ['$1abc', 'aabc'],
    ['$10', 'a0'],
    ['$2$1', 'ba'],
    ['$arg_v2', 'query'],
  ])('%s expands to %s after a regex with ten groups has matched', (text, value) => {
    const config = http(`server { location ~ ^/(a)(b)(c)(d)(e)(f)(g)(h)(i)(j) { add_header Y ${text}; return 200; } }`)
    expect(simulateRequest(config(), { host: 'h', path: '/abcdefghij?v2=query' }).responseHeaders).toEqual({ y: value })
  })

  // The expected values of the next two tables are those of nginx 1.22.1.
  it.each([
    ['example.com', 'dot'],
    ['www.example.com', 'dot'],
    ['example.com.', 'dot'],
    ['xexample.com', 'none'],
    ['a.example.com', 'dot'],
    ['x.a.example.com', 'star'],
    ['b.example.com', 'upper'],
    ['exact.example.com.', 'exact'],
    ['www.example.net', 'long'],
    ['www.example', 'short'],
    ['www', 'none'],
  ])('a map with hostnames maps %s to %s', (host, value) => {
    const entries =
      '.example.com dot; *.a.example.com star; .B.example.com upper; exact.example.com exact; www.* short; www.example.* long;'
    const config = http(
      `map $http_x $y { hostnames; default none; ${entries} } server { add_header Y $y; return 200; }`,
    )
    expect(simulateRequest(config(), { host: 'h', headers: { X: host } }).responseHeaders).toEqual({ y: value })
  })

  it.each([
    ['-s 404 "A: new"', 'return 404', 'new'],
    ['-s 404 "A: new"', 'return 200', 'old'],
    ['-s "200 404" "A: new"', 'return 404', 'new'],
    ['-s 200 -s 404 "A: new"', 'return 404', 'new'],
    ['"A: new" -s 404', 'return 200', 'old'],
    ['-s 404 "A:"', 'return 404', undefined],
    ['-s 404 "A:"', 'return 200', 'old'],
  ])('more_set_headers %s with %s leaves the header A as %s', (args, action, value) => {
    const config = http(`server { more_set_headers "A: old"; location / { more_set_headers ${args}; ${action}; } }`)
    expect(simulateRequest(config(), { host: 'h' }).responseHeaders['a']).toBe(value)
  })

  it('more_set_headers -s applies to a proxied response, whose status is unknown', () => {
    const config = http('server { location / { more_set_headers -s 404 "A: b"; proxy_pass http://u; } }')
    expect(simulateRequest(config(), { host: 'h' }).responseHeaders).toEqual({ a: 'b' })
  })

  it('only the proxy_set_header directives of the innermost level that has any are sent', () => {
    const text = `http { proxy_set_header A http; server { listen 80; location / { proxy_set_header B "$scheme-$host"; proxy_pass http://u; } location /in { proxy_pass http://u; } } }`
    const headers = (path: string) => {
      const { outcome } = simulateRequest(parseConfig(text).value, { host: 'h', path })
      return outcome.kind === 'proxy' ? outcome.headers : undefined
    }
    expect(headers('/')).toEqual({ b: 'http-h' })
    expect(headers('/in')).toEqual({ a: 'http' })
  })

  it('headers set in an if block apply to the response that it returns', () => {
    const text = `http { server { listen 80; location / { if ($request_method = OPTIONS) { more_set_headers "A: b"; return 204; } return 200; } } }`
    const headers = (method: string) => simulateRequest(parseConfig(text).value, { host: 'h', method }).responseHeaders
    expect(headers('OPTIONS')).toEqual({ a: 'b' })
    expect(headers('GET')).toEqual({})
  })

  it('the outcome of try_files names its fallback', () => {
    const text =
      'http { server { listen 80; location / { try_files $uri @app; } location @app { proxy_pass http://u; } } }'
    expect(simulateRequest(parseConfig(text).value, { host: 'h' }).outcome).toEqual({
      kind: 'other',
      by: 'try_files',
      otherwise: '@app',
    })
  })

  it.each(['upstream_addr', 'constructor'])('the trace lists the variable %s, which is not simulated', (name) => {
    const text = `http { server { listen 80; location / { return 200 $${name}; } } }`
    expect(simulateRequest(parseConfig(text).value, { host: 'h' }).unknownVariables).toEqual([name])
  })
})

describeRequests(
  'kubewire.rewrite() in the simulator',
  http(`server { listen 80; location / { set $proxy_upstream_name $arg_u; set $ssl_redirect tls; set $redirect_code 308;
    set $pass_access_scheme $scheme; rewrite_by_lua_block { kubewire.rewrite() } proxy_pass http://upstream_balancer; } }`),
  [
    ['secure.test/a/?u=full', '308 https://secure.test/a/?u=full', 'redirects a host with a certificate to HTTPS'],
    ['plain.test/?u=full', 'backend full', 'proxies to a backend that has endpoints'],
    ['plain.test/?u=empty', '503', 'answers 503 for a backend without endpoints'],
  ],
  {
    lua: kubewireLua({
      hasCertificate: (host) => host === 'secure.test',
      endpointCount: (b) => (b === 'full' ? 1 : 0),
    }),
  },
)
