// test/policy/assertions.kernel.ts compares such snippets with real nginx.

import { describe, expect, it } from 'vitest'
import { block, directive, raw } from '../language/syntax/node.ts'
import { simulateRequest } from './run.ts'

function simulate({ http = '', server = '', location = '' }, request = {}) {
  const main = block(
    'location',
    ['/'],
    [directive('proxy_set_header', 'Host', '$host'), raw(location), directive('proxy_pass', 'http://web')],
  )
  return simulateRequest([block('http', [], [raw(http), block('server', [], [raw(server), main])])], {
    host: 'h',
    ...request,
  })
}

const partsOf = ({ undecided = [] }) =>
  [...new Set(undecided.map(({ part, header = '' }) => `${part} ${header}`.trim()))].join(', ')

describe('the undecided parts of a result', () => {
  it.each([
    ['include /etc/nginx/acl.conf;', 'outcome'],
    ['include fastcgi_params;', ''],
    ['auth_jwt realm;', 'outcome'],
    ['proxy_cache one; proxy_read_timeout 5s; access_log off; limit_req zone=a; modsecurity on;', ''],
    ['access_by_lua_block { ngx.exit(403) }', 'outcome'],
    ['access_by_lua_block { require "auth" }', 'outcome'],
    ['access_by_lua_block { local print = ngx.exit print(403) }', 'outcome'],
    ['access_by_lua_block { ngx.var["proxy_upstream_name"] = "a" }', 'outcome'],
    ['access_by_lua_file a.lua;', 'outcome'],
    ['access_by_lua_block { ngx.log(ngx.ERR, "no ngx.exit(403)", ngx.var.uri) }', ''],
    ['access_by_lua_block { ngx.req.set_header("A", ngx.var.host:lower()) }', 'request header *'],
    ['deny all; access_by_lua_file a.lua;', ''],
    ['satisfy any; deny all; access_by_lua_file a.lua;', 'outcome'],
    ['return 410; access_by_lua_file a.lua;', ''],
    ['header_filter_by_lua_block { ngx.header["A"] = nil }', 'response header *'],
    ['header_filter_by_lua_block { ngx.status = 500 }', 'status, response header *'],
    ['log_by_lua_file a.lua;', ''],
    ['if ($geoip2_country = XX) { return 403; }', 'outcome'],
    ['if ($http_country = XX) { return 403; }', ''],
    ['if (-f /maintenance) { set $down 1; } if ($down) { return 503; }', 'outcome'],
    ['if ($arg_a) { set $down 1; } if ($down) { return 503; }', ''],
    ['if ($pid) { more_set_headers "A: b"; }', 'response header a'],
    ['more_set_headers -t text/html "A: b";', 'response header a'],
    ['add_header A $upstream_addr;', 'response header a'],
    ['expires 1h;', 'response header cache-control, response header expires'],
    ['proxy_set_header Host other;', 'request header host'],
    ['proxy_set_header Other other;', ''],
    ['limit_except POST { deny all; }', 'outcome'],
    ['limit_except GET { deny all; }', ''],
  ])('%s: "%s"', (location, parts) => {
    expect(partsOf(simulate({ location }))).toBe(parts)
  })

  it.each([
    [
      'a map with an include',
      { http: 'map $uri $bad { include bad.map; }', location: 'if ($bad) { return 403; }' },
      'outcome',
    ],
    ['an unused map with an include', { http: 'map $uri $bad { include bad.map; }' }, ''],
    ['an inherited hook', { server: 'access_by_lua_file a.lua;' }, 'outcome'],
    ['an overridden hook', { server: 'access_by_lua_file a.lua;', location: 'access_by_lua_block { return }' }, ''],
    ['an include in another location', { server: 'location /other { include a.conf; }' }, ''],
  ])('with %s', (_, snippets, parts) => {
    expect(partsOf(simulate(snippets))).toBe(parts)
  })
})

it.each([
  ['more_clear_headers X-A;', {}],
  ['more_clear_headers "x-*";', {}],
  ['more_set_headers X-A;', {}],
  ['more_clear_headers X-B;', { 'x-a': '1' }],
  ['more_clear_headers X-*; add_header X-B 2;', { 'x-b': '2' }],
])('%s leaves the headers %j', (location, headers) => {
  expect(simulate({ http: 'more_set_headers "X-A: 1";', location }).responseHeaders).toEqual(headers)
})

it.each([
  ['@page', 'deny all;', 403],
  ['= @page', 'deny all;', 200],
  ['=503 @page', 'deny all;', 503],
  ['=503 @page', 'return 403 text;', 403],
  ['=503 @proxied', 'deny all;', 503],
  ['=503 /missing', 'deny all;', 404],
  ['=301 http://other/', 'deny all;', 301],
  ['=200 http://other/', 'deny all;', 302],
])('error_page 403 %s after "%s" answers %i', (page, location, status) => {
  const pages =
    'location @page { return 200 a; } location @proxied { proxy_pass http://a; } location /missing { return 404; }'
  expect(simulate({ server: `error_page 403 ${page}; ${pages}`, location }).outcome.status).toBe(status)
})

it.each([
  ['192.0.2.1', 'answer'],
  ['192.0.2.2', 'proxy'],
])('takes a denied address from X-Real-IP only for the trusted proxy: from %s', (clientAddress, kind) => {
  const snippets = { server: 'set_real_ip_from 192.0.2.1;', location: 'deny 203.0.113.9;' }
  expect(simulate(snippets, { clientAddress, headers: { 'X-Real-IP': '203.0.113.9' } }).outcome.kind).toBe(kind)
})
