import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('proxy-* annotations', () => {
  const rows: readonly (readonly [string, string, string, string])[] = [
    ['proxy-read-timeout is in seconds', 'proxy-read-timeout', '13', 'proxy_read_timeout 13s'],
    ['proxy-body-size keeps its unit', 'proxy-body-size', '8m', 'client_max_body_size 8m'],
    ['proxy-body-size: 0 removes the limit', 'proxy-body-size', '0', 'client_max_body_size 0'],
    [
      'proxy-buffer-size drops the unit b, which nginx does not accept',
      'proxy-buffer-size',
      '8192b',
      'proxy_buffer_size 8192',
    ],
    [
      'client-body-buffer-size converts 1g to 1024m, because nginx does not accept g there',
      'client-body-buffer-size',
      '1g',
      'client_body_buffer_size 1024m',
    ],
    ['proxy-buffering: on enables buffering', 'proxy-buffering', 'on', 'proxy_buffering on'],
    [
      'proxy-cookie-domain rewrites the cookie domain',
      'proxy-cookie-domain',
      'in.example out.example',
      'proxy_cookie_domain in.example out.example',
    ],
    [
      'proxy-cookie-domain accepts a port',
      'proxy-cookie-domain',
      'in.example:8080 out.example',
      'proxy_cookie_domain in.example:8080 out.example',
    ],
    [
      'proxy-next-upstream moves non_idempotent to the end',
      'proxy-next-upstream',
      'non_idempotent error',
      'proxy_next_upstream error non_idempotent',
    ],
    [
      'proxy-redirect-from: default renders proxy_redirect default',
      'proxy-redirect-from',
      'default',
      'proxy_redirect default',
    ],
    ['limit-rate is in KiB per second', 'limit-rate', '50', 'limit_rate 50k'],
  ]
  it.each(rows)('%s', (_, name, value, line) => {
    const built = renderShop({ annotations: { [name]: value } })
    expect(locationLines(built)).toContain(line)
    expect(built.problems).toEqual([])
  })

  it.each([
    ['only two buffers', { 'proxy-buffers-number': '2' }],
    ['a buffer size of 0', { 'proxy-buffer-size': '0' }],
    ['busy buffers smaller than one buffer', { 'proxy-busy-buffers-size': '1k' }],
    ['busy buffers larger than all buffers but one', { 'proxy-busy-buffers-size': '1m' }],
    ['a temporary file smaller than a buffer', { 'proxy-max-temp-file-size': '1k' }],
  ])('reject an Ingress with %s, which nginx would not load', (_, annotations) => {
    expect(renderShop({ annotations }).translation.accepted).toEqual([])
  })

  it('the proxy-body-size 16b gives the nginx default of 1m, regardless of the ConfigMap', () => {
    const built = renderShop({ annotations: { 'proxy-body-size': '16b' }, configMap: { 'proxy-body-size': '8m' } })
    expect(locationLines(built)).toContain('client_max_body_size 1m')
  })

  it('a larger proxy-buffer-size is accepted without other buffer settings', () => {
    expect(renderShop({ annotations: { 'proxy-buffer-size': '128k' } }).problems).toEqual([])
  })

  it('a value equal to the default is not repeated in the location', () => {
    expect(locationLines(renderShop({ annotations: { 'proxy-read-timeout': '60' } })).join('\n')).not.toContain(
      'proxy_read_timeout',
    )
  })

  it('proxy-redirect-from without proxy-redirect-to renders proxy_redirect default', () => {
    const annotations = { 'proxy-redirect-from': 'http://a.example/' }
    expect(locationLines(renderShop({ annotations }))).toContain('proxy_redirect default')
  })

  it('proxy_redirect default comes after the proxy_pass that it is derived from', () => {
    const lines = locationLines(renderShop({ annotations: { 'proxy-redirect-from': 'default' } }))
    expect(lines.indexOf('proxy_redirect default')).toBeGreaterThan(
      lines.indexOf('proxy_pass http://upstream_balancer'),
    )
  })

  const bad: readonly (readonly [string, string, string])[] = [
    ['a timeout with a unit', 'proxy-read-timeout', '10s'],
    ['a body size that is not a number', 'proxy-body-size', 'big'],
    ['the value yes for proxy-buffering', 'proxy-buffering', 'yes'],
    ['a proxy-cookie-path with one argument', 'proxy-cookie-path', '/one'],
    ['an unknown proxy-next-upstream condition', 'proxy-next-upstream', 'sometimes'],
    ['a value with a line break', 'proxy-body-size', '1m\n2m'],
  ]
  it.each(bad)('%s is ignored with a problem', (_, name, value) => {
    const built = renderShop({ annotations: { [name]: value } })
    expect(locationLines(built)).toEqual(locationLines(renderShop()))
    expect(built.problems.map(({ code }) => code)).toEqual(['NGX_ANNOTATION_VALUE'])
  })

  it('an invalid client-body-buffer-size rejects the whole Ingress', () => {
    const built = renderShop({ annotations: { 'client-body-buffer-size': 'big' } })
    expect(built.translation.refused).toEqual([{ kind: 'Ingress', namespace: 'shop', name: 'front' }])
    expect(locationLines(built)).toEqual([])
  })
})
