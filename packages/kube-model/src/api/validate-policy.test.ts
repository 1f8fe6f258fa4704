// The fields are those that kube-apiserver reports.

import { expect, it } from 'vitest'
import { validateNetworkPolicy } from './validate-policy.ts'

const from = (peer) => ({ ingress: [{ from: [peer] }] })
const port = (entry) => ({ egress: [{ ports: [entry] }] })
const expression = (operator, values, key = 'app') => ({
  podSelector: { matchExpressions: [{ key, operator, values }] },
})
const except = (range) => from({ ipBlock: { cidr: '10.0.0.0/8', except: [range] } })

it.each([
  [from({ ipBlock: { cidr: '198.51.100.7/32' } }), ''],
  [from({ ipBlock: { cidr: '198.51.100.7' } }), 'spec.ingress[0].from[0].ipBlock.cidr'],
  [from({ ipBlock: {} }), 'spec.ingress[0].from[0].ipBlock.cidr'],
  [except('10.0.0.0/9'), ''],
  [except('10.0.0.0/8'), 'spec.ingress[0].from[0].ipBlock.except[0]'],
  [except('192.168.0.0/16'), 'spec.ingress[0].from[0].ipBlock.except[0]'],
  [except('10.0.0.1'), 'spec.ingress[0].from[0].ipBlock.except[0]'],
  [from({ podSelector: {}, namespaceSelector: {} }), ''],
  [from({ podSelector: {}, ipBlock: { cidr: '::/0' } }), 'spec.ingress[0].from[0]'],
  [from({}), 'spec.ingress[0].from[0]'],
  [
    from({ namespaceSelector: { matchLabels: { team: '*' } } }),
    'spec.ingress[0].from[0].namespaceSelector.matchLabels',
  ],
  [port({ port: 'http', protocol: 'SCTP' }), ''],
  [port({ port: 80, protocol: 'tcp' }), 'spec.egress[0].ports[0].protocol'],
  [port({ port: 80, protocol: '' }), 'spec.egress[0].ports[0].protocol'],
  [port({ port: '8080' }), 'spec.egress[0].ports[0].port'],
  [expression('Exists'), ''],
  [expression('Exists', ['a']), 'spec.podSelector.matchExpressions[0].values'],
  [expression('Exists', [], 'a b'), 'spec.podSelector.matchExpressions[0].key'],
  [expression('In'), 'spec.podSelector.matchExpressions[0].values'],
  [expression('In', ['a b']), 'spec.podSelector.matchExpressions[0].values[0]'],
  [expression('in', ['a']), 'spec.podSelector.matchExpressions[0].operator'],
  [{ policyTypes: ['Ingress', 'Egress'] }, ''],
  [{ policyTypes: ['ingress'] }, 'spec.policyTypes[0]'],
  [{ policyTypes: ['Ingress', 'Egress', 'Egress'] }, 'spec.policyTypes'],
])('a NetworkPolicy with %j has errors in [%s]', (spec, fields) => {
  expect(
    validateNetworkPolicy({ spec })
      .map(({ field }) => field)
      .join(),
  ).toBe(fields)
})
