import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

const kept = { 'auth-url': 'http://auth.example:9000/check?a=b', 'auth-keepalive': '7' }
const configMap = { 'use-http2': 'false' }

/** Returns the text of the internal auth location. */
function question(built: ReturnType<typeof renderShop>): string {
  return /location = \/_external-auth-[0-9a-f]+ \{[^}]*\}/.exec(built.text)?.[0] ?? ''
}

function upstream(built: ReturnType<typeof renderShop>): string {
  return /upstream auth_[0-9a-f]+ \{[^}]*\}[^}]*\}/.exec(built.text)?.[0] ?? ''
}

describe('auth-keepalive', () => {
  it('sends the auth subrequest from Lua, through a keepalive upstream', () => {
    const built = renderShop({ configMap, annotations: { ...kept, 'auth-response-headers': 'X-User, X-Team' } })
    const lines = locationLines(built)
    expect(lines.join()).not.toContain('auth_request ')
    expect(lines).toContain('kubewire.ask()')
    expect(lines).toContain('set $auth_response_headers X-User,X-Team')
    expect(lines).toContain('proxy_set_header X-Team $authHeader1')
    expect(question(built)).toMatch(/set \$auth_target "?http:\/\/auth_[0-9a-f]+\/check\?a=b"?;/)
    expect(question(built)).toContain('proxy_set_header Connection "";')
    expect(question(built)).toContain('proxy_set_header Host auth.example;')
    expect(upstream(built)).toMatch(/keepalive 7;\s+keepalive_requests 1000;\s+keepalive_timeout 60s;/)
  })

  it('adds a backend for the host and port of auth-url', () => {
    const { backends } = renderShop({ configMap, annotations: kept }).translation.value
    const own = backends.find(({ name }) => name === 'external-auth:auth.example:9000')
    expect(own?.endpoints).toEqual([{ address: 'auth.example', port: 9000 }])
    expect(question(renderShop({ configMap, annotations: kept }))).toContain(
      'set $auth_upstream external-auth:auth.example:9000;',
    )
  })

  it.each([
    ['https://auth.example', 'auth.example', 443],
    ['http://192.0.2.1/', '192.0.2.1', 80],
  ])('connects for the auth-url %s to %s, port %d', (url, address, port) => {
    const built = renderShop({ configMap, annotations: { ...kept, 'auth-url': url } })
    const { backends } = built.translation.value
    expect(question(built)).toContain(`proxy_ssl_name ${address};`)
    expect(backends.flatMap(({ endpoints }) => endpoints)).toContainEqual({ address, port })
  })

  const plain: readonly (readonly [string, { readonly [name: string]: string }, { readonly [key: string]: string }])[] =
    [
      ['use-http2 is on', {}, {}],
      ['the host of auth-url is a variable', { 'auth-url': 'http://$host/check' }, configMap],
      ['auth-keepalive-requests is 0', { 'auth-keepalive-requests': '0' }, configMap],
      ['auth-keepalive-timeout is negative', { 'auth-keepalive-timeout': '-1' }, configMap],
      ['auth-keepalive is negative', { 'auth-keepalive': '-3' }, configMap],
      ['auth-keepalive is not a number', { 'auth-keepalive': 'many' }, configMap],
    ]
  it.each(plain)('falls back to auth_request if %s', (_, annotations, settings) => {
    const built = renderShop({ configMap: settings, annotations: { ...kept, ...annotations } })
    expect(locationLines(built).join()).toContain('auth_request /_external-auth-')
    expect(upstream(built)).toBe('')
    expect(built.translation.accepted).toHaveLength(1)
  })

  it('uses the defaults if the request limit and timeout are not numbers', () => {
    const annotations = { ...kept, 'auth-keepalive-requests': 'x', 'auth-keepalive-timeout': 'y' }
    expect(upstream(renderShop({ configMap, annotations }))).toMatch(
      /keepalive_requests 1000;\s+keepalive_timeout 60s;/,
    )
  })
})
