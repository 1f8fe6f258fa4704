import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { checkConfigFacts } from '../../cases/config-facts.ts'
import { renderShop } from '../../fixtures/shop.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { generateNginx } from '../../stock/generate-nginx.ts'

function site(name, to, annotations, host = `${name}.example`) {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: to, port: { number: 80 } } } }]
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return ingress(
    `shop/${name}`,
    { ingressClassName: 'nginx', rules: [{ host, http: { paths } }] },
    Object.fromEntries(prefixed),
  )
}

const backends = ['shop/api', 'shop/web'].flatMap((key) => [service(key), endpointSlice(key, ['10.244.0.5'])])
const grpc = site('cli', 'api', { 'backend-protocol': 'GRPC' })
const web = site('home', 'web', {})
const inputs = [
  ['HTTP alone', [web], []],
  ['gRPC and HTTP to different Services', [grpc, web], []],
  ['gRPC and HTTP to one Service', [grpc, site('ui', 'api', {})], ['grpc~shop-api-80']],
  ['AUTO_HTTP', [site('auto', 'api', { 'backend-protocol': 'AUTO_HTTP' })], ['http~shop-api-80', 'https~shop-api-80']],
  [
    "HTTP to the Service of a gRPC Ingress's canary",
    [grpc, web, site('next', 'web', { canary: 'true', 'canary-weight': '50' }, 'cli.example')],
    ['grpc~shop-api-80', 'grpc~shop-web-80'],
  ],
]
const generate = (sites, options) => generateNginx([...backends, ...sites], options)
const textOf = ({ files }) => files.find(({ name }) => name === 'nginx.conf').content

it.each(inputs)('without Lua, %s gets only the upstreams that it needs', (_, sites, names) => {
  const text = textOf(generate(sites))
  expect(text.match(/(?<=upstream "?)\w+~[\w-]+/g) ?? []).toEqual(names)
  for (const [, earlier] of inputs) expect(textOf(generate(sites, { previous: generate(earlier) }))).toBe(text)
})

it.each([
  ['HTTPS', 'proxy_pass https://upstream_balancer'],
  ['AUTO_HTTP', 'proxy_pass $scheme://upstream_balancer'],
  ['GRPCS', 'grpc_pass grpcs://upstream_balancer'],
  ['FCGI', 'fastcgi_pass upstream_balancer'],
])('a scenario for %s can expect "%s"', (protocol, line) => {
  const text = printConfig(renderShop({ annotations: { 'backend-protocol': protocol } }).tree)
  expect(checkConfigFacts(text, { contains: [line] }, false)).toMatchObject([{ complaint: undefined }])
})
