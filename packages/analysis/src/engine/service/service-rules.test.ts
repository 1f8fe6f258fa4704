import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  deployment,
  endpointSlice,
  node,
  pod,
  policy,
  service,
  withLoadBalancerStatus,
} from '../../fixtures/objects.ts'

const nodes = [node('one', '192.168.0.1'), node('two', '192.168.0.2')]
const on = (nodeName, name, address) => pod(name, address, { spec: { nodeName } })
const [first, second] = [on('one', 'web-1', '10.1.1.5'), on('two', 'web-2', '10.1.2.5')]
const client = on('two', 'client', '10.1.2.2')
const only = (...names) => ({ backends: names.map((name) => `Pod ${name}:8080`) })
const lb = '203.0.113.1'
const balancer = (spec) =>
  withLoadBalancerStatus(
    service('web', { type: 'LoadBalancer', ports: [{ port: 80, targetPort: 8080, nodePort: 30_080 }], ...spec }),
    lb,
  )

describe('internalTrafficPolicy', () => {
  const local = service('web', { internalTrafficPolicy: 'Local' })
  const cause = 'at service: Service web spec.internalTrafficPolicy'
  const daemons = { ...deployment('web'), kind: 'DaemonSet' }

  itAnswers([client, local], { from: 'pod/client', to: 'svc/web:80' }, [
    [
      'Cluster uses every node',
      [first, second, service('web')],
      {},
      'reaches web',
      { ...only('web-1', 'web-2'), shows: /port 80 forwards to 2 ready[\s\S]*KUBE-SVC-/ },
    ],
    ["Local uses the client's node", [first, second], {}, 'reaches web', only('web-2')],
    [
      'Local drops the packet on a node without an endpoint',
      [first],
      {},
      `fails ${cause}`,
      { says: /node two/, fix: /^set it to Cluster/, shows: /KUBE-SERVICES/ },
    ],
    [
      'Local is not decided for Pods without a node',
      [deployment('web')],
      {},
      `unknown ${cause}`,
      { backends: ['Deployment web:8080'] },
    ],
    ['nor if only some have one', [first, pod('web-3', '10.1.3.5')], {}, `unknown ${cause}`],
    ['nor for a client without one', [first, deployment('job')], { from: 'deploy/job' }, `unknown ${cause}`],
    ['nor for a client that is no Pod', [first], { from: '10.0.0.9' }, `unknown ${cause}`],
    ['nor for an endpoint that is no Pod', [endpointSlice('web', ['192.0.2.5'])], {}, `unknown ${cause}`],
    ['Local works with a DaemonSet', [daemons, pod('web-3', '10.1.3.5')], {}, 'reaches web'],
    [
      'Local does not restrict a load balancer',
      [first, balancer({ internalTrafficPolicy: 'Local' })],
      { from: '' },
      'reaches web',
    ],
  ])
})

describe('topology hints', () => {
  const endpoints = [first, second].map(({ spec: { nodeName }, status }) => ({
    addresses: [status.podIP],
    nodeName,
    hints: { forNodes: [{ name: nodeName }] },
  }))
  const hinted = [balancer({ trafficDistribution: 'PreferSameNode' }), { ...endpointSlice('web', []), endpoints }]
  const both = only('web-1', 'web-2')

  itAnswers([...nodes, client, first, second, ...hinted], { to: 'svc/web:80' }, [
    ["apply on the client's node", [], { from: 'pod/client' }, 'reaches web', only('web-2')],
    ['apply on the node of a node port', [], '192.168.0.2:30080', 'reaches web', only('web-2')],
    ['exclude no endpoint behind a load balancer', [], `${lb}:80`, 'reaches web', both],
    ['exclude none for a client without a node', [deployment('job')], { from: 'deploy/job' }, 'reaches web', both],
  ])
})

describe('externalTrafficPolicy', () => {
  const local = balancer({ externalTrafficPolicy: 'Local' })
  const cause = 'at service: Service web spec.externalTrafficPolicy'
  const nodePort = service('web', { ...local.spec, type: 'NodePort' })

  itAnswers([...nodes, client, local], {}, [
    ['Cluster forwards from any node', [first, balancer({})], '192.168.0.2:30080', 'reaches web'],
    ["Local uses the node's own endpoints", [first, second], '192.168.0.2:30080', 'reaches web', only('web-2')],
    [
      'Local drops the packet on a node without one',
      [first],
      '192.168.0.2:30080',
      `fails ${cause}`,
      { says: /node two/ },
    ],
    ['Local is not decided for Pods without a node', [deployment('web')], '192.168.0.2:30080', `unknown ${cause}`],
    [
      'Local gets to every node through the load balancer',
      [first, second],
      `${lb}:80`,
      'reaches web',
      only('web-1', 'web-2'),
    ],
    ['and to Pods without a node', [deployment('web')], `${lb}:80`, 'reaches web'],
    [
      'and through any node port that has an endpoint',
      [first, second, nodePort],
      'svc/web',
      'reaches web',
      only('web-1', 'web-2'),
    ],
    [
      'Local does not restrict a Pod that calls the load balancer',
      [first],
      { from: 'pod/client', to: `${lb}:80` },
      'reaches web',
    ],
    ['nor the cluster IP', [first], { from: 'pod/client', to: 'svc/web' }, 'reaches web'],
  ])
})

describe("the address that replaces the client's", () => {
  const allow = (address) =>
    policy('p', 'web', {
      ingress: [{ from: ['198.51.100.7', address].map((one) => ({ ipBlock: { cidr: `${one}/32` } })) }],
    })
  const three = node('three', '192.168.0.3')

  itAnswers([first, balancer({})], { from: '198.51.100.7', to: `${lb}:80` }, [
    [
      'is that of the node whose port it uses',
      [...nodes, three, allow('192.168.0.3')],
      '192.168.0.3:30080',
      'reaches web',
    ],
    ["is that of another node than the endpoint's", [...nodes, allow('192.168.0.2')], {}, 'reaches web'],
    [
      "is allowed by that node's address only",
      [...nodes, allow('192.168.0.1')],
      {},
      'unknown at ingress: NetworkPolicy p spec.ingress[0].from',
    ],
    ['is that of the only node, which may always connect', [nodes[0], allow('192.0.2.1')], {}, 'reaches web'],
    [
      'is a private one if no node is known',
      [policy('p', 'web', { ingress: [{ from: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] }] })],
      {},
      'unknown at ingress: NetworkPolicy p',
    ],
  ])
})

describe('loadBalancerSourceRanges', () => {
  const ranges = (...loadBalancerSourceRanges) => balancer({ loadBalancerSourceRanges })
  const cause = 'at service: Service web spec.loadBalancerSourceRanges'
  const both = /192\.0\.2\.0\/24, +198\.51\.100\.0\/24/

  itAnswers(
    [...nodes, first, client, deployment('job'), ranges('192.0.2.0/24', ' 198.51.100.0/24')],
    { to: `${lb}:80` },
    [
      ['admit a client in one of them', [], { from: '198.51.100.7' }, 'reaches web'],
      [
        'drop another',
        [ranges('192.0.2.0/24', '198.51.100.0/24')],
        { from: '203.0.113.7' },
        `fails ${cause}`,
        { says: /203\.0\.113\.7.*192\.0\.2\.0\/24, 198\.51\.100\.0\/24/ },
      ],
      [
        'are not decided without an address',
        [ranges('192.0.2.0/24', '198.51.100.0/24')],
        {},
        `unknown ${cause}`,
        { says: both, fix: /address as from/, ...only('web-1') },
      ],
      ['nor for a Pod whose address is assumed', [ranges('192.0.2.0/24')], { from: 'deploy/job' }, `unknown ${cause}`],
      ['drop a Pod by its address', [ranges('192.0.2.0/24')], { from: 'pod/client' }, `fails ${cause}`],
      ['admit a Pod by its address', [ranges('10.1.2.0/24')], { from: 'pod/client' }, 'reaches web'],
      ['admit everyone with /0', [ranges('192.0.2.0/24', '0.0.0.0/0 ')], {}, 'reaches web'],
      ['do not guard the node port', [], '192.168.0.1:30080', 'reaches web'],
      [
        'do not guard an external IP',
        [balancer({ loadBalancerSourceRanges: ['192.0.2.0/24'], externalIPs: ['203.0.113.2'] })],
        { from: '198.51.100.7', to: '203.0.113.2:80' },
        'reaches web',
      ],
    ],
  )
})

describe('the address family', () => {
  const dual = service('web', { clusterIPs: ['10.96.0.5', 'fd00::5'] })
  const noFamily = 'fails at service: Service web spec.ipFamilies'
  const six = endpointSlice('web', ['fd01::5'], { addressType: 'IPv6' })

  itAnswers([deployment('job'), client], { from: 'deploy/job' }, [
    ['IPv6 has endpoints', [deployment('web'), service('web', { clusterIP: 'fd00::5' })], 'svc/web', 'reaches web'],
    [
      'IPv6 has endpoints, for a client outside',
      [six, service('web', { clusterIP: 'fd00::5', type: 'LoadBalancer' })],
      { from: '', to: 'svc/web' },
      'reaches web',
    ],
    [
      'IPv6 has endpoints, for a client of which only IPv4 is known',
      [six, dual],
      { from: 'pod/client', to: '[fd00::5]:80' },
      'reaches web',
    ],
    ['IPv6 has none', [first, dual], '[fd00::5]:80', noFamily, { says: /family/ }],
    ['IPv4 has none', [six, dual], '10.96.0.5:80', noFamily],
    [
      'IPv6 has none, for a client that the source ranges admit',
      [
        first,
        withLoadBalancerStatus(
          service('web', {
            ...dual.spec,
            type: 'LoadBalancer',
            loadBalancerSourceRanges: ['192.0.2.0/24', ' 2001:db8:1::/48'],
          }),
          '2001:db8::1',
        ),
      ],
      { from: '2001:db8:1::7', to: '[2001:db8::1]:80' },
      noFamily,
    ],
  ])
})
