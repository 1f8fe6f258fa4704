// Converts the trace of an HTTP request that a Gateway serves into the web UI's diagram. Its columns of cards (boxes)
// are the request, the listener, the matching rules, the backends of the winning rule, and their endpoints.
//
// With weighted backends, a request has several branches. Each has its own `trace`, the steps that the simulated nginx
// took, and its own `decision`, which classifies the result, such as `proxied` or `denied`.

import { explainGateway, printMatch } from '@kubewire/analysis/internal'
import { printRef } from '@kubewire/kube-model'
import type { Model, ServingBackend, SimulatedRequest, Trace } from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import type { ControllerSimulation, RequestBranch } from '@kubewire/nginx-gen/internal'
import { collapseLongColumns } from './collapse-path.ts'
import {
  addBackendCards,
  addNginxResponseCard,
  type DiagramDraft,
  httpColumns,
  requestCard,
  requestCardId,
  stepLines,
  summarizeDecision,
} from './http-cards.ts'
import type { ObjectIndex } from './object-index.ts'
import { cardDefaults, type TraceResult } from './path.ts'

// The most matching rules that are shown.
const maxRules = 5

/** Returns the diagram and headline of a request that a Gateway serves. */
export function buildGatewayResult(
  model: Model,
  request: SimulatedRequest,
  gatewayTrace: GatewayTrace,
  branches: ControllerSimulation['branches'],
  objectIndex: ObjectIndex,
): Omit<TraceResult, 'explanation'> {
  const explanation = explainGateway(model, request, gatewayTrace)
  const draft: DiagramDraft = { cards: [requestCard(request)], wires: [] }
  const listenerCardId = addListenerCard(draft, gatewayTrace)
  const ruleCardId = addRuleCards(draft, gatewayTrace, branches[0].trace, listenerCardId)
  // nginx itself answers some branches, such as the share of requests for an invalid backendRef. The first such branch,
  // or else the first branch, determines the tone and remarks.
  const answeredByNginx = branches.find((branch) => upstreamOf(branch) === '')
  if (answeredByNginx !== undefined) addNginxResponseCard(draft, answeredByNginx.trace, ruleCardId)
  addBackendCards(draft, weightedBackends(branches), ruleCardId, objectIndex)
  const { trace, decision } = answeredByNginx ?? branches[0]
  const { tone, remarks } = summarizeDecision(trace, decision)
  return {
    headline: explanation.what.replace(/^./, (first) => first.toUpperCase()),
    tone,
    remarks: [...branches.flatMap(({ target }) => target?.failure ?? []), ...remarks],
    diagram: collapseLongColumns(draft),
  }
}

/** Adds the card of the Gateway's listener, and returns its ID. */
function addListenerCard(draft: DiagramDraft, { listener }: GatewayTrace): string {
  const id = 'listener'
  draft.cards.push({
    ...cardDefaults,
    id,
    kind: 'server',
    label: `listener ${listener.object.name}`,
    title: `${listener.hostname}:${listener.object.port}`,
    note: printRef(listener.ref),
    column: httpColumns.serverOrListener,
    objects: [listener.ref],
  })
  draft.wires.push({ from: requestCardId, to: id, isHighlighted: true })
  return id
}

/** Adds cards for the matching rules, of which the first wins. Returns the winner's card ID, or else `from`. */
function addRuleCards(draft: DiagramDraft, { rules }: GatewayTrace, trace: Trace, from: string): string {
  for (const [at, { route, rule, match }] of rules.slice(0, maxRules).entries()) {
    const id = `rule ${at}`
    const isHighlighted = at === 0
    draft.cards.push({
      ...cardDefaults,
      id,
      kind: 'location',
      label: `${route.kind} rule ${rule.index}`,
      title: `${route.namespace}/${route.name}`,
      note: printMatch(match),
      isHighlighted,
      column: httpColumns.locationOrRule,
      detailLines: isHighlighted ? stepLines(withoutRoutingSteps(trace)) : [],
      objects: [route],
    })
    draft.wires.push({ from, to: id, isHighlighted })
  }
  return rules.length > 0 ? 'rule 0' : from
}

/** Returns the name of the upstream that a branch is proxied to, or `''` if nginx answers it itself. */
function upstreamOf({ trace: { outcome } }: RequestBranch): string {
  return outcome.kind === 'proxy' ? outcome.upstream : ''
}

/** Returns the backends of each upstream, with the summed probability of the branches that lead to it. */
function weightedBackends(branches: ControllerSimulation['branches']): readonly ServingBackend[] {
  return [...Map.groupBy(branches, upstreamOf).values()].flatMap((group) => {
    const probability = group.reduce((sum, branch) => sum + branch.probability, 0)
    // The branches of one upstream have the same backends.
    const backends = group[0]?.decision.receivingBackends ?? []
    return backends.map(({ backend }) => ({ backend, probability }))
  })
}

/**
 * Returns the trace without the routing steps, which the rule's card already represents. Routing ends with the jump
 * to the nginx location that has the directives of the chosen rule. The trace tags that step as `enters-class`.
 */
function withoutRoutingSteps(trace: Trace): Trace {
  const last = trace.steps.findLastIndex(({ fact }) => fact === 'enters-class')
  return { ...trace, steps: trace.steps.slice(last + 1) }
}
