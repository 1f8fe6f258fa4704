// Lint rule `policy-blocks-dns`: reports egress NetworkPolicies that allow a Pod some connections, but not the DNS
// queries that it needs for them.

import { printRef } from '@kubewire/kube-model'
import { peerOf } from '../../engine/clients/peers.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { podIndex } from '../../input/pod-index.ts'
import { type NetworkPolicy, type PolicyRule, policyRulesOf, typicalDnsPod } from '../../policy/network-policy.ts'
import { buildPolicyIndex, type PolicyDecision } from '../../policy/policy-index.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const policyBlocksDns: LintRule = {
  id: 'policy-blocks-dns',
  severity: 'warning',
  summary: 'the egress rules of a Pod allow connections, but not DNS',
  docs:
    'Once a policy restricts the egress of a Pod, names resolve only if a rule allows UDP and TCP port 53 to the DNS Pods, ' +
    'usually `k8s-app: kube-dns` in kube-system. A Pod with no egress rule at all is taken to be isolated on purpose.',
  example: `apiVersion: v1
kind: Pod
metadata: {name: tea, namespace: shop, labels: {app: tea}}
spec: {containers: [{name: tea, image: tea, ports: [{containerPort: 8080}]}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: tea, namespace: shop}
spec: {podSelector: {}, policyTypes: [Egress], egress: [{ports: [{port: 443}]}]}
`,
  check: (snapshot, objects = []) => {
    // `buildPolicyIndex` also expects the problems and file positions of the input, which a lint rule does not receive.
    const policies = buildPolicyIndex({ objects, snapshot, problems: [], positions: new Map() })
    if (policies.all.length === 0) return []
    // A Pod's finding names only its first policy with egress rules, and each policy is reported at most once.
    const findings = new Map<NetworkPolicy, LintFinding>()
    for (const pod of podIndex(objects).all) {
      const dnsFlow = { from: peerOf(pod), to: peerOf(typicalDnsPod), port: 53, protocol: 'UDP' }
      const decision = policies.decide(dnsFlow, 'egress')
      // If no policy has an egress rule, the Pod is taken to be isolated on purpose.
      const policy = decision.isolatingPolicies.find((one) => policyRulesOf(one, 'egress')?.length)
      if (policy === undefined || findings.has(policy)) continue
      const podFinding = findingForPod(pod, policy, decision)
      if (podFinding !== undefined) findings.set(policy, podFinding)
    }
    return [...findings.values()]
  },
}

/**
 * Returns a finding on `policy`, unless the Pod's DNS query may be allowed. In the decision about that query, `verdict`
 * is true, false, or a text that says why the result is undecided.
 */
function findingForPod(
  pod: KnownPod,
  policy: NetworkPolicy,
  { verdict, ruleResults, undecidedPolicy }: PolicyDecision,
): LintFinding | undefined {
  if (verdict === true || pod.spec.hostNetwork) return undefined
  // Policies of other APIs, such as Cilium's, are not evaluated, and one of them might allow DNS.
  const mayOtherPolicyKindDecide = undecidedPolicy !== undefined && undecidedPolicy.kind !== 'NetworkPolicy'
  const hasDnsRule = ruleResults.some(
    ({ rule, peersMatch, portsMatch }) => (peersMatch === true && portsMatch === true) || mayAllowDns(rule),
  )
  if (mayOtherPolicyKindDecide || hasDnsRule) return undefined
  const message = `no egress rule allows UDP port 53, so ${printRef(pod.ref)} cannot resolve names`
  // Unless the input is known to be the whole cluster, an undecided result is only a note with this text.
  const noteIfIncomplete =
    verdict === false ? undefined : `${printRef(pod.ref)} probably cannot resolve names: ${verdict.what}`
  return finding(policy, 'spec.egress', message, noteIfIncomplete)
}

// Reports whether a rule might allow DNS. Clusters run their DNS Pods in different places, so any peer that could be a
// DNS server counts.
function mayAllowDns({ peers, ports }: PolicyRule): boolean {
  const allowsDnsPort = ports.length === 0 || ports.some(mayBeDnsPort)
  const allowsDnsServer = peers.length === 0 || peers.some(mayBeDnsServer)
  return allowsDnsPort && allowsDnsServer
}

/**
 * Some DNS Pods, such as OpenShift's, listen on port 5353. A named port counts too, since it could be 53 or 5353. An
 * entry without `port` allows every port, including 53.
 */
function mayBeDnsPort({ protocol, port = 53, endPort }: PolicyRule['ports'][number]): boolean {
  if (protocol !== 'UDP') return false
  if (typeof port === 'string') return true
  return [53, 5353].some((dnsPort) => dnsPort >= port && dnsPort <= (endPort ?? port))
}

function mayBeDnsServer({ ipBlock, namespaceSelector, podSelector }: PolicyRule['peers'][number]): boolean {
  if (ipBlock !== undefined) return true
  // Such a peer selects Pods in the policy's own namespace, which is assumed not to run the DNS Pods.
  if (namespaceSelector === undefined) return false
  const { matchLabels } = namespaceSelector
  const namespace = matchLabels?.['kubernetes.io/metadata.name'] ?? matchLabels?.['name']
  const mayBeDnsNamespace = namespace === undefined || /kube-system|dns/.test(namespace)
  const hasPodLabels = Object.keys(podSelector?.matchLabels ?? {}).length > 0
  const mayBeDnsPod = !hasPodLabels || /dns/.test(JSON.stringify(podSelector))
  return mayBeDnsNamespace && mayBeDnsPod
}
