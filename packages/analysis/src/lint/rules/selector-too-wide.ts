// Lint rule `selector-too-wide`: reports a Service that selects some Pods that declare its numeric targetPort and
// others whose containers do not mention that port at all. Each Service is reported at most once.

import { printRef, sortedObjects } from '@kubewire/kube-model'
import { podIndex } from '../../input/pod-index.ts'
import { splitSelectedPodsByPort } from '../../input/stray-pods.ts'
import { finding, type LintRule } from '../lint-rule.ts'

/** The severity is `note`, because a process may listen on a port that it does not declare. */
export const selectorTooWide: LintRule = {
  id: 'selector-too-wide',
  severity: 'note',
  summary: 'a Service also selects Pods that do not declare its port',
  docs:
    'Every ready Pod that the selector matches gets a share of the connections, whether or not it listens on the port. ' +
    'This happens when a worker or a Job has the labels of the server. Add a label to the selector that only the ' +
    'server has, or use a named `targetPort`, which skips the Pods without it.',
  example: `apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop, labels: {app: tea}}
spec: {containers: [{name: web, image: tea, ports: [{containerPort: 8080}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: worker, namespace: shop, labels: {app: tea}}
spec: {containers: [{name: worker, image: tea}]}
---
apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {selector: {app: tea}, ports: [{port: 80, targetPort: 8080}]}
`,
  check: (snapshot, objects = []) =>
    sortedObjects(snapshot.services).flatMap((service) => {
      const { ports = [], clusterIP, type } = service.spec ?? {}
      // Headless Services are skipped, because their clients often choose a Pod by name.
      if (clusterIP === 'None' || type === 'ExternalName') return []
      const messages = ports.flatMap(({ port, targetPort = port }) => {
        if (typeof targetPort !== 'number') return []
        const { podsWithPort, podsWithoutPort } = splitSelectedPodsByPort(podIndex(objects), service, targetPort)
        if (podsWithPort[0] === undefined || podsWithoutPort[0] === undefined) return []
        const [server, stray] = [printRef(podsWithPort[0].ref), printRef(podsWithoutPort[0].ref)]
        return `${server} declares port ${targetPort}, but the selector also takes ${stray}, which does not: a share of the connections may be refused`
      })
      return messages.slice(0, 1).map((message) => finding(service, 'spec.selector', message))
    }),
}
