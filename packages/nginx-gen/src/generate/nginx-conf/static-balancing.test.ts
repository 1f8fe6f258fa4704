import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'
import { describeRequests } from '../../testing/describe-requests.ts'
import { renderConfig } from './render.ts'

const options = { balancing: 'static' } as const

/** Builds the shop fixture with a canary on another Service, selected by the header X-Canary. */
function withCanary(extraAnnotations: { readonly [name: string]: string } = {}) {
  const backend = { service: { name: 'next', port: { number: 80 } } }
  const rules = [{ host: 'tea.example', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }]
  const annotations = {
    'nginx.ingress.kubernetes.io/canary': 'true',
    'nginx.ingress.kubernetes.io/canary-by-header': 'X-Canary',
    ...extraAnnotations,
  }
  const one = ingress('shop/next', { rules }, annotations)
  const later = { ...one, metadata: { ...one.metadata, creationTimestamp: '2026-01-02T00:00:00Z' } }
  return renderShop({ options, objects: [service('shop/next'), endpointSlice('shop/next', ['10.244.1.9']), later] })
}

describeRequests('a canary without Lua', withCanary().tree, [
  ['tea.example/', 'backend shop-tea-80', 'sends a request without X-Canary to the main backend'],
  [
    { host: 'tea.example', headers: { 'x-canary': 'always' } },
    'backend shop-next-80',
    'sends X-Canary: always to the canary',
  ],
  [
    { host: 'tea.example', headers: { 'x-canary': 'never' } },
    'backend shop-tea-80',
    'sends X-Canary: never to the main backend',
  ],
])

// nginx 1.22.1 rejects `0.00%` with "invalid percent value".
it.each([
  [1, []],
  [10, ['0.01% shop-next-80', '* shop-tea-80']],
  [99_990, ['99.99% shop-next-80', '* shop-tea-80']],
  [99_999, ['* shop-next-80']],
])('without Lua, canary-weight %i of 100000 gives the split_clients entries %j', (weight, entries) => {
  const { text } = withCanary({
    'nginx.ingress.kubernetes.io/canary-weight': String(weight),
    'nginx.ingress.kubernetes.io/canary-weight-total': '100000',
  })
  const body = /split_clients [^{]*\{([^}]*)\}/.exec(text)?.[1] ?? ''
  expect(body.match(/\S+ \S+(?=;)/g) ?? []).toEqual(entries)
})

describe('a configuration without Lua', () => {
  it('loads no Lua module and lists the endpoints in nginx.conf', () => {
    const { text } = renderShop({ options })
    expect(text).not.toMatch(/lua/)
    expect(text).toContain('server 10.244.1.5:8080;')
    expect(text).toContain('proxy_pass http://$proxy_upstream_name;')
  })

  it('answers 503 for a backend without endpoints', () => {
    expect(locationLines(renderShop({ options, objects: [endpointSlice('shop/tea', [])] }))).toContain('return 503')
  })

  it('redirects to HTTPS with a return directive for force-ssl-redirect', () => {
    const forced = renderShop({ options, annotations: { 'force-ssl-redirect': 'true' } })
    expect(locationLines(forced)).toContain('return 308 https://$redirect_host$slashless_uri')
    expect(locationLines(renderShop({ options })).join()).not.toContain('return 308')
  })

  it('reads certificates from disk', () => {
    const tls = ingress('shop/tls', {
      rules: [{ host: 'a.tea.example' }],
      tls: [{ hosts: ['a.tea.example'], secretName: 'tls' }],
    })
    const built = renderShop({
      options,
      objects: [tls, secret('shop/tls', { 'tls.crt': pem.certificate, 'tls.key': pem.key })],
    })
    const file = built.translation.value.files.find(({ name }) => name.startsWith('pair-'))
    expect(file?.isSecret).toBe(true)
    expect(built.text).toContain(`ssl_certificate /etc/ingress-controller/files/${file?.name};`)
  })
})

describeRequests(
  'rewrite-target without Lua',
  renderShop({ options, annotations: { 'rewrite-target': '/new', 'force-ssl-redirect': 'true' } }).tree,
  [['tea.example/', '308', 'redirects to HTTPS before it rewrites the path']],
)

it('without Lua, the server of a www redirect has the certificate for its host', () => {
  const { value } = renderShop({ options, annotations: { 'from-to-www-redirect': 'true' } }).translation
  const model = { ...value, tls: { ...value.tls, hosts: { 'www.tea.example': 'abc' } } }
  expect(serverLines({ tree: renderConfig(model) }, 'www.tea.example').join()).toContain('/pair-abc.pem')
})
