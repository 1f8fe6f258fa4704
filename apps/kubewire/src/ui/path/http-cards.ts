// The parts that the web UI's two diagrams of an HTTP request share: the cards of the request, the backends and nginx's
// own response, and the headline.
//
// A `Trace` lists the steps that the simulated nginx took, and a `Decision` classifies the result, such as `proxied` or
// `denied`.

import { joinHostPort, type ObjectRef, printPercent, printRef } from '@kubewire/kube-model'
import { type Backend, printOutcome, type ServingBackend, type SimulatedRequest, type Trace } from '@kubewire/nginx-gen'
import { type Decision, findUndecided, isBuiltInBackend, printUndecided } from '@kubewire/nginx-gen/internal'
import type { ObjectIndex } from './object-index.ts'
import { type Card, type CardLine, cardDefaults, type ResultTone, type TraceResult, type Wire } from './path.ts'

/**
 * A diagram under construction: cards (boxes), and the wires (lines) between them. The `add…` functions add to it, and
 * connect their cards to the card with the ID `from`.
 */
export interface DiagramDraft {
  readonly cards: Card[]
  readonly wires: Wire[]
}

/** The ID of the first card, which shows the request. */
export const requestCardId = 'question'

/**
 * The diagram's columns, from left to right. Ingresses have servers and locations, and Gateways listeners and rules.
 */
export const httpColumns = { request: 0, serverOrListener: 1, locationOrRule: 2, backend: 3, endpoint: 4 } as const

export function requestCard({ scheme = 'http', method = 'GET', host, path = '/' }: SimulatedRequest): Card {
  const title = `${host}${path}`
  return {
    ...cardDefaults,
    id: requestCardId,
    kind: 'question',
    label: `${method} ${scheme}`,
    title,
    column: httpColumns.request,
  }
}

/** Adds a card for each backend, and one for each of their endpoints. */
export function addBackendCards(
  draft: DiagramDraft,
  serving: readonly ServingBackend[],
  from: string,
  objectIndex: ObjectIndex,
): void {
  const endpoints = new Map<string, Card>()
  for (const { backend, probability, why } of serving) {
    const id = `backend ${backend.name}`
    draft.cards.push(backendCard(id, backend, why))
    draft.wires.push({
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
        column: httpColumns.endpoint,
        objects,
        ...endpointNote(backend, objects),
      }
      endpoints.set(card.id, card)
      draft.wires.push({ from: id, to: card.id, isHighlighted: true })
    }
  }
  draft.cards.push(...endpoints.values())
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
    // `why` is always about the canary.
    note: backend.canary === undefined ? note : (why ?? note),
    column: httpColumns.backend,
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
export function addNginxResponseCard(draft: DiagramDraft, trace: Trace, from: string): void {
  const { outcome } = trace
  const status = outcome.kind === 'answer' ? outcome.status : undefined
  const column = Math.max(...draft.cards.map((card) => card.column)) + 1
  draft.cards.push({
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
  draft.wires.push({ from, to: 'outcome', isHighlighted: true })
}

/** Returns the result's headline, its colour (`tone`), and the remarks that qualify it. */
export function summarizeDecision(
  trace: Trace,
  decision: Decision,
): Pick<TraceResult, 'headline' | 'tone' | 'remarks'> {
  const { outcome } = trace
  // A remark names the nginx variables whose values the simulation cannot know. `$request_id` is omitted, because it is
  // random for every request.
  const unknownVariables = trace.unknownVariables.filter((name) => name !== 'request_id')
  const variableList = unknownVariables.map((name) => `$${name}`).join(', ')
  const remarks = unknownVariables.length === 0 ? [] : [`only a running nginx knows ${variableList}`]
  const upstream = decision.receivingBackends
    .map(({ backend: { name, service }, probability }) =>
      [service ? printRef(service) : name, probability < 1 ? `(${printPercent(probability)})` : []].flat().join(' '),
    )
    .join(' or ')
  const text = printOutcome(outcome.kind === 'proxy' && upstream ? { ...outcome, upstream } : outcome)
  const headline = `${text.charAt(0).toUpperCase()}${text.slice(1)}`
  const undecided = findUndecided(trace)
  if (undecided !== undefined) return { headline, tone: 'plain', remarks: [printUndecided(undecided), ...remarks] }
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

/** Lists the steps of a trace, except the choice of the server and location, which have their own cards. */
export function stepLines(trace: Trace): readonly CardLine[] {
  return trace.steps
    .filter(({ phase }) => phase !== 'server' && phase !== 'location')
    .map(({ phase, what, why }) => ({
      text: `${phase}: ${what}`,
      isHighlighted: true,
      ...(why === undefined ? {} : { note: why }),
    }))
}
