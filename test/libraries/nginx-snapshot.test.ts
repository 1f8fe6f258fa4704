import { ingress, service } from '@kubewire/kube-model/testing'
import { loadCluster } from '@kubewire/testing'
import { expect, it } from 'vitest'

function snapshotFor(protocol) {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'api', port: { number: 80 } } } }]
  const spec = { ingressClassName: 'nginx', rules: [{ host: 'api.example', http: { paths } }] }
  const site = ingress('shop/api', spec, { 'nginx.ingress.kubernetes.io/backend-protocol': protocol })
  return loadCluster([service('shop/api'), site]).nginxConfig({ host: 'api.example' })
}

it.each([
  ['HTTPS', 'proxy_pass https:'],
  ['GRPC', 'grpc_next_upstream_tries 3;\n    grpc_pass grpc:'],
])('nginxConfig() for %s differs from that for HTTP only in the directives of its protocol', (protocol, pass) => {
  expect(snapshotFor(protocol)).toBe(snapshotFor('HTTP').replace('proxy_pass http:', pass))
})
