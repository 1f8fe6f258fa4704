import { expect, it, test } from 'vitest'
import { deployment, object, peer, policy } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const dnsPods = { podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }
const udp53 = [{ protocol: 'UDP', port: 53 }]
const cilium = object('cilium.io/v2 CiliumNetworkPolicy', 'p', { endpointSelector: {}, egress: [{}] })

test.each([
  ['a rule for an application only', 'default', [{ to: [peer('db')] }], [], 1],
  ['no rule at all', 'default', [], [], 0],
  ['a rule for port 53', 'default', [{ ports: udp53 }], [], 0],
  ['the DNS Pods without their namespace', 'default', [{ to: [dnsPods], ports: udp53 }], [], 1],
  ['the same in kube-system', 'kube-system', [{ to: [dnsPods], ports: udp53 }], [], 0],
  ['a name server by its address', 'default', [{ to: [{ ipBlock: { cidr: '192.0.2.53/32' } }], ports: udp53 }], [], 0],
  ['a policy of another API, which may allow it', 'default', [{ to: [peer('db')] }], [cilium], 0],
])('%s', (_, namespace, egress, more, count) => {
  const objects = [
    deployment(`${namespace}/web`),
    policy(`${namespace}/p`, '', { policyTypes: ['Egress'], egress }),
    ...more,
  ]
  expect(lint(objects, { only: ['policy-blocks-dns'] }).findings).toHaveLength(count)
})

it('notices egress to one namespace alone, which a label called name selects', () => {
  const egress = [{ to: [{ namespaceSelector: { matchLabels: { name: 'shop-prod' } } }] }]
  const severities = [false, true].map(
    (isComplete) =>
      lint([deployment('a'), policy('p', '', { egress })], { only: ['policy-blocks-dns'], isComplete }).findings[0]
        .severity,
  )
  expect(severities).toEqual(['note', 'warning'])
})
