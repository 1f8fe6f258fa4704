// Lint rule `node-port-bypasses-ranges`: reports a load balancer with source ranges whose node ports are open to any
// client that can reach a node. kube-proxy enforces `loadBalancerSourceRanges` in the KUBE-FW chain, which it applies
// only to the load balancer's addresses.

import { finding, type LintRule } from '../lint-rule.ts'
import { portsWithSourceRanges } from '../ranged-ports.ts'

export const nodePortBypassesRanges: LintRule = {
  id: 'node-port-bypasses-ranges',
  severity: 'warning',
  summary: 'loadBalancerSourceRanges are set while node ports stay open',
  docs:
    '`loadBalancerSourceRanges` restricts only the load balancer IPs, not the node ports. Set ' +
    '`allocateLoadBalancerNodePorts: false` and remove each `nodePort` if the load balancer does not need node ports, or restrict access to ' +
    'the nodes.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {type: LoadBalancer, loadBalancerSourceRanges: [203.0.113.0/24], ports: [{port: 80, nodePort: 30080}]}
`,
  check: (snapshot) => {
    const open = portsWithSourceRanges(snapshot).filter(({ ports }) =>
      ports.some(({ nodePort }) => nodePort !== undefined),
    )
    // A Service is listed once for each IP family, so duplicates are removed.
    return [...new Set(open.map(({ service }) => service))].map((service) =>
      finding(
        service,
        'spec.loadBalancerSourceRanges',
        'the node ports are open to any client that can reach a node; to close them, set allocateLoadBalancerNodePorts: false and remove each nodePort',
      ),
    )
  },
}
