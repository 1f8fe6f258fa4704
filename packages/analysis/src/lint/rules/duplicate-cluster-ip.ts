// Lint rule `duplicate-cluster-ip`: reports two Services that request the same cluster IP. The API server rejects
// whichever is applied second.

import { type ObjectRef, printRef, refOf, sortedObjects } from '@kubewire/kube-model'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const duplicateClusterIp: LintRule = {
  id: 'duplicate-cluster-ip',
  severity: 'error',
  summary: 'two Services request the same cluster IP',
  docs:
    'A cluster IP must be unique. This usually happens when a manifest is copied from `kubectl get -o yaml`. ' +
    'Remove `clusterIP` and `clusterIPs`.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {clusterIP: 10.96.4.4, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: tea-copy, namespace: shop}
spec: {clusterIP: 10.96.4.4, ports: [{port: 80}]}
`,
  check: (snapshot) => {
    const owners = new Map<string, ObjectRef>()
    const findings: LintFinding[] = []
    for (const service of sortedObjects(snapshot.services)) {
      const { clusterIP = '', clusterIPs = [clusterIP] } = service.spec ?? {}
      for (const ip of clusterIPs) {
        if (ip === '' || ip === 'None') continue
        const owner = owners.get(ip)
        if (owner === undefined) owners.set(ip, refOf(service))
        else
          findings.push(
            finding(
              service,
              'spec.clusterIP',
              `${ip} is also used by ${printRef(owner)}: the API server rejects one of them`,
            ),
          )
      }
    }
    return findings
  },
}
