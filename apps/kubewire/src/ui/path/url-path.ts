// Converts the trace of an HTTP request that Ingresses serve into the web UI's diagram. Its columns of cards (boxes)
// are the servers, the locations of the chosen server, the backends and the endpoints. Servers and locations that nginx
// did not choose are dimmed.
//
// A `Trace` lists the steps that the simulated nginx took, and a `Decision` classifies the result, such as `proxied` or
// `denied`. The `Model`
// is the controller's translation of the Kubernetes objects into nginx servers, locations and backends.

import type { ObjectRef } from '@kubewire/kube-model'
import type { Model, SimulatedRequest, SourceNode, Trace } from '@kubewire/nginx-gen'
import { type Decision, equivalentServerBlock, type RequestBranch } from '@kubewire/nginx-gen/internal'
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
import { type CardLine, cardDefaults, type TraceResult } from './path.ts'

// The most cards that a column shows.
const maxServers = 3
const maxLocations = 5

/**
 * Returns the diagram and headline of a request that Ingresses serve. The result's `tone` (`good`, `bad` or
 * `plain`) selects the headline's colour, and its `remarks` qualify the headline.
 */
export function buildIngressResult(
  model: Model,
  request: SimulatedRequest,
  { trace, decision }: RequestBranch,
  objectIndex: ObjectIndex,
): Omit<TraceResult, 'explanation'> {
  const draft: DiagramDraft = { cards: [requestCard(request)], wires: [] }
  const serverCardId = addServerCards(draft, serversAround(model, trace, decision), trace)
  const locationCardId = addLocationCards(draft, trace, serverCardId)
  if (decision.receivingBackends.length > 0)
    addBackendCards(draft, decision.receivingBackends, locationCardId, objectIndex)
  else addNginxResponseCard(draft, trace, locationCardId)
  return { ...summarizeDecision(trace, decision), diagram: collapseLongColumns(draft) }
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
function addServerCards(draft: DiagramDraft, servers: readonly SourceNode[], trace: Trace): string {
  let chosenCardId = requestCardId
  for (const [at, server] of servers.entries()) {
    const isHighlighted = server === trace.server
    const id = `server ${at}`
    if (isHighlighted) chosenCardId = id
    const step = isHighlighted ? trace.steps.find(({ phase }) => phase === 'server') : undefined
    draft.cards.push({
      ...cardDefaults,
      id,
      kind: 'server',
      label: 'server',
      title: serverNamesOf(server).join(' ') || '""',
      ...(step?.why === undefined ? {} : { note: step.why }),
      isHighlighted,
      column: httpColumns.serverOrListener,
      detailLines: directiveLines(server),
      objects: [],
    })
    draft.wires.push({ from: requestCardId, to: id, isHighlighted })
  }
  return chosenCardId
}

/** Adds cards for the chosen location and its neighbours. Returns the ID of its card, or else `from`. */
function addLocationCards(draft: DiagramDraft, trace: Trace, from: string): string {
  const chosen = trace.location[0]
  const locations = (trace.server?.children ?? []).filter(({ name }) => name === 'location')
  const centre = chosen === undefined ? 0 : locations.indexOf(chosen)
  let chosenId = from
  for (const [at, location] of neighbours(locations, centre, maxLocations)) {
    const isHighlighted = location === chosen
    const id = `location ${at}`
    const step = trace.steps.find(({ phase, node }) => phase === 'location' && node === location)
    draft.cards.push({
      ...cardDefaults,
      id,
      kind: 'location',
      label: 'location',
      title: location.args.join(' '),
      ...(step?.why === undefined ? {} : { note: step.why }),
      isHighlighted,
      column: httpColumns.locationOrRule,
      detailLines: [...(isHighlighted ? stepLines(trace) : []), ...directiveLines(location)],
      objects: originOf(location),
    })
    draft.wires.push({ from, to: id, isHighlighted })
    if (isHighlighted) chosenId = id
  }
  return chosenId
}

/** Returns up to `count` items centred on the index `chosen`, each with its index. */
function neighbours<T>(all: readonly T[], chosen: number, count: number): readonly (readonly [number, T])[] {
  const first = Math.max(0, Math.min(chosen - Math.floor(count / 2), all.length - count))
  return [...all.entries()].slice(first, first + count)
}

function serverNamesOf(server: SourceNode): readonly string[] {
  return server.children.filter(({ name }) => name === 'server_name').flatMap(({ args }) => args)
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
