// The NetworkPolicy change that allows one connection and no other.

import type { Labels } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/pod-index.ts'
import type { Direction, Flow, NetworkPolicy, Peer } from '../../policy/network-policy.ts'
import type { Scene } from './scene.ts'

/** A rule for the policy if it selects only this Pod's workload, else a policy of its own. */
export function allowOnly(
  scene: Scene,
  { from, to, port, protocol }: Flow,
  direction: Direction,
  pod: KnownPod,
  policy: NetworkPolicy | undefined,
): string {
  const other = direction === 'egress' ? to : from
  const bare = [pod, ...(other.kind === 'pod' ? [other.pod] : [])].find((one) => stableLabels(one).length === 0)
  if (bare !== undefined)
    return `give ${bare.namespace}/${bare.name} a label, and allow ${protocol} ${port} by that label; an empty selector matches every Pod`
  // A truncated DNS response is asked for again over TCP.
  const protocols = port === 53 && protocol === 'UDP' ? ['UDP', 'TCP'] : [protocol]
  const ports = protocols.map((one) => `{protocol: ${one}, port: ${port}}`).join(', ')
  const rule = `{${direction === 'egress' ? 'to' : 'from'}: [${peerFor(scene, other, pod.namespace)}], ports: [${ports}]}`
  const matchLabels = labelsFor(scene, pod)
  const { podSelector = {} } = policy?.spec ?? {}
  const own = new Set(scene.pods.select(pod.namespace, { matchLabels }))
  const isNarrow =
    Object.keys(podSelector.matchLabels ?? {}).length > 0 &&
    scene.pods.select(pod.namespace, podSelector).every((one) => own.has(one))
  if (isNarrow) return `add to its spec.${direction} the rule ${rule}`
  const type = direction === 'egress' ? 'Egress' : 'Ingress'
  return `add a NetworkPolicy in namespace ${pod.namespace} with the spec {podSelector: ${printSelector(matchLabels)}, policyTypes: [${type}], ${direction}: [${rule}]}`
}

function peerFor(scene: Scene, other: Peer, namespace: string): string {
  const inNamespace = (name: string): string =>
    `namespaceSelector: ${printSelector({ 'kubernetes.io/metadata.name': name })}`
  if (other.kind === 'unseen') return `{namespaceSelector: and podSelector: for ${other.name}}`
  if (other.kind === 'address')
    return `{ipBlock: {cidr: ${other.ip ? `${other.ip.text}/${other.ip.family === 4 ? 32 : 128}` : 'ITS-RANGE'}}}`
  const pods = `podSelector: ${printSelector(labelsFor(scene, other.pod))}`
  return other.pod.namespace === namespace ? `{${pods}}` : `{${inNamespace(other.pod.namespace)}, ${pods}}`
}

/** Those that survive a rollout, the ones that name the application first. */
function stableLabels({ labels }: KnownPod): readonly (readonly [string, string])[] {
  const isName = (key: string): number => Number(/^(?:app|name|k8s-app|app\.kubernetes\.io\/name)$/.test(key))
  return Object.entries(labels)
    .filter(([key]) => !/hash|revision|version|generation|pod-name|pod-index|uid$|chart|managed-by/.test(key))
    .sort(([a], [b]) => isName(b) - isName(a))
}

/** As many labels as it takes to tell the Pod from the others of its namespace. */
function labelsFor({ pods }: Scene, pod: KnownPod): Labels {
  let chosen: Labels = {}
  let count = Number.POSITIVE_INFINITY
  for (const [key, value] of stableLabels(pod)) {
    const matchLabels = { ...chosen, [key]: value }
    const { length } = pods.select(pod.namespace, { matchLabels })
    if (length < count) [chosen, count] = [matchLabels, length]
  }
  return chosen
}

function printSelector(labels: Labels): string {
  const quoted = (value: string): string =>
    /^[a-z]/i.test(value) && !/^(?:true|false|null|yes|no|on|off|y|n)$/i.test(value) ? value : JSON.stringify(value)
  return `{matchLabels: {${Object.entries(labels)
    .map(([key, value]) => `${key}: ${quoted(value)}`)
    .join(', ')}}}`
}
