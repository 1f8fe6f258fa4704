import { expect, it } from 'vitest'
import { diff } from '../diff-all.ts'

const gatewayApi = 'gateway.networking.k8s.io/v1'
const object = (apiVersion, kind, name, spec, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name, ...metadata },
  spec,
})
const workload = (app, labels = {}) =>
  object('apps/v1', 'Deployment', app, {
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app, ...labels } }, spec: { containers: [{ name: 'main', image: 'a' }] } },
  })
const service = (app, spec = {}, metadata = {}) =>
  object('v1', 'Service', app, { selector: { app }, ports: [{ port: 80 }], ...spec }, metadata)
const route = (backend, apiVersion = gatewayApi) =>
  object(apiVersion, 'HTTPRoute', 'site', {
    parentRefs: [{ name: 'edge' }],
    hostnames: ['site.example.org'],
    rules: [{ backendRefs: [{ name: backend, port: 80 }] }],
  })
const cluster = [
  object(gatewayApi, 'GatewayClass', 'kubewire', { controllerName: 'kubewire/ingress-ts' }),
  object(gatewayApi, 'Gateway', 'edge', {
    gatewayClassName: 'kubewire',
    listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }],
  }),
  ...['web', 'admin'].flatMap((app) => [workload(app), service(app)]),
]
const namesake = route('web', 'policy.linkerd.io/v1beta3')
const annotations = { 'service.beta.kubernetes.io/aws-load-balancer-internal': 'true' }
const internal = service('proxy', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }, { annotations })

it.each([
  ['a route without a namespace changes', [route('web')], [route('admin')]],
  ['a route changes beside a namesake of another API group', [route('web'), namesake], [route('admin'), namesake]],
  [
    'the Pods behind an internal load balancer are no longer the controller',
    [route('web'), internal, workload('proxy', { 'app.kubernetes.io/name': 'ingress-nginx' })],
    [route('web'), internal, workload('proxy')],
  ],
])("compares a route's host if %s", (_, before, after) => {
  const { exposed } = diff([...cluster, ...before], [...cluster, ...after])
  expect(JSON.stringify(exposed)).toContain('http://site.example.org/')
})
