// Builds a narrow NetworkPolicy change that allows a denied connection. The `explain` command offers it as the fix.

import type { Labels } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/known-pods.ts'
import type { Direction, Flow, FlowEnd, NetworkPolicy, PolicyPeer } from '../../policy/network-policy.ts'
import { printPeer } from '../clients/peers.ts'
import { type CandidateFix, printFlowYaml, withField } from '../edit.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { HopProblem } from '../hop.ts'

/**
 * Returns a fix that allows this connection's peer and port. If the denying `policy` selects only the workload at its
 * end of the connection, the fix adds a rule to it. Otherwise the fix is a new policy, so that other Pods gain no
 * access. If a Pod has no stable label (one that survives a rollout), the fix is only the advice to add one.
 *
 * @param serviceSelector - The selector of the destination's Service, so that the fix covers all its endpoints.
 */
export function buildAllowConnectionFix(
  context: ExplainContext,
  { from, to, port, protocol }: Flow,
  direction: Direction,
  policy: NetworkPolicy | undefined,
  serviceSelector: Labels = {},
): Pick<HopProblem, 'fix' | 'candidateFixes'> {
  // The end that the policy selects, and the end that the new rule names as its peer.
  const [selectedEnd, peerEnd] = direction === 'egress' ? [from, to] : [to, from]
  // A Pod without stable labels cannot be selected on its own.
  const unlabelled = [selectedEnd, peerEnd].flatMap((end) =>
    end.kind === 'pod' && stableLabels(end.pod).length === 0 ? end.pod : [],
  )
  if (unlabelled.length > 0 || selectedEnd.kind !== 'pod')
    return {
      fix: `give ${unlabelled[0]?.namespace}/${unlabelled[0]?.name} a label, and allow ${protocol} ${port} by that label; an empty selector matches every Pod`,
    }
  // The labels by which the fix selects one end: the Service's selector for the destination, if there is one.
  const labelsOf = (end: FlowEnd, pod: KnownPod): Labels =>
    end === to && Object.keys(serviceSelector).length > 0 ? serviceSelector : distinguishingLabels(context, pod)
  const { namespace } = selectedEnd.pod
  const peer = buildPolicyPeer(peerEnd, namespace, (pod) => labelsOf(peerEnd, pod))
  // DNS clients retry over TCP after a truncated response.
  const protocols = port === 53 && protocol === 'UDP' ? ['UDP', 'TCP'] : [protocol]
  const rule = {
    [direction === 'egress' ? 'to' : 'from']: [peer],
    ports: protocols.map((one) => ({ protocol: one, port })),
  }
  const matchLabels = labelsOf(selectedEnd, selectedEnd.pod)
  const { podSelector = {} } = policy?.spec ?? {}
  const workloadPods = new Set(context.pods.select(namespace, { matchLabels }))
  const selected = context.pods.select(namespace, podSelector)
  // A selector without `matchLabels`, such as the `{}` of a default-deny policy, never counts as workload-specific.
  const selectsOnlyWorkload =
    Object.keys(podSelector.matchLabels ?? {}).length > 0 && selected.every((one) => workloadPods.has(one))
  const edit: CandidateFix =
    policy !== undefined && selectsOnlyWorkload
      ? {
          instruction: `add to its spec.${direction} the rule ${printFlowYaml(rule)}`,
          changedObject: withField(policy, `spec.${direction}`, [...(policy.spec?.[direction] ?? []), rule]),
        }
      : newPolicyEdit(namespace, {
          podSelector: { matchLabels },
          policyTypes: [direction === 'egress' ? 'Egress' : 'Ingress'],
          [direction]: [rule],
        })
  // A fix that contains a placeholder, such as ITS-NAMESPACE, cannot be simulated.
  const placeholder = /ITS-[A-Z]+/.exec(printFlowYaml(peer))?.[0]
  if (placeholder === undefined) return { fix: edit.instruction, candidateFixes: [edit] }
  return { fix: `not tried, since ${placeholder} of ${printPeer(peerEnd)} is not in the input: ${edit.instruction}` }
}

function newPolicyEdit(namespace: string, spec: object): CandidateFix {
  // `(new)` is not a valid object name, so it cannot collide with that of a real policy.
  const metadata = { namespace, name: '(new)' }
  const changedObject = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec }
  return {
    instruction: `add a NetworkPolicy in namespace ${namespace} with the spec ${printFlowYaml(spec)}`,
    changedObject,
  }
}

/** Builds the rule's peer. Uses a placeholder such as `ITS-NAMESPACE` for a value that is not in the input. */
function buildPolicyPeer(peerEnd: FlowEnd, namespace: string, labelsOf: (pod: KnownPod) => Labels): PolicyPeer {
  const inNamespace = (name: string): PolicyPeer => ({
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
  })
  // An `unseen` peer is a Pod that is not in the input, such as an ingress controller.
  if (peerEnd.kind === 'unseen') return inNamespace('ITS-NAMESPACE')
  if (peerEnd.kind === 'address') {
    const { ip } = peerEnd
    if (ip === undefined) return { ipBlock: { cidr: 'ITS-RANGE' } }
    return { ipBlock: { cidr: `${ip.text}/${ip.family === 4 ? 32 : 128}` } }
  }
  const podSelector = { matchLabels: labelsOf(peerEnd.pod) }
  return peerEnd.pod.namespace === namespace ? { podSelector } : { ...inNamespace(peerEnd.pod.namespace), podSelector }
}

/** Returns the Pod's labels that stay the same across rollouts, starting with those that name the application. */
function stableLabels({ labels }: KnownPod): readonly (readonly [string, string])[] {
  const isName = (key: string): boolean => /^(?:app|name|k8s-app|app\.kubernetes\.io\/name)$/.test(key)
  return Object.entries(labels)
    .filter(([key]) => !/hash|revision|version|generation|pod-name|pod-index|uid$|chart|managed-by/.test(key))
    .sort(([a], [b]) => Number(isName(b)) - Number(isName(a)))
}

/** Picks the Pod's first stable label, and each further one that makes the selector match fewer Pods. */
function distinguishingLabels({ pods }: ExplainContext, pod: KnownPod): Labels {
  let chosen: Labels = {}
  let fewestMatches = Number.POSITIVE_INFINITY
  for (const [key, value] of stableLabels(pod)) {
    const matchLabels = { ...chosen, [key]: value }
    const matches = pods.select(pod.namespace, { matchLabels }).length
    if (matches >= fewestMatches) continue
    chosen = matchLabels
    fewestMatches = matches
  }
  return chosen
}
