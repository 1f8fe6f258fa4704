// Lint rule `policy-names-service-port`: reports a NetworkPolicy that lists a Service's port instead of its targetPort.
// Policies apply after DNAT, so they see the Pod's port.

import { groupBy, keyOf, type LabelSelector, type Service } from '@kubewire/kube-model'
import { declaredPorts, type KnownPod, type PodIndex, podIndex } from '../../input/pod-index.ts'
import { matchPorts, type PolicyRule, rulesOf } from '../../policy/network-policy.ts'
import { networkPolicies } from '../../policy/policy-index.ts'
import { finding, type LintRule } from '../lint-rule.ts'

export const policyNamesServicePort: LintRule = {
  id: 'policy-names-service-port',
  severity: 'warning',
  summary: "a NetworkPolicy lists a Service's port instead of its targetPort",
  docs: "Policies apply after the Service's address and port have been translated. List the container's port, by number or name.",
  example: `apiVersion: v1
kind: Pod
metadata: {name: tea, namespace: shop, labels: {app: tea}}
spec: {containers: [{name: tea, image: tea, ports: [{containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {selector: {app: tea}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: tea, namespace: shop}
spec: {podSelector: {matchLabels: {app: tea}}, ingress: [{ports: [{port: 80}]}]}
`,
  check: ({ services }, objects = []) => {
    const policies = networkPolicies(objects)
    if (policies.length === 0) return []
    const pods = podIndex(objects)
    const served = [...services].flatMap((service) => podsOf(pods, service).map((pod) => ({ pod, service })))
    const servicesOf = groupBy(served, ({ pod }) => pod)
    // Returns a message if the rule's port at `portIndex` is a port of one of the Pod's Services, and the rule does not
    // allow the corresponding targetPort.
    const describeMistake = (rule: PolicyRule, portIndex: number, pod: KnownPod): string | undefined => {
      const { port, protocol = 'TCP', endPort } = rule.ports[portIndex] ?? {}
      const isSinglePort = port !== undefined && endPort === undefined
      if (!isSinglePort) return undefined
      const declared = declaredPorts(pod)
      const servicePorts = (servicesOf.get(pod) ?? []).flatMap(({ service }) =>
        (service.spec?.ports ?? []).map((one) => ({ ...one, service })),
      )
      if (servicePorts.some((one) => (one.targetPort ?? one.port) === port)) return undefined
      const servicePort = servicePorts.find(
        (one) => (one.port === port || one.name === port) && (one.protocol ?? 'TCP') === protocol,
      )
      const { targetPort = servicePort?.port } = servicePort ?? {}
      const target =
        typeof targetPort === 'number' ? targetPort : declared.find(({ name }) => name === targetPort)?.port
      if (servicePort === undefined || target === undefined) return undefined
      const to = { kind: 'pod', pod } as const
      if (matchPorts(rule, { from: to, to, port: target, protocol }) === true) return undefined
      return `${port} is a port of Service ${keyOf(servicePort.service)}; its Pods get these connections on port ${target}, which the rule does not allow`
    }
    return policies.flatMap((policy) =>
      (['ingress', 'egress'] as const).flatMap((direction) =>
        (rulesOf(policy, direction) ?? []).flatMap((rule) => {
          // The selectors of the destination Pods. For egress, only peers in the policy's own namespace are checked.
          const selectors: readonly LabelSelector[] =
            direction === 'ingress'
              ? [policy.spec?.podSelector ?? {}]
              : rule.peers.flatMap(({ podSelector, namespaceSelector }) =>
                  namespaceSelector === undefined ? (podSelector ?? []) : [],
                )
          const targets =
            rule.ports.length === 0
              ? []
              : selectors.flatMap((selector) => pods.select(policy.metadata?.namespace, selector))
          return rule.ports.flatMap(({ port }, portIndex) => {
            // If any selected Pod declares the port, the rule is probably meant for that Pod.
            if (targets.some((pod) => declaredPorts(pod).some((one) => one.port === port || one.name === port)))
              return []
            const message = targets.map((pod) => describeMistake(rule, portIndex, pod)).find(Boolean)
            return message === undefined ? [] : [finding(policy, `${rule.path}.ports[${portIndex}].port`, message)]
          })
        }),
      ),
    )
  },
}

function podsOf(pods: PodIndex, { metadata, spec }: Service): readonly KnownPod[] {
  const matchLabels = spec?.selector ?? {}
  return Object.keys(matchLabels).length === 0 ? [] : pods.select(metadata?.namespace, { matchLabels })
}
