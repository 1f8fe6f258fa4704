// Verifies the fixes that `kubewire explain` suggests for a failing connection. Each fix that changes an object is
// applied in memory, and must remove the failure without cutting another connection or ending a workload's isolation by
// NetworkPolicies. `Question` is the connection that the user asked about, and `Input` holds the cluster's objects.

import { type KubeObject, serviceNameLabel } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { lostEndpointEntries } from '../diff/access/broken-connections.ts'
import { servicePolicyEntries } from '../diff/access/connections.ts'
import { changesInSection } from '../diff/access/entry.ts'
import { workloadPolicyEntries } from '../diff/access/workload-policies.ts'
import type { EffectChange } from '../diff/report/effect.ts'
import { followConnection } from '../engine/diagnosis.ts'
import type { CandidateFix } from '../engine/edit.ts'
import { createExplainContext, type ExplainContext } from '../engine/explain-context.ts'
import type { EngineHop, Hop } from '../engine/hop.ts'
import type { Question } from '../engine/read-question.ts'
import { printObjectRef } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { clusterInput, toInput } from '../input/to-input.ts'

/**
 * Sets the `fix` of each hop to the first of its `candidateFixes` that passes verification. If none does, uses the
 * first candidate, prefixed with the reason why it failed.
 */
export async function withVerifiedFixes(
  context: ExplainContext,
  question: Question,
  hops: readonly EngineHop[],
): Promise<readonly Hop[]> {
  const tried: Hop[] = []
  for (const hop of hops) {
    let fix: string | undefined
    for (const edit of hop.candidateFixes ?? []) {
      const objection = await findObjectionToFix(edit, context, question, hop)
      if (objection === undefined) {
        fix = edit.instruction
        break
      }
      fix ??= `${objection}: ${edit.instruction}`
    }
    tried.push(fix === undefined ? hop : { ...hop, fix })
  }
  return tried
}

/** Applies an edit in memory. Returns why it is harmful or insufficient, or `undefined` if it works. */
async function findObjectionToFix(
  edit: CandidateFix,
  { input, options }: ExplainContext,
  question: Question,
  hop: Hop,
): Promise<string | undefined> {
  const changedInput = inputWithObject(input, edit.changedObject)
  // Find the Service ports that the edit leaves without endpoints, and the changes in what NetworkPolicies allow.
  const entries = [
    ...lostEndpointEntries([input, changedInput]),
    ...servicePolicyEntries([input, changedInput]).entries,
  ]
  // A `doubtful` connection may be cut, but the input does not show whether it is.
  const [cut, doubtful] = [changesInSection(entries, 'cut'), changesInSection(entries, 'doubtful')]
  const lostIsolation = workloadPolicyEntries([input, changedInput]).flatMap((one) =>
    one.isIsolationLost ? one.change : [],
  )
  if (cut.length > 0) return `this would cut ${printExamples(cut)}`
  if (doubtful.length > 0) return `this may cut ${printExamples(doubtful)}`
  if (lostIsolation.length > 0) return `this would no longer restrict ${printExamples(lostIsolation)}`
  // Trace the connection again, with the edit applied.
  const hops = await followConnection(createExplainContext(changedInput, options, question), question)
  // Only this hop's stage, such as DNS or the Service, is checked. A failure at a later stage is a separate problem,
  // which appears once this one is fixed.
  const remainingFailure = hops.find(({ stage, verdict }) => stage === hop.stage && verdict !== 'reaches')
  if (remainingFailure === undefined) return undefined
  return `${remainingFailure.verdict === 'unknown' ? 'this may not be enough' : 'this is not enough'} (${remainingFailure.what})`
}

function printExamples(changes: readonly EffectChange[]): string {
  const examples = changes.slice(0, 3).map(({ subject, question }) => `${subject} ${question}`)
  const omitted = changes.length - examples.length
  return examples.join('; ') + (omitted > 0 ? ` and ${omitted} more` : '')
}

/**
 * Returns the input with an object replaced or added. If it is a Service with a selector, its endpoints are inferred
 * from the Pods again.
 */
function inputWithObject(input: Input, object: KubeObject): Input {
  const { name, namespace } = object.metadata ?? {}
  const isService = object.kind === 'Service'
  const hasSelector = isService && 'selector' in ((object as { spec?: object }).spec ?? {})
  const isOwnSlice = ({ kind, metadata }: KubeObject): boolean =>
    kind === 'EndpointSlice' && metadata?.namespace === namespace && metadata?.labels?.[serviceNameLabel] === name
  const isStale = (other: KubeObject): boolean =>
    printObjectRef(other) === printObjectRef(object) || (hasSelector && isOwnSlice(other))
  const objects = [...input.objects.filter((one) => !isStale(one)), object]
  // `input.snapshot` indexes the objects by kind. NetworkPolicies are read from `objects`, so they need no new index.
  if (object.kind === 'NetworkPolicy') return { ...input, objects }
  // For manifests, `toInput` infers all endpoints. A cluster's are real, so only those of this Service are inferred.
  if (!input.isCluster) return { ...input, ...toInput(objects) }
  const slices = isService ? manifestSnapshot([object, ...input.snapshot.pods]).snapshot.endpointSlices : []
  return { ...input, ...clusterInput([...objects, ...slices]) }
}
