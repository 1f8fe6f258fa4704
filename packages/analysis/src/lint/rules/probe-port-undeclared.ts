// Lint rule `probe-port-undeclared`: reports a Service whose Pods never become ready, because a probe names a port that
// its container does not declare.

import { sortedObjects } from '@kubewire/kube-model'
import { findProbeBlockingReadiness } from '../../input/never-ready.ts'
import { podIndex } from '../../input/pod-index.ts'
import { finding, type LintRule } from '../lint-rule.ts'

export const probePortUndeclared: LintRule = {
  id: 'probe-port-undeclared',
  severity: 'error',
  summary: 'a readiness or startup probe names a port that its container lacks',
  docs: 'The probe never passes, so the Service gets no endpoint. Name a port of the same container, or give its number.',
  example: `apiVersion: v1
kind: Pod
metadata: {name: tea, labels: {app: tea}}
spec: {containers: [{name: tea, image: tea, readinessProbe: {tcpSocket: {port: health}}}]}
---
apiVersion: v1
kind: Service
metadata: {name: tea}
spec: {selector: {app: tea}, ports: [{port: 80}]}
`,
  // A Service counts only if every Pod that it selects has such a probe. The finding points to the Pod or workload that
  // defines the probe.
  check: (snapshot, objects = []) =>
    sortedObjects(snapshot.services)
      .flatMap((service) => findProbeBlockingReadiness(podIndex(objects), service) ?? [])
      .map(({ pod, field, what }) => finding(pod.object, field, what)),
}
