import { expect, it } from 'vitest'
import { audit, explainIngress, explainProxy } from './index.ts'

const labels = { app: 'tea' }
const tea = [
  { kind: 'Service', metadata: { name: 'tea' }, spec: { selector: labels, ports: [{ port: 80 }] } },
  { kind: 'Pod', metadata: { name: 'tea', labels }, status: { podIP: '192.168.1.5' } },
]
const http = { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }] }
const withIngress = (ingressClassName, host, annotations = {}) => [
  ...tea,
  { kind: 'Ingress', metadata: { name: 'web', annotations }, spec: { ingressClassName, rules: [{ host, http }] } },
]

it.each([
  ['deploy/web', 'with its own source'],
  ['10.244.1.9', 'from an address of this node'],
])('with another cluster CIDR, %s arrives %s', (from, source) => {
  const objects = [...tea, { kind: 'Deployment', metadata: { name: 'web' }, spec: { template: {} } }]
  const { explanation } = explainProxy(objects, { from, to: 'svc/tea', clusterCidrs: ['192.168.0.0/16'] })
  expect(explanation.what).toBe(`reaches 192.168.1.5:80 ${source}`)
})

it.each([
  [{}, true],
  [{ 'nginx.ingress.kubernetes.io/proxy-body-size': '8m' }, false],
])('audit with %j reports the default body limit: %s', (annotations, isReported) => {
  const { entries } = audit(withIngress('nginx', 'example.org', annotations))
  expect(entries.some(({ name }) => name === 'body-limit')).toBe(isReported)
})

it.each([undefined, '*.example.org'])('explain names an Ingress of another class with host %s', (host) => {
  const { explanation } = explainIngress(withIngress('other', host), { url: 'http://www.example.org/' })
  expect(explanation.steps.map(({ what }) => what).join()).toContain('Ingress default/web')
})
