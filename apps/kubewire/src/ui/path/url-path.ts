// Converts an HTTP request's trace into the web UI's diagram. Its columns of cards (boxes) are the servers, the
// locations of the chosen server, the backends and the endpoints. Servers and locations that nginx did not choose are
// dimmed.
//
// A `Trace` lists the steps that the simulated nginx took, and a `Decision` classifies the result, such as `proxied` or
// `denied`. With weighted backends, a request has several branches, each with its own trace and decision. The `Model`
// is the controller's translation of the Kubernetes objects into nginx servers, locations and backends.

import { explainGateway, explainHttpOutcome, printMatch } from '@kubewire/analysis/internal'
import { groupBy, joinHostPort, type ObjectRef, printPercent, printRef } from '@kubewire/kube-model'
import {
  type Backend,
  type Model,
  printOutcome,
  type ServingBackend,
  type SimulatedRequest,
  type SourceNode,
  type Trace,
} from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import {
  type ControllerSimulation,
  type Decision,
  equivalentServerBlock,
  isBuiltInBackend,
  type RequestBranch,
} from '@kubewire/nginx-gen/internal'
import { collapseLongColumns } from './collapse-path.ts'
import type { ObjectIndex } from './object-index.ts'
import { type Card, type CardLine, cardDefaults, type ResultTone, type TraceResult, type Wire } from './path.ts'

/**
 * A diagram under construction. Wires are the lines between cards. A card's `column` is its column, and `isLit` means
 * that the request passes it. The `draw` functions add to it, and connect their cards to the card with the ID `from`.
 */
interface Drawing {
  readonly cards: Card[]
  readonly wires: Wire[]
}

/** The ID of the first card, which shows the request. */
const requestCardId = 'question'
// The most cards that a column shows.
const maxServers = 3
const maxLocations = 5
const maxRules = 5

/**
 * Returns the diagram, headline and steps of a request that Ingresses serve. The result's `tone` (`good`, `bad` or
 * `plain`) selects the headline's colour, and its `remarks` qualify the headline.
 */
export function buildIngressResult(
  model: Model,
  request: SimulatedRequest,
  { trace, decision }: RequestBranch,
  objectIndex: ObjectIndex,
): TraceResult {
  const explanation = explainHttpOutcome(request, trace, model)
  const drawing: Drawing = { cards: [requestCard(request)], wires: [] }
  const serverCardId = drawServers(drawing, serversAround(model, trace, decision), trace)
  const locationCardId = drawLocations(drawing, trace, serverCardId)
  if (decision.receivingBackends.length > 0)
    drawBackends(drawing, decision.receivingBackends, locationCardId, objectIndex)
  else drawNginxResponse(drawing, trace, locationCardId)
  return { ...summarizeDecision(trace, decision), diagram: collapseLongColumns(drawing), explanation }
}

/**
 * Like `buildIngressResult`, for a request that a Gateway serves. The columns are the listener, up to five matching rules, and the
 * weighted backends of the first rule.
 */
export function buildGatewayResult(
  model: Model,
  request: SimulatedRequest,
  gatewayTrace: GatewayTrace,
  branches: ControllerSimulation['branches'],
  objectIndex: ObjectIndex,
): TraceResult {
  const explanation = explainGateway(model, request, gatewayTrace)
  const drawing: Drawing = { cards: [requestCard(request)], wires: [] }
  const listenerCardId = drawListener(drawing, gatewayTrace)
  const ruleCardId = drawRules(drawing, gatewayTrace, branches[0].trace, listenerCardId)
  // nginx itself answers some branches, such as the share of requests for an invalid backendRef. The first such branch,
  // or else the first branch, determines the tone and remarks.
  const answeredByNginx = branches.find((branch) => upstreamOf(branch) === '')
  if (answeredByNginx !== undefined) drawNginxResponse(drawing, answeredByNginx.trace, ruleCardId)
  drawBackends(drawing, weightedBackends(branches), ruleCardId, objectIndex)
  const { trace, decision } = answeredByNginx ?? branches[0]
  const { tone, remarks } = summarizeDecision(trace, decision)
  return {
    headline: explanation.what.replace(/^./, (first) => first.toUpperCase()),
    tone,
    remarks: [...branches.flatMap(({ target }) => target?.failure ?? []), ...remarks],
    diagram: collapseLongColumns(drawing),
    explanation,
  }
}

/** Adds the card of the Gateway's listener, and returns its ID. */
function drawListener(drawing: Drawing, { listener }: GatewayTrace): string {
  const id = 'listener'
  drawing.cards.push({
    ...cardDefaults,
    id,
    kind: 'server',
    label: `listener ${listener.object.name}`,
    title: `${listener.hostname}:${listener.object.port}`,
    note: printRef(listener.ref),
    column: 1,
    objects: [listener.ref],
  })
  drawing.wires.push({ from: requestCardId, to: id, isHighlighted: true })
  return id
}

/** Adds cards for the matching rules, of which the first wins. Returns the winner's card ID, or else `from`. */
function drawRules(drawing: Drawing, { rules }: GatewayTrace, trace: Trace, from: string): string {
  for (const [at, { route, rule, match }] of rules.slice(0, maxRules).entries()) {
    const id = `rule ${at}`
    const isHighlighted = at === 0
    drawing.cards.push({
      ...cardDefaults,
      id,
      kind: 'location',
      label: `${route.kind} rule ${rule.index}`,
      title: `${route.namespace}/${route.name}`,
      note: printMatch(match),
      isHighlighted,
      column: 2,
      detailLines: isHighlighted ? stepLines(withoutRoutingSteps(trace)) : [],
      objects: [route],
    })
    drawing.wires.push({ from, to: id, isHighlighted })
  }
  return rules.length > 0 ? 'rule 0' : from
}

/** Returns the name of the upstream that a branch is proxied to, or `''` if nginx answers it itself. */
function upstreamOf({ trace: { outcome } }: RequestBranch): string {
  return outcome.kind === 'proxy' ? outcome.upstream : ''
}

/** Returns the backends of each upstream, with the summed probability of the branches that lead to it. */
function weightedBackends(branches: ControllerSimulation['branches']): readonly ServingBackend[] {
  return [...groupBy(branches, upstreamOf).values()].flatMap((group) => {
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

function requestCard({ scheme = 'http', method = 'GET', host, path = '/' }: SimulatedRequest): Card {
  const title = `${host}${path}`
  return { ...cardDefaults, id: requestCardId, kind: 'question', label: `${method} ${scheme}`, title, column: 0 }
}

/**
 * Returns the chosen server block and its neighbours in the model's list of servers, which the diagram shows for
 * context. A host that only redirects is not in that list (`decision.server` is undefined), so it has no neighbours.
 */
function serversAround(model: Model, trace: Trace, decision: Decision): readonly SourceNode[] {
  // The trace has the parsed `server` block, and the decision has the model's entry for the same host.
  const chosenBlock = trace.server
  if (chosenBlock === undefined) return []
  if (decision.server === undefined) return [chosenBlock]
  return neighbours(model.servers, model.servers.indexOf(decision.server), maxServers).flatMap(([, server]) =>
    server === decision.server ? chosenBlock : (equivalentServerBlock(model, server.host)?.server ?? []),
  )
}

/** Adds a card for each server. Returns the ID of the chosen server's card, or else of the request's card. */
function drawServers(drawing: Drawing, servers: readonly SourceNode[], trace: Trace): string {
  let chosenCardId = requestCardId
  for (const [at, server] of servers.entries()) {
    const isHighlighted = server === trace.server
    const id = `server ${at}`
    if (isHighlighted) chosenCardId = id
    const step = isHighlighted ? trace.steps.find(({ phase }) => phase === 'server') : undefined
    drawing.cards.push({
      ...cardDefaults,
      id,
      kind: 'server',
      label: 'server',
      title: serverNamesOf(server).join(' ') || '""',
      ...(step?.why === undefined ? {} : { note: step.why }),
      isHighlighted,
      column: 1,
      detailLines: directiveLines(server),
      objects: [],
    })
    drawing.wires.push({ from: requestCardId, to: id, isHighlighted })
  }
  return chosenCardId
}

/** Adds cards for the chosen location and its neighbours. Returns the ID of its card, or else `from`. */
function drawLocations(drawing: Drawing, trace: Trace, from: string): string {
  const chosen = trace.location[0]
  const locations = (trace.server?.children ?? []).filter(({ name }) => name === 'location')
  const centre = chosen === undefined ? 0 : locations.indexOf(chosen)
  let chosenId = from
  for (const [at, location] of neighbours(locations, centre, maxLocations)) {
    const isHighlighted = location === chosen
    const id = `location ${at}`
    const step = trace.steps.find(({ phase, node }) => phase === 'location' && node === location)
    drawing.cards.push({
      ...cardDefaults,
      id,
      kind: 'location',
      label: 'location',
      title: location.args.join(' '),
      ...(step?.why === undefined ? {} : { note: step.why }),
      isHighlighted,
      column: 2,
      detailLines: [...(isHighlighted ? stepLines(trace) : []), ...directiveLines(location)],
      objects: originOf(location),
    })
    drawing.wires.push({ from, to: id, isHighlighted })
    if (isHighlighted) chosenId = id
  }
  return chosenId
}

function drawBackends(
  drawing: Drawing,
  serving: readonly ServingBackend[],
  from: string,
  objectIndex: ObjectIndex,
): void {
  const endpoints = new Map<string, Card>()
  for (const { backend, probability, why } of serving) {
    const id = `backend ${backend.name}`
    drawing.cards.push(backendCard(id, backend, why))
    drawing.wires.push({
      from,
      to: id,
      isHighlighted: true,
      ...(probability === 1 ? {} : { probabilityLabel: printPercent(probability) }),
    })
    for (const { address, port } of backend.endpoints) {
      const { title, label } = objectIndex.describeEndpoint(address, port)
      const objects = objectIndex.objectsWithAddress(address)
      const card: Card = {
        ...cardDefaults,
        id: `endpoint ${joinHostPort(address, port)}`,
        kind: 'endpoint',
        label,
        title,
        tone: isBuiltInBackend(backend) ? 'bad' : 'good',
        column: 4,
        objects,
        ...endpointNote(backend, objects),
      }
      endpoints.set(card.id, card)
      drawing.wires.push({ from: id, to: card.id, isHighlighted: true })
    }
  }
  drawing.cards.push(...endpoints.values())
}

function endpointNote(backend: Backend, objects: readonly ObjectRef[]): { readonly note?: string } {
  // The built-in backend is the controller's own default backend.
  if (isBuiltInBackend(backend)) return { note: 'answers 404' }
  const pod = objects.find(({ kind }) => kind === 'Pod')
  return pod === undefined ? {} : { note: printRef(pod) }
}

function backendCard(id: string, backend: Backend, why: string | undefined): Card {
  const { length } = backend.endpoints
  const note = `${length} ${length === 1 ? 'endpoint' : 'endpoints'}, ${backend.balancing.kind}`
  return {
    ...cardDefaults,
    id,
    kind: 'backend',
    label: backend.canary === undefined ? 'backend' : 'canary backend',
    title: backend.name,
    note: why === undefined ? note : why,
    column: 3,
    detailLines: [
      { text: note, isHighlighted: true },
      ...(backend.affinity === undefined
        ? []
        : [{ text: `cookie affinity: ${backend.affinity.cookieName}`, isHighlighted: true }]),
      ...backend.alternatives.map((name) => ({ text: `alternative: ${name}`, isHighlighted: false })),
    ],
    objects: backend.service === undefined ? [] : [backend.service],
  }
}

/** Adds a final card for a request that reaches no backend, such as one that nginx redirects or denies. */
function drawNginxResponse(drawing: Drawing, trace: Trace, from: string): void {
  const { outcome } = trace
  const status = outcome.kind === 'answer' ? outcome.status : undefined
  const column = Math.max(...drawing.cards.map((card) => card.column)) + 1
  drawing.cards.push({
    ...cardDefaults,
    id: 'outcome',
    kind: 'outcome',
    label: 'answer',
    title: status === undefined ? printOutcome(outcome) : String(status),
    ...(outcome.kind === 'answer' && outcome.location !== undefined ? { note: `to ${outcome.location}` } : {}),
    tone: toneOf(status),
    column,
    detailLines: [{ text: printOutcome(outcome), isHighlighted: true }],
  })
  drawing.wires.push({ from, to: 'outcome', isHighlighted: true })
}

function summarizeDecision(trace: Trace, decision: Decision): Pick<TraceResult, 'headline' | 'tone' | 'remarks'> {
  const { outcome } = trace
  // A remark names the nginx variables whose values the simulation cannot know. `$request_id` is omitted, because it is
  // random for every request.
  const unknownVariables = trace.unknownVariables.filter((name) => name !== 'request_id')
  const variableList = unknownVariables.map((name) => `$${name}`).join(', ')
  const remarks = unknownVariables.length === 0 ? [] : [`only a running nginx knows ${variableList}`]
  const service = decision.receivingBackends[0]?.backend.service
  const text = printOutcome(outcome.kind === 'proxy' && service ? { ...outcome, upstream: printRef(service) } : outcome)
  const headline = `${text.charAt(0).toUpperCase()}${text.slice(1)}`
  switch (decision.kind) {
    case 'proxied':
      return { headline, tone: 'good', remarks }
    case 'redirected':
    case 'unknown':
      return { headline, tone: 'plain', remarks }
    case 'needs-credentials':
      return { headline, tone: 'plain', remarks: ["the client's credentials decide", ...remarks] }
    case 'no-endpoints':
      return { headline, tone: 'bad', remarks }
    case 'denied':
      if (decision.by === 'no-rule')
        return { headline: 'No Ingress matches this request: the default backend returns 404', tone: 'bad', remarks }
      // A directive such as `return 200` also counts as `denied`, so its status sets the tone.
      return { headline, tone: decision.by === 'directive' ? toneOf(decision.status) : 'bad', remarks }
  }
}

function toneOf(status: number | undefined): ResultTone {
  if (status === undefined) return 'plain'
  if (status >= 400) return 'bad'
  return status >= 300 ? 'plain' : 'good'
}

/** Returns up to `count` items centred on the index `chosen`, each with its index. */
function neighbours<T>(all: readonly T[], chosen: number, count: number): readonly (readonly [number, T])[] {
  const first = Math.max(0, Math.min(chosen - Math.floor(count / 2), all.length - count))
  return [...all.entries()].slice(first, first + count)
}

function serverNamesOf(server: SourceNode): readonly string[] {
  return server.children.filter(({ name }) => name === 'server_name').flatMap(({ args }) => args)
}

/** Lists the steps of a trace, except the choice of the server and location, which have their own cards. */
function stepLines(trace: Trace): readonly CardLine[] {
  return trace.steps
    .filter(({ phase }) => phase !== 'server' && phase !== 'location')
    .map(({ phase, what, why }) => ({
      text: `${phase}: ${what}`,
      isHighlighted: true,
      ...(why === undefined ? {} : { note: why }),
    }))
}

/** Returns the simple directives of a block, without nested blocks or Lua code. */
function directiveLines({ children }: SourceNode): readonly CardLine[] {
  return children
    .filter((node) => node.children.length === 0 && node.code === undefined)
    .map(({ name, args }) => ({ text: `${[name, ...args].join(' ')};`, isHighlighted: false }))
}

function originOf({ source }: SourceNode): readonly ObjectRef[] {
  const object = 'origin' in source ? source.origin?.object : undefined
  return object === undefined ? [] : [object]
}
