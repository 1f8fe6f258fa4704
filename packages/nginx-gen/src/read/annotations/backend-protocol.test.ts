import { describe, expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('the request to the backend', () => {
  it.each([
    [
      'backend-protocol: HTTPS proxies with https',
      { 'backend-protocol': 'HTTPS' },
      'proxy_pass https://upstream_balancer_https',
    ],
    [
      'backend-protocol accepts the lower-case value grpc',
      { 'backend-protocol': 'grpc' },
      'grpc_pass grpc://upstream_balancer_grpc',
    ],
    [
      'backend-protocol: AUTO_HTTP uses the scheme of the request',
      { 'backend-protocol': 'AUTO_HTTP' },
      'proxy_pass $scheme://upstream_balancer_$scheme',
    ],
    [
      'an unknown backend-protocol falls back to HTTP',
      { 'backend-protocol': 'SPDY' },
      'proxy_pass http://upstream_balancer',
    ],
    [
      'backend-protocol: FCGI renders fastcgi_pass',
      { 'backend-protocol': 'FCGI' },
      'fastcgi_pass upstream_balancer_fastcgi',
    ],
    [
      'upstream-vhost sets the Host header',
      { 'upstream-vhost': 'inside.example' },
      'proxy_set_header Host inside.example',
    ],
    [
      'upstream-vhost may contain nginx variables',
      { 'upstream-vhost': '$service_name.example' },
      'proxy_set_header Host $service_name.example',
    ],
    [
      'connection-proxy-header sets the Connection header',
      { 'connection-proxy-header': 'close' },
      'proxy_set_header Connection close',
    ],
  ])('%s', (_, annotations, line) => {
    expect(locationLines(renderShop({ annotations: annotations as { [name: string]: string } }))).toContain(line)
  })

  it('backend-protocol: GRPCS renders timeouts and headers as grpc_* directives', () => {
    const annotations = { 'backend-protocol': 'GRPCS', 'proxy-read-timeout': '33', 'upstream-vhost': 'x.example' }
    const lines = locationLines(renderShop({ annotations }))
    expect(lines).toContain('grpc_read_timeout 33s')
    expect(lines).toContain('grpc_set_header Host x.example')
    expect(lines.join()).not.toContain('proxy_pass')
  })

  it('FastCGI parameters come from a ConfigMap', () => {
    const annotations = {
      'backend-protocol': 'FCGI',
      'fastcgi-params-configmap': 'params',
      'fastcgi-index': 'index.php',
    }
    const objects = [configMap('shop/params', { SCRIPT_FILENAME: '/srv$fastcgi_script_name' })]
    const lines = locationLines(renderShop({ annotations, objects }))
    expect(lines).toContain('fastcgi_index index.php')
    expect(lines).toContain('fastcgi_param SCRIPT_FILENAME /srv$fastcgi_script_name')
  })

  it('a missing fastcgi-params-configmap returns 503, even if the protocol is not FCGI', () => {
    expect(locationLines(renderShop({ annotations: { 'fastcgi-params-configmap': 'gone' } }))).toContain('return 503')
  })

  it('an invalid value in fastcgi-params-configmap rejects the Ingress', () => {
    const objects = [configMap('shop/params', { A: 'x;y' })]
    expect(renderShop({ annotations: { 'fastcgi-params-configmap': 'params' }, objects }).translation.accepted).toEqual(
      [],
    )
  })
})
