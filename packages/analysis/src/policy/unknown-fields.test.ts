import { expect, it } from 'vitest'
import { findUnknownField } from './unknown-fields.ts'

const selector = { matchLabels: { any: 'label' }, matchExpressions: [{ key: 'a', operator: 'In', values: ['b'] }] }
const peers = [{ podSelector: selector, namespaceSelector: selector }, { ipBlock: { cidr: '::/0', except: ['::/1'] } }]
const ports = [{ protocol: 'TCP', port: 80, endPort: 81 }]

it('accepts every field of the API, null and undefined', () => {
  const spec = { podSelector: selector, policyTypes: ['Egress'], ingress: [{ from: peers, ports }, null] }
  const head = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'a' }, status: { a: 1 } }
  expect(
    findUnknownField({ ...head, spec: { ...spec, egress: [{ to: peers, ports, _to: undefined }] } }),
  ).toBeUndefined()
})

it.each([
  [{ ingress: [{}, { _from: peers }] }, 'spec.ingress[1]._from'],
  [{ egress: [{ from: peers }] }, 'spec.egress[0].from'],
  [{ podSelector: { app: 'web' } }, 'spec.podSelector.app'],
  [{ ingress: [{ ports: [{ targetPort: 80 }] }] }, 'spec.ingress[0].ports[0].targetPort'],
  [{ egress: [{ to: [{ ipBlock: { exclude: [] } }] }] }, 'spec.egress[0].to[0].ipBlock.exclude'],
  [{ constructor: {} }, 'spec.constructor'],
])('finds the unknown field in %j', (spec, path) => expect(findUnknownField({ spec })).toBe(path))
