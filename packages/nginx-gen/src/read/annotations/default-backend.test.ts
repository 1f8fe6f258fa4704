import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

const errorPages = [service('shop/sorry'), endpointSlice('shop/sorry', ['10.244.1.9'])]

describe('custom-http-errors', () => {
  it('fetches error pages from the global default backend', () => {
    const lines = locationLines(renderShop({ annotations: { 'custom-http-errors': '404, 503' } }))
    expect(lines).toContain('proxy_intercept_errors on')
    expect(lines).toContain('error_page 404 = @custom_upstream-default-backend_404')
  })

  it('fetches error pages from the Service that default-backend names', () => {
    const annotations = { 'custom-http-errors': '404', 'default-backend': 'sorry' }
    const built = renderShop({ annotations, objects: errorPages })
    expect(locationLines(built)).toContain('error_page 404 = @custom_custom-default-backend-shop-sorry_404')
    expect(built.text).toContain('set $proxy_upstream_name custom-default-backend-shop-sorry;')
  })

  it('does not intercept backend errors with the annotation disable-proxy-intercept-errors', () => {
    const annotations = { 'custom-http-errors': '404', 'disable-proxy-intercept-errors': 'true' }
    expect(locationLines(renderShop({ annotations })).join()).not.toContain('proxy_intercept_errors')
  })

  it('still intercepts backend errors if only the ConfigMap sets disable-proxy-intercept-errors', () => {
    const configMap = { 'disable-proxy-intercept-errors': 'true' }
    const built = renderShop({ annotations: { 'custom-http-errors': '404' }, configMap })
    expect(locationLines(built)).toContain('proxy_intercept_errors on')
  })

  it.each([['200'], ['404 x'], ['600']])('rejects the Ingress for the invalid value %s', (value) => {
    expect(renderShop({ annotations: { 'custom-http-errors': value } }).translation.accepted).toEqual([])
  })
})

describe('default-backend', () => {
  it('receives the requests, with X-Code: 503, if the backend has no endpoints', () => {
    const empty = endpointSlice('shop/tea', [])
    const built = renderShop({ annotations: { 'default-backend': 'sorry' }, objects: [...errorPages, empty] })
    const lines = locationLines(built)
    expect(lines).toContain('set $proxy_upstream_name custom-default-backend-shop-sorry')
    expect(lines).toContain('proxy_set_header X-Code 503')
  })
})
