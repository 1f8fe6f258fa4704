import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { simulatedOptions } from '../../fixtures/sync-cluster.ts'
import { gateway, gatewayBaseObjects, gatewayObject, httpRoute } from '../../fixtures/sync-objects.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'

const pair = { 'tls.crt': pem.certificate, 'tls.key': pem.key }
const caSecret = (key, data = { ...pair, 'ca.crt': pem.certificate }) => {
  const { metadata, ...rest } = secret(key, data)
  return { ...rest, metadata: { ...metadata, annotations: { 'last-applied': pem.key } } }
}
const policy = (kind) =>
  gatewayObject('BackendTLSPolicy', 'tea', {
    targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
    validation: { hostname: 'tea.example', caCertificateRefs: [{ group: '', kind, name: 'ca' }] },
  })

function resolve(...objects) {
  const snapshot = snapshotOf([
    ...gatewayBaseObjects.filter(({ kind }) => kind !== 'Gateway'),
    httpRoute('r'),
    ...objects,
  ])
  const readNames = []
  const get = (name, namespace) => {
    readNames.push(name)
    return snapshot.secrets.get(name, namespace)
  }
  const { value } = translateCluster(
    { ...snapshot, secrets: { get } },
    { ...simulatedOptions, gateway: { controllerName: 'kubewire/ingress-ts', shared: ['shop/edge'] } },
  )
  return { ...value.gateway.resolution, readNames }
}

it("gives a BackendTLSPolicy a Secret's ca.crt as a ConfigMap, and nothing else of it", () => {
  const { routes } = resolve(gateway('shop/edge'), policy('Secret'), caSecret('shop/ca'))
  const { caBundles } = routes[0].rules[0].targets[0].backend.tls
  expect(caBundles.map(({ kind, data }) => [kind, data])).toEqual([['ConfigMap', { 'ca.crt': pem.certificate }]])
  expect(JSON.stringify(caBundles)).not.toContain('PRIVATE KEY')
})

it.each([
  ['is missing', 'Secret', caSecret('shop/other'), ['ca']],
  ['has no ca.crt', 'Secret', caSecret('shop/ca', pair), ['ca']],
  ['has a damaged ca.crt', 'Secret', caSecret('shop/ca', { 'ca.crt': pem.certificate.slice(0, 99) }), ['ca']],
  ['is referred to as a ConfigMap', 'ConfigMap', caSecret('shop/ca'), []],
])('fails the requests to a backend whose CA Secret %s', (_, kind, object, expectedReads) => {
  const { routes, readNames } = resolve(gateway('shop/edge'), policy(kind), object)
  expect(routes[0].rules[0].targets[0].failure).toBeDefined()
  expect([...new Set(readNames)]).toEqual(expectedReads)
})

it.each([
  ['Secret', true],
  ['ConfigMap', false],
])("with a ReferenceGrant for the kind %s, a listener reads another namespace's CA Secret: %s", (kind, isRead) => {
  const edge = gateway('shop/own', [{ protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'pair' }] } }])
  const caCertificateRefs = [{ group: '', kind: 'Secret', namespace: 'pki', name: 'ca' }]
  edge.spec.tls = { frontend: { default: { validation: { caCertificateRefs } } } }
  const grant = gatewayObject('ReferenceGrant', 'pki/ca', {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'Gateway', namespace: 'shop' }],
    to: [{ group: '', kind }],
  })
  const { gateways, readNames } = resolve(edge, grant, secret('shop/pair', pair), caSecret('pki/ca'))
  const { status } = gateways[0].listeners[0].conditions.find(({ type }) => type === 'ResolvedRefs')
  expect([readNames.includes('ca'), status]).toEqual([isRead, isRead ? 'True' : 'False'])
})
