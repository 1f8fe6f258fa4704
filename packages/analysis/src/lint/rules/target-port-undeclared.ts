// Lint rule `target-port-undeclared`: reports a numeric targetPort that the selected Pods do not mention, although they
// declare other ports.

import { printRef, sortedObjects } from '@kubewire/kube-model'
import { podIndex } from '../../input/pod-index.ts'
import { declaredPorts, probablyLacksPort } from '../../input/pod-ports.ts'
import { finding, type LintRule } from '../lint-rule.ts'

export const targetPortUndeclared: LintRule = {
  id: 'target-port-undeclared',
  severity: 'note',
  summary: 'a Service forwards to a port that its Pods do not declare',
  docs: 'A process may listen on a port that its container does not declare, so this is only a hint. `targetPort` defaults to `port`.',
  example: `apiVersion: v1
kind: Pod
metadata: {name: tea, namespace: shop, labels: {app: tea}}
spec: {containers: [{name: tea, image: tea, ports: [{containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {selector: {app: tea}, ports: [{port: 80}]}
`,
  check: (snapshot, objects = []) =>
    sortedObjects(snapshot.services).flatMap((service) => {
      const { selector = {}, ports = [], clusterIP } = service.spec ?? {}
      // A Service without a selector selects no Pods, and kube-proxy does not forward the ports of a headless one.
      if (Object.keys(selector).length === 0 || clusterIP === 'None') return []
      const pods = podIndex(objects).select(service.metadata?.namespace, { matchLabels: selector })
      return ports.flatMap(({ port, targetPort = port }, index) => {
        const [pod] = pods
        if (pod === undefined || typeof targetPort !== 'number') return []
        // A Pod probably lacks the port if it declares ports, other than for metrics, health checks and the like, and
        // none of its ports, probes, arguments or variables contains this number. The message names the first Pod.
        const isUndeclared = pods.every((selected) => probablyLacksPort(selected, targetPort))
        if (!isUndeclared) return []
        const declared = [...new Set(declaredPorts(pod).map((one) => one.port))].join(', ')
        return [
          finding(
            service,
            `spec.ports[${index}].targetPort`,
            `connections go to port ${targetPort}, but ${printRef(pod.ref)} declares only ${declared}`,
          ),
        ]
      })
    }),
}
