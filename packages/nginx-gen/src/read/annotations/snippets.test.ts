import { describe, expect, it } from 'vitest'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'

const open = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }

describe('snippets', () => {
  it('reject the Ingress at the default risk level', () => {
    const built = renderShop({ annotations: { 'configuration-snippet': 'return 204;' } })
    expect(built.translation.accepted).toEqual([])
    expect(built.problems[0]?.code).toBe('NGX_ANNOTATION_RISK')
  })

  it('are ignored at the risk level Critical without allow-snippet-annotations', () => {
    const built = renderShop({
      annotations: { 'configuration-snippet': 'return 299;' },
      configMap: { 'annotations-risk-level': 'Critical' },
    })
    expect(locationLines(built).join()).not.toContain('299')
    expect(built.translation.accepted).toHaveLength(1)
  })

  it('are written to their block if the risk level and allow-snippet-annotations permit them', () => {
    const annotations = { 'configuration-snippet': 'more_set_headers "X-A: 1";', 'server-snippet': 'gzip on;' }
    const built = renderShop({ annotations, configMap: open })
    expect(locationLines(built)).toContain('more_set_headers "X-A: 1"')
    expect(serverLines(built)).toContain('gzip on')
  })

  it.each([
    ['an unbalanced brace', '} location /x { return 299;'],
    ['a missing semicolon', 'return 204'],
    ['Lua', 'content_by_lua_block { ngx.say(1) }'],
    ['load_module', 'load_module /tmp/x.so;'],
    ['alias', 'location /x { alias /etc; }'],
    ['proxy_pass to a Unix socket', 'proxy_pass http://unix:/run/x.sock;'],
  ])('reject the Ingress for %s, even if snippets are allowed', (_, text) => {
    const built = renderShop({ annotations: { 'configuration-snippet': text }, configMap: open })
    expect(built.translation.accepted).toEqual([])
  })

  it('from the ConfigMap are written without allow-snippet-annotations', () => {
    const built = renderShop({
      configMap: { 'location-snippet': 'more_set_headers "X-L: 1";', 'http-snippet': 'gunzip on;' },
    })
    expect(locationLines(built)).toContain('more_set_headers "X-L: 1"')
    expect(built.text).toContain('gunzip on;')
  })
})
