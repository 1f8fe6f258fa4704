// Lint rule `policy-names-service-port`: reports a NetworkPolicy that lists a Service's port instead of its targetPort.
// Policies apply after DNAT, so they see the Pod's port.

import { keyOf, type LabelSelector, type Service } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/known-pods.ts'
import { type PodIndex, podIndex } from '../../input/pod-index.ts'
import { declaredPorts } from '../../input/pod-ports.ts'
import {
  type Direction,
  matchPorts,
  type NetworkPolicy,
  type PolicyRule,
  policyRulesOf,
} from '../../policy/network-policy.ts'
import { networkPolicies } from '../../policy/policy-index.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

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
    const podServicePairs = [...services].flatMap((service) => podsOf(pods, service).map((pod) => ({ pod, service })))
    const pairsByPod = Map.groupBy(podServicePairs, ({ pod }) => pod)
    const servicesOf = (pod: KnownPod): Service[] => (pairsByPod.get(pod) ?? []).map(({ service }) => service)
    const findings: LintFinding[] = []
    for (const policy of policies) {
      for (const direction of ['ingress', 'egress'] as const) {
        for (const rule of policyRulesOf(policy, direction) ?? []) {
          if (rule.ports.length === 0) continue
          const selectors = destinationSelectors(policy, direction, rule)
          const destinations = selectors.flatMap((selector) => pods.select(policy.metadata?.namespace, selector))
          findings.push(...checkRule(policy, rule, destinations, servicesOf))
        }
      }
    }
    return findings
  },
}

/** Returns the Pods that a Service selects. */
function podsOf(pods: PodIndex, { metadata, spec }: Service): readonly KnownPod[] {
  const matchLabels = spec?.selector ?? {}
  return Object.keys(matchLabels).length === 0 ? [] : pods.select(metadata?.namespace, { matchLabels })
}

/** Returns the selectors of a rule's destination Pods. For egress, only peers in the policy's own namespace count. */
function destinationSelectors(policy: NetworkPolicy, direction: Direction, rule: PolicyRule): readonly LabelSelector[] {
  if (direction === 'ingress') return [policy.spec?.podSelector ?? {}]
  return rule.peers.filter((peer) => peer.namespaceSelector === undefined).flatMap((peer) => peer.podSelector ?? [])
}

/** Returns a finding for each mistaken port of a rule. */
function checkRule(
  policy: NetworkPolicy,
  rule: PolicyRule,
  destinations: readonly KnownPod[],
  servicesOf: (pod: KnownPod) => readonly Service[],
): readonly LintFinding[] {
  return rule.ports.flatMap(({ port }, portIndex) => {
    // If any selected Pod declares the port, the rule is probably meant for that Pod.
    if (destinations.some((pod) => declaredPorts(pod).some((one) => one.port === port || one.name === port))) return []
    const message = destinations.map((pod) => describeMistake(rule, portIndex, pod, servicesOf(pod))).find(Boolean)
    return message === undefined ? [] : [finding(policy, `${rule.path}.ports[${portIndex}].port`, message)]
  })
}

/**
 * Returns a message if the rule's port at `portIndex` is a port of one of the `services` that select the Pod, and the
 * rule does not allow the corresponding targetPort.
 */
function describeMistake(
  rule: PolicyRule,
  portIndex: number,
  pod: KnownPod,
  services: readonly Service[],
): string | undefined {
  const { port, protocol = 'TCP', endPort } = rule.ports[portIndex] ?? {}
  const isSinglePort = port !== undefined && endPort === undefined
  if (!isSinglePort) return undefined
  const servicePorts = services.flatMap((service) => (service.spec?.ports ?? []).map((one) => ({ ...one, service })))
  const isTargetPort = servicePorts.some((one) => (one.targetPort ?? one.port) === port)
  if (isTargetPort) return undefined
  const servicePort = servicePorts.find(
    (one) => (one.port === port || one.name === port) && (one.protocol ?? 'TCP') === protocol,
  )
  if (servicePort === undefined) return undefined
  const { targetPort = servicePort.port } = servicePort
  const podPort =
    typeof targetPort === 'number' ? targetPort : declaredPorts(pod).find(({ name }) => name === targetPort)?.port
  if (podPort === undefined) return undefined
  // `matchPorts` ignores the source of the connection, so the Pod stands for both ends.
  const peer = { kind: 'pod', pod } as const
  if (matchPorts(rule, { from: peer, to: peer, port: podPort, protocol }) === true) return undefined
  return `${port} is a port of Service ${keyOf(servicePort.service)}; its Pods get these connections on port ${podPort}, which the rule does not allow`
}
