import { describe, expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'
import { hostOfUrl } from '../../language/values/values.ts'

const auth = { 'auth-url': 'http://auth.example/check' }

/** Returns the text of the internal auth location. */
function question(built: ReturnType<typeof renderShop>): string {
  return /location = \/_external-auth-[0-9a-f]+ \{[^}]*\}/.exec(built.text)?.[0] ?? ''
}

describe('auth-url', () => {
  it('sends an auth subrequest to the URL', () => {
    const built = renderShop({ annotations: auth })
    expect(locationLines(built).some((line) => line.startsWith('auth_request /_external-auth-'))).toBe(true)
    expect(question(built)).toContain('set $auth_target http://auth.example/check;')
  })

  it('disables custom error pages in the auth subrequest, which could turn a denial into an approval', () => {
    const built = renderShop({ annotations: auth, configMap: { 'custom-http-errors': '401,403' } })
    expect(question(built)).toContain('proxy_intercept_errors off;')
    expect(question(built)).toContain('error_page 306 /;')
  })

  it('sets auth-response-headers from the auth response, overriding those of the client', () => {
    const lines = locationLines(renderShop({ annotations: { ...auth, 'auth-response-headers': 'X-User' } }))
    expect(lines).toContain('auth_request_set $authHeader0 $upstream_http_x_user')
    expect(lines).toContain('proxy_set_header X-User $authHeader0')
  })

  it('appends the requested URL to auth-signin as rd', () => {
    const built = renderShop({ annotations: { ...auth, 'auth-signin': 'https://sso.example/start?x=1' } })
    expect(built.text).toContain(
      'return 302 "https://sso.example/start?x=1&rd=$pass_access_scheme://$http_host$escaped_request_uri";'.replaceAll(
        '"',
        '',
      ),
    )
  })

  it('does not change an auth-signin URL that already has rd', () => {
    const built = renderShop({ annotations: { ...auth, 'auth-signin': 'https://sso.example/?rd=here' } })
    expect(built.text).toContain('return 302 https://sso.example/?rd=here;')
  })

  it('appends rd to an auth-signin URL whose rd is empty', () => {
    const built = renderShop({ annotations: { ...auth, 'auth-signin': 'https://sso.example/?rd=' } })
    expect(built.text).toContain('return 302 https://sso.example/?rd=&rd=$pass_access_scheme')
  })

  it('does not authenticate ACME challenge paths', () => {
    const built = renderShop({ annotations: auth, path: '/.well-known/acme-challenge/x', pathType: 'Exact' })
    expect(locationLines(built, 'location = /.well-known/acme-challenge/x').join()).not.toContain('auth_request')
  })

  const denied: readonly (readonly [string, { readonly [name: string]: string }])[] = [
    ['an invalid URL', { 'auth-url': 'nonsense' }],
    ['a host with an empty label', { 'auth-url': 'http://a..b/' }],
    ['an invalid auth-method', { ...auth, 'auth-method': 'GETX' }],
    ['an invalid auth-response-headers', { ...auth, 'auth-response-headers': 'a b;' }],
    ['an invalid auth-cache-duration', { ...auth, 'auth-cache-duration': 'forever' }],
    ['a header ConfigMap that does not exist', { ...auth, 'auth-proxy-set-headers': 'shop/gone' }],
    ['a header ConfigMap named without its namespace', { ...auth, 'auth-proxy-set-headers': 'headers' }],
    ['a header ConfigMap in another namespace', { ...auth, 'auth-proxy-set-headers': 'other/headers' }],
    ['an invalid auth-request-redirect', { ...auth, 'auth-request-redirect': 'a b' }],
    ['an invalid auth-always-set-cookie', { ...auth, 'auth-always-set-cookie': 'maybe' }],
  ]
  it.each(denied)('returns 503 and does not proxy for %s', (_, annotations) => {
    const built = renderShop({
      annotations,
      objects: [configMap('other/headers', { 'X-A': 'b' }), configMap('shop/headers', { 'X-A': 'b' })],
    })
    expect(locationLines(built)).toContain('return 503')
    expect(locationLines(built).join()).not.toContain('proxy_pass')
  })

  it.each([['$nothing'], ['$(x)'], ['$']])('rejects the Ingress if the URL has the unknown variable %s', (variable) => {
    expect(renderShop({ annotations: { 'auth-url': `http://auth.example/${variable}` } }).translation.accepted).toEqual(
      [],
    )
  })
})

describe('global-auth-url', () => {
  const configMapData = { 'global-auth-url': 'http://auth.example/all' }

  it('applies to an Ingress without auth annotations', () => {
    expect(locationLines(renderShop({ configMap: configMapData })).join()).toContain('auth_request')
  })

  it('does not apply with enable-global-auth: "false"', () => {
    const built = renderShop({ configMap: configMapData, annotations: { 'enable-global-auth': 'false' } })
    expect(locationLines(built).join()).not.toContain('auth_request')
  })

  it('still applies if enable-global-auth has an invalid value', () => {
    const built = renderShop({ configMap: configMapData, annotations: { 'enable-global-auth': 'off' } })
    expect(locationLines(built).join()).toContain('auth_request')
  })

  it('accepts variables in global-auth-request-redirect', () => {
    const configMap = { ...configMapData, 'global-auth-request-redirect': 'https://$host$request_uri' }
    expect(question(renderShop({ configMap }))).toContain('X-Auth-Request-Redirect https://$host$request_uri;')
  })

  it('is overridden by the auth-url of an Ingress', () => {
    const built = renderShop({ configMap: configMapData, annotations: auth })
    expect(question(built)).toContain('http://auth.example/check')
    expect(serverLines(built).join()).not.toContain('/all')
  })
})

describe('the host of a URL', () => {
  it.each([
    ['http://auth.example/x', 'auth.example'],
    ['https://auth.example:8443', 'auth.example'],
    ['http://192.0.2.1/', '192.0.2.1'],
    ['http://$host/x', '$host'],
    ['ftp://auth.example', undefined],
    ['http://', undefined],
    ['http://a..b', undefined],
  ])('of %s is %s', (text, host) => {
    expect(hostOfUrl(text)).toBe(host)
  })
})

it('auth-request-redirect may contain variables', () => {
  const { text } = renderShop({
    annotations: { 'auth-url': 'http://gate.example/', 'auth-request-redirect': '/app$request_uri' },
  })
  expect(text).toContain('X-Auth-Request-Redirect /app$request_uri;')
})

it('$escaped_request_uri is set wherever the auth subrequest reads it', () => {
  const annotations = { 'auth-url': 'http://gate.example/', 'auth-request-redirect': '$escaped_request_uri' }
  expect(question(renderShop({ annotations }))).toContain('set_by_lua $escaped_request_uri')
})
