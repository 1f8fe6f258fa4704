// Lint rule `duplicate-node-port`: reports a node port that two Services request, or one Service twice for the same
// protocol. The API server rejects the second request.

import { printRef, refOf, type Service, sortedObjects } from '@kubewire/kube-model'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const duplicateNodePort: LintRule = {
  id: 'duplicate-node-port',
  severity: 'error',
  summary: 'two Services request the same node port',
  docs: 'A node port must be unique in the cluster, whatever its protocol. Omit `nodePort` so that the API server allocates one, or choose another port.',
  example: `apiVersion: v1
kind: Service
metadata: {name: milk, namespace: shop}
spec: {type: NodePort, ports: [{port: 80, nodePort: 30080}]}
---
apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {type: NodePort, ports: [{port: 80, nodePort: 30080}]}
`,
  check: (snapshot) => {
    const owners = new Map<number, Service>()
    const findings: LintFinding[] = []
    for (const service of sortedObjects(snapshot.services)) {
      // The API server allocates node ports by number, regardless of protocol. Only within one Service may two
      // protocols share a number.
      const seenInService = new Set<string>()
      const { ports = [], healthCheckNodePort } = service.spec ?? {}
      const requests = [
        ...ports.map(({ nodePort, protocol = 'TCP' }, i) => ({
          nodePort,
          protocol,
          path: `spec.ports[${i}].nodePort`,
        })),
        { nodePort: healthCheckNodePort, protocol: 'TCP', path: 'spec.healthCheckNodePort' },
      ]
      for (const { nodePort, protocol, path } of requests) {
        if (nodePort === undefined) continue
        const owner = owners.get(nodePort) ?? service
        if (owner !== service || seenInService.has(`${protocol} ${nodePort}`)) {
          const message = `node port ${nodePort} is also used by ${printRef(refOf(owner))}: the API server rejects one of them`
          findings.push(finding(service, path, message))
        }
        owners.set(nodePort, owner)
        seenInService.add(`${protocol} ${nodePort}`)
      }
    }
    return findings
  },
}
