// Checks of the bundled demo cluster, examples/shop, that simulate packets and HTTP requests instead of sending them.
// `kubewire up --once` uses them when it cannot create network namespaces, for example without root. The addresses and
// hosts below belong to that example. Clients outside the cluster have documentation addresses, such as 192.0.2.99.

import type { ProxySettings } from '@kubewire/analysis'
import {
  localAddresses,
  parseConnectionEnd,
  proxyOptionsOf,
  selectedNodeOf,
  summarizeOutcomes,
  translateInput,
} from '@kubewire/analysis/internal'
import { buildRuleset, simulatePacket } from '@kubewire/iptables-gen'
import { type ClusterSnapshot, contains } from '@kubewire/kube-model'
import { printOutcome } from '@kubewire/nginx-gen'
import { simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import type { DemoCheck } from './check.ts'

/**
 * A packet, its expected outcome, and the name of the check. `from` and `to` are an address, or an object as
 * `KIND/[NAMESPACE/]NAME`. An outcome lists the endpoints with their probabilities. `untouched` means no translation.
 */
type PacketRow = readonly [from: string, to: string, expected: string, name: string]

const packetRows: readonly PacketRow[] = [
  [
    'pod/shop/toolbox',
    'service/shop/tea',
    '10.244.1.11:8080 33.3%, 10.244.1.12:8080 33.3%, 10.244.2.11:8080 33.3%',
    'a cluster IP reaches every ready endpoint with equal probability',
  ],
  ['pod/shop/toolbox', 'service/shop/orders', '10.244.1.31:8080', 'unready endpoints get no traffic'],
  [
    'pod/shop/toolbox',
    'service/shop/archive',
    'reject icmp-port-unreachable',
    'a Service without endpoints rejects packets',
  ],
  [
    'pod/shop/toolbox',
    'service/shop/events',
    '10.244.1.51:5005 50%, 10.244.1.52:5005 50%',
    'datagrams are spread over the endpoints of a UDP Service',
  ],
  [
    '2001:db8::99',
    '[2001:db8::11]:30081',
    '[fd00:10:244:1::21]:8080 50% masqueraded, [fd00:10:244:2::21]:8080 50% masqueraded',
    'a node port works on IPv6 and masquerades the client IP',
  ],
  [
    '192.0.2.99',
    'node/node-1:30081',
    '10.244.1.21:8080 50% masqueraded, 10.244.2.21:8080 50% masqueraded',
    'a node port reaches every endpoint and masquerades the client IP',
  ],
  [
    '192.0.2.99',
    '203.0.113.20:80',
    '10.244.1.61:8080',
    'externalTrafficPolicy Local uses local endpoints and preserves the client IP',
  ],
  [
    '198.51.100.7',
    '203.0.113.21:80',
    '10.244.1.71:8080 masqueraded',
    'loadBalancerSourceRanges allows a listed client',
  ],
  ['192.0.2.99', '203.0.113.21:80', 'drop', 'loadBalancerSourceRanges drops other clients'],
  ['192.0.2.99', '203.0.113.30:8000', '10.244.1.81:8080 masqueraded', 'an external IP reaches its Service'],
  ['192.0.2.99', '192.0.2.11:22', 'untouched', 'a port that belongs to no Service is not translated'],
]

/** A request, its expected outcome, and the name of the check. Backends are named `NAMESPACE-SERVICE-PORT`. */
type RequestRow = readonly [url: string, expected: string, name: string]

const requestRows: readonly RequestRow[] = [
  ['https://shop.example.org/', 'goes to shop-tea-http as GET /', 'a host is routed to its Service'],
  [
    'http://shop.example.org/cup',
    'answers 308 to https://shop.example.org/cup',
    'HTTP is redirected to HTTPS for a host with TLS',
  ],
  [
    'https://shop.example.org/coffee/black',
    'goes to shop-coffee-80 as GET /coffee/black',
    'the longest matching path wins',
  ],
  [
    'https://shop.example.org/coffeehouse',
    'goes to shop-tea-http as GET /coffeehouse',
    'a Prefix path matches whole segments only',
  ],
  ['http://api.example.org/v1/orders/7', 'goes to shop-orders-http as GET /orders/7', 'a path is rewritten'],
  ['http://old.example.org/', 'answers 301 to https://shop.example.org', 'a permanent redirect returns its target'],
  [
    'http://nobody.example.org/',
    'goes to upstream-default-backend as GET /',
    'unknown hosts go to the default backend',
  ],
]

/** The simulated packets that replace the Service checks, because kube-proxy cannot run without root. */
export const simulatedPacketChecks: readonly DemoCheck<ClusterSnapshot>[] = packetRows.map(packetCheck)

/** The simulated requests that replace the HTTP checks if nginx is not installed. */
export const simulatedRequestChecks: readonly DemoCheck<ClusterSnapshot>[] = requestRows.map(requestCheck)

const proxySettings: ProxySettings = { node: 'node-1', clusterCidrs: ['10.244.0.0/16', 'fd00:10:244::/48'] }

function packetCheck([from, to, expected, name]: PacketRow): DemoCheck<ClusterSnapshot> {
  return {
    name,
    expected,
    describeAction: () => `[simulated] packet from ${from} to ${to}`,
    perform: async (snapshot) => {
      // `snapshot` holds the cluster's objects. Generate node-1's iptables rules from them, and trace the packet.
      const source = parseConnectionEnd(from, snapshot)
      const target = parseConnectionEnd(to, snapshot)
      const { ruleset } = buildRuleset(snapshot, proxyOptionsOf(snapshot, proxySettings, target.ip.family))
      const machine = { localAddresses: localAddresses(selectedNodeOf(snapshot, proxySettings)) }
      const isLocal = machine.localAddresses.some((cidr) => contains(cidr, source.ip))
      const packet = {
        // A packet from the node itself starts in the OUTPUT chain, and any other in PREROUTING.
        entry: isLocal ? ('local' as const) : ('arriving' as const),
        protocol: target.protocol ?? 'tcp',
        source: source.ip,
        destination: target.ip,
        ...(target.port === undefined ? {} : { destinationPort: target.port }),
      }
      return summarizeOutcomes(simulatePacket(ruleset, packet, machine).outcomes)
    },
  }
}

function requestCheck([url, expected, name]: RequestRow): DemoCheck<ClusterSnapshot> {
  return {
    name,
    expected,
    describeAction: () => `[simulated] GET ${url}`,
    perform: async (snapshot) => {
      // `model` is the ingress controller's configuration for the cluster's Ingresses.
      const { value: model } = translateInput(snapshot)
      const { protocol, host, pathname, search } = new URL(url)
      const scheme = protocol === 'https:' ? 'https' : 'http'
      const request = { scheme, host, path: pathname + search, headers: {} } as const
      return printOutcome(simulateIngressesOnly(model, request).trace.outcome)
    },
  }
}
