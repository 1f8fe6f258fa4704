// Test packets for the rules of common Service configurations. They run against the packet simulator in unit tests, and
// against a real kernel in `test/proxy/packets.kernel.ts`. If the two disagree, the simulator is wrong.
//
// A row is `[client, destination, expected result, whether the source is masqueraded, test name]`:
//
// - The client is a source address; Pods are in 10.244.0.0/16. `node` is the node under test, 192.0.2.11, and
//   `node 127.0.0.1` is that node with the given source address.
// - The result lists every endpoint that the packet may reach, or is `dropped`, `rejected` or `untouched` (no DNAT).
//
// The `service` and `endpointSlice` helpers default to Service port 80 and endpoint port 8080.

import { endpointSlice, service } from '@kubewire/kube-model/testing'
import type { PacketRow, PacketSetup } from './describe-packets.ts'

/** A group of test packets that share one set of objects. */
export interface PacketTable {
  readonly title: string
  /** The Kubernetes objects, and the name of the node whose rules are tested. */
  readonly setup: PacketSetup
  /**
   * Each row has the client, the destination, the expected endpoints or outcome, whether the source is masqueraded, and
   * the test's name.
   */
  readonly rows: readonly PacketRow[]
}

// Endpoints on the node under test (`edge-1`), and on another node.
const localEndpoint = (address: string, conditions = {}) => ({ addresses: [address], nodeName: 'edge-1', conditions })
const remoteEndpoint = (address: string, conditions = {}) => ({ addresses: [address], nodeName: 'edge-2', conditions })

const web = service('shop/web', { clusterIP: '10.96.4.4' })
const webSlice = endpointSlice('shop/web', [localEndpoint('10.244.1.5'), remoteEndpoint('10.244.2.7')])

const clusterIpTable: PacketTable = {
  title: 'a ClusterIP service',
  setup: { objects: [web, webSlice], node: 'edge-1' },
  rows: [
    [
      '10.244.1.9',
      '10.96.4.4:80',
      '10.244.1.5:8080 10.244.2.7:8080',
      false,
      'a pod reaches every endpoint with its own address',
    ],
    ['203.0.113.9', '10.96.4.4:80', '10.244.1.5:8080 10.244.2.7:8080', true, 'what comes from outside is masqueraded'],
    ['node', '10.96.4.4:80', '10.244.1.5:8080 10.244.2.7:8080', true, 'the node itself is masqueraded'],
    ['10.244.1.9', '10.96.4.4:81', 'untouched', false, 'another port is left alone'],
  ],
}

const hairpin = [
  service('shop/one', { clusterIP: '10.96.4.5' }),
  endpointSlice('shop/one', [localEndpoint('10.244.1.5')]),
]

const hairpinTable: PacketTable = {
  title: 'a service with one endpoint',
  setup: { objects: hairpin, node: 'edge-1' },
  rows: [['10.244.1.5', '10.96.4.5:80', '10.244.1.5:8080', true, 'a pod that reaches itself is masqueraded']],
}

const localPolicyService = service(
  'shop/edge',
  {
    type: 'LoadBalancer',
    clusterIP: '10.96.4.6',
    externalIPs: ['198.51.100.6'],
    externalTrafficPolicy: 'Local',
    healthCheckNodePort: 32_100,
    ports: [{ name: 'http', port: 80, protocol: 'TCP', nodePort: 30_080 }],
  },
  { status: { loadBalancer: { ingress: [{ ip: '203.0.113.80' }, { ip: '203.0.113.81', ipMode: 'Proxy' }] } } },
)
const localPolicySlice = endpointSlice('shop/edge', [localEndpoint('10.244.1.6'), remoteEndpoint('10.244.2.6')])

const localPolicyTable: PacketTable = {
  title: 'externalTrafficPolicy: Local',
  setup: { objects: [localPolicyService, localPolicySlice], node: 'edge-1' },
  rows: [
    [
      '198.51.100.9',
      '192.0.2.11:30080',
      '10.244.1.6:8080',
      false,
      'an outside client reaches the local endpoint and keeps its address',
    ],
    ['198.51.100.9', '203.0.113.80:80', '10.244.1.6:8080', false, 'so it does at the load-balancer address'],
    ['198.51.100.9', '203.0.113.81:80', 'untouched', false, 'an address of mode Proxy is the load balancer’s business'],
    ['10.244.1.9', '203.0.113.80:80', '10.244.1.6:8080 10.244.2.6:8080', false, 'a pod may use every endpoint'],
    ['node', '192.0.2.11:30080', '10.244.1.6:8080 10.244.2.6:8080', true, 'the node may too, and is masqueraded'],
    ['198.51.100.9', '198.51.100.6:80', '10.244.1.6:8080', false, 'external IPs follow the policy'],
    ['198.51.100.9', '192.0.2.11:32100', 'untouched', false, 'the health check port is let in'],
  ],
}

const withoutLocalEndpoint = [localPolicyService, endpointSlice('shop/edge', [remoteEndpoint('10.244.2.6')])]

const noLocalEndpointTable: PacketTable = {
  title: 'externalTrafficPolicy: Local without a local endpoint',
  setup: { objects: withoutLocalEndpoint, node: 'edge-1' },
  rows: [
    [
      '198.51.100.9',
      '203.0.113.80:80',
      'dropped',
      false,
      'outside traffic is dropped, so that the balancer tries another node',
    ],
    ['198.51.100.9', '192.0.2.11:30080', 'dropped', false, 'node ports are dropped too'],
    ['10.244.1.9', '10.96.4.6:80', '10.244.2.6:8080', false, 'the cluster IP works'],
  ],
}

const withSourceRanges = [
  service(
    'shop/api',
    {
      type: 'LoadBalancer',
      clusterIP: '10.96.4.7',
      loadBalancerSourceRanges: ['203.0.113.0/25', '192.0.2.0/24'],
      ports: [{ name: 'http', port: 80, protocol: 'TCP', nodePort: 30_081 }],
    },
    { status: { loadBalancer: { ingress: [{ ip: '203.0.113.90' }] } } },
  ),
  endpointSlice('shop/api', [localEndpoint('10.244.1.7')]),
]

const sourceRangesTable: PacketTable = {
  title: 'loadBalancerSourceRanges',
  setup: { objects: withSourceRanges, node: 'edge-1' },
  rows: [
    ['203.0.113.9', '203.0.113.90:80', '10.244.1.7:8080', true, 'a client in the ranges is served'],
    ['203.0.113.200', '203.0.113.90:80', 'dropped', false, 'another is dropped'],
    ['203.0.113.200', '192.0.2.11:30081', '10.244.1.7:8080', true, 'the ranges do not guard node ports'],
  ],
}

const withoutEndpoints = [
  service('shop/gone', {
    type: 'NodePort',
    clusterIP: '10.96.4.8',
    ports: [{ port: 80, protocol: 'TCP', nodePort: 30_082 }],
  }),
]

const noEndpointsTable: PacketTable = {
  title: 'a service without endpoints',
  setup: { objects: withoutEndpoints, node: 'edge-1' },
  rows: [
    ['10.244.1.9', '10.96.4.8:80', 'rejected', false, 'the cluster IP is rejected'],
    ['203.0.113.9', '192.0.2.11:30082', 'rejected', false, 'the node port is rejected'],
    ['node 127.0.0.1', '127.0.0.1:30082', 'rejected', false, 'so it is on loopback'],
  ],
}

/** The packet tables with which this package tests its own rules. */
export const packetTables: readonly PacketTable[] = [
  clusterIpTable,
  hairpinTable,
  localPolicyTable,
  noLocalEndpointTable,
  sourceRangesTable,
  noEndpointsTable,
]
