import { expect, it } from 'vitest'
import { diff } from '../diff-all.ts'

const object = (apiVersion, kind, name, rest) => ({ apiVersion, kind, metadata: { name }, ...rest })
const service = (port) => object('v1', 'Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port }] } })
const secret = (value) => object('v1', 'Secret', 'web', { stringData: { key: `ENC[${value}]` }, sops: {} })
const ingress = (number) =>
  object('networking.k8s.io/v1', 'Ingress', 'web', {
    spec: { ingressClassName: 'traefik', defaultBackend: { service: { name: 'web', port: { number } } } },
  })
const settings = (value) => object('v1', 'ConfigMap', 'web', { data: { size: String(value) } })
const pod = (tag) => object('v1', 'Pod', 'other', { spec: { containers: [{ name: 'main', image: `app:${tag}` }] } })
const notComparedFor = (...sides) =>
  diff(...sides.map((objects) => objects.map((one) => JSON.stringify(one)).join('\n---\n'))).notCompared.join('\n')

it.each([
  ['Services whose Pods are not in the files', service],
  ['encrypted with SOPS', secret],
  ['Ingresses of another class', ingress],
  ["the controller's ConfigMap", settings],
])('"%s" is listed if its object changes, and not for an unrelated image', (words, build) => {
  expect(notComparedFor([build(80)], [build(81)])).toContain(words)
  expect(notComparedFor([build(80), pod(1)], [build(80), pod(2)])).toBe('')
})

it('lists an unchanged Ingress that an edit of its IngressClass gives to another controller', () => {
  const withController = (controller) => [
    ingress(80),
    object('networking.k8s.io/v1', 'IngressClass', 'traefik', { spec: { controller } }),
  ]
  expect(
    notComparedFor(withController('k8s.io/ingress-nginx'), withController('traefik.io/ingress-controller')),
  ).toContain('Ingresses of another class')
})

it("lists a Gateway that an edit of the controller's ConfigMap stops, and not for an unrelated image", () => {
  const withSettings = (data) => [
    object('gateway.networking.k8s.io/v1', 'Gateway', 'web', {
      spec: { gatewayClassName: 'ingress-ts', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
    }),
    { ...settings(), metadata: { name: 'ingress-nginx-controller', namespace: 'ingress-nginx' }, data },
  ]
  const stopped = withSettings({ 'location-snippet': 'body_filter_by_lua_block { }' })
  expect(notComparedFor(withSettings({}), stopped)).toContain('the routes of Gateway default/web, which are not served')
  expect(notComparedFor([...stopped, pod(1)], [...stopped, pod(2)])).toBe('')
})
