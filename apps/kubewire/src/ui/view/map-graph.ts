// Builds the boxes and arrows of the web UI's map. A box is a group of Services or of clients. An arrow means that
// NetworkPolicy does not deny a call, or that a Service has an entry point (a URL) from outside the cluster.
//
// - A verdict is the outcome of a connection: `reaches`, `partly` (only some connections do), `unknown`, `restricted`
//   (only some source ranges may connect), `login` (the client needs credentials) or `fails`.
// - A trace is the view that follows one connection hop by hop. A click on an arrow opens it.
// - A folded namespace is collapsed into a single box.
import type { CallerGroup } from '@kubewire/analysis/internal'
import { printRef } from '@kubewire/kube-model'
import type { MapService } from '../engine/summarize-cluster.ts'
import type { EntryPointVerdict, ServiceSurvey } from '../engine/survey-service.ts'
import { callerTrace, type ExplainTraceRequest, entryPointTrace } from '../engine/trace-request.ts'

/** The client and destination of the trace that a click opens. An empty `from` is an external client. */
export type MapConnection = Omit<ExplainTraceRequest, 'kind'>

/** A line of text in a box: a Service, or one of its entry points from outside. */
export interface BoxLine {
  readonly text: string
  readonly connection?: MapConnection | undefined
  /** Set only for an entry point. */
  readonly verdict?: EntryPointVerdict
}

/** A box of the map: external clients, client Pods, a group of similar Services, or a collapsed namespace. */
export interface MapBox {
  readonly id: string
  readonly kind: 'outside' | 'clients' | 'services' | 'folded'
  readonly namespace?: string | undefined
  readonly lines: readonly BoxLine[]
}

/** An arrow that represents all connections between two boxes. A click opens the trace of `connection`. */
export interface MapArrow {
  readonly from: string
  readonly to: string
  /** The verdict of the most permissive of those connections. */
  readonly verdict: EntryPointVerdict
  readonly connection: MapConnection | undefined
}

/** The map before layout. */
export interface MapGraph {
  readonly boxes: readonly MapBox[]
  readonly arrows: readonly MapArrow[]
}

/** A Service with its survey: its callers, and the verdicts of its entry points. */
export type SurveyedService = MapService & ServiceSurvey

/** One client's connection to a Service: from outside through an entry point, or from a group of Pods. */
interface Call {
  readonly service: SurveyedService
  /** The box to draw for the client, unless it already belongs to another box. */
  readonly ownClientBox: MapBox
  /** The client as `printRef` formats it, such as `Deployment shop/tea`, if it is a single workload. */
  readonly clientWorkloadKey?: string | undefined
  readonly verdict: EntryPointVerdict
  readonly connection: MapConnection | undefined
}

const maxLines = 10
const verdictOfAccess = { allowed: 'reaches', 'partly allowed': 'partly', 'not known': 'unknown' } as const
const verdictsMostOpenFirst: readonly EntryPointVerdict[] = [
  'reaches',
  'partly',
  'unknown',
  'restricted',
  'login',
  'fails',
]

/** Builds the graph: a box for each group of Services and for each other client, and the arrows between them. */
export function buildMapGraph(
  services: readonly SurveyedService[],
  isFolded: (namespace: string) => boolean,
): MapGraph {
  const callsByService = new Map(
    services.map((service) => [service, [...callsFromOutside(service), ...callsFromPods(service)]]),
  )
  // By ID: `outside`, `clients NAME`, `services NUMBER` or `folded NAMESPACE`.
  const boxes = new Map<string, MapBox>()
  // The box of each Service and workload, by `printRef`.
  const boxByRef = new Map<string | undefined, MapBox>()
  for (const group of groupServices(services, callsByService, isFolded)) {
    const namespace = group[0]?.ref.namespace ?? ''
    const box = isFolded(namespace)
      ? foldedBox(namespace, group)
      : servicesBox(`services ${boxes.size}`, namespace, group)
    boxes.set(box.id, box)
    for (const ref of group.flatMap((service) => [service.ref, ...service.workloads])) boxByRef.set(printRef(ref), box)
  }
  const arrows = new Map<string, MapArrow>()
  // Sort the most permissive calls first, because the first call between two boxes determines their arrow.
  const sortedCalls = [...callsByService.values()]
    .flat()
    .sort((a, b) => verdictsMostOpenFirst.indexOf(a.verdict) - verdictsMostOpenFirst.indexOf(b.verdict))
  for (const { service, ownClientBox, clientWorkloadKey, verdict, connection } of sortedCalls) {
    // A client gets a box of its own only if it is neither behind a Service nor in a folded namespace.
    const clientBox = boxByRef.get(clientWorkloadKey) ?? boxes.get(foldedBoxId(ownClientBox.namespace)) ?? ownClientBox
    boxes.set(clientBox.id, clientBox)
    const from = clientBox.id
    const to = boxByRef.get(printRef(service.ref))?.id ?? ''
    const key = `${from} ${to}`
    if (from !== to && !arrows.has(key)) arrows.set(key, { from, to, verdict, connection })
  }
  return { boxes: [...boxes.values()], arrows: [...arrows.values()] }
}

/**
 * Returns the groups of Services that share a box: all those of a folded namespace, or those of a namespace that have
 * the same callers and whose Pods may call the same Services.
 *
 * For example, the Services `tea` and `coffee` of one namespace share a box if only `web` may call them, with the same
 * verdict, and the Pods of both may call only `db`.
 */
function groupServices(
  services: readonly SurveyedService[],
  callsByService: ReadonlyMap<SurveyedService, readonly Call[]>,
  isFolded: (namespace: string) => boolean,
): Iterable<readonly SurveyedService[]> {
  const callsByWorkload = Map.groupBy([...callsByService.values()].flat(), ({ clientWorkloadKey }) => clientWorkloadKey)
  const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort()
  // Services with the same workloads pool their callers, so that a workload with several Services gets one box.
  const workloadsKey = ({ ref, workloads }: SurveyedService): string => workloads.map(printRef).join() || printRef(ref)
  const servicesByWorkloads = Map.groupBy(services, workloadsKey)
  const groupKey = (service: SurveyedService): string => {
    const { namespace = '' } = service.ref
    if (isFolded(namespace)) return namespace
    const callers = (servicesByWorkloads.get(workloadsKey(service)) ?? [])
      .flatMap((sibling) => callsByService.get(sibling) ?? [])
      .map(({ ownClientBox, verdict }) => `${ownClientBox.id} ${verdict}`)
    const callees = service.workloads
      .flatMap((ref) => callsByWorkload.get(printRef(ref)) ?? [])
      .map((call) => printRef(call.service.ref))
    return JSON.stringify([namespace, distinct(callers), distinct(callees)])
  }
  return Map.groupBy(services, groupKey).values()
}

function callsFromOutside(service: SurveyedService): readonly Call[] {
  const outside: MapBox = { id: 'outside', kind: 'outside', lines: [{ text: 'outside' }] }
  return service.entryPoints.map((entryPoint, at) => ({
    service,
    ownClientBox: outside,
    verdict: service.marks[at]?.verdict ?? 'unknown',
    connection: entryPointTrace(service.ref, entryPoint),
  }))
}

/**
 * Returns a call for each group of Pods that NetworkPolicy does not deny. `service.called` lists the Service's ports
 * with these groups (`CallerGroup`). A group's `scope` says whether it is one workload or one namespace, and is absent
 * for a wider group such as "any Pod". Its `example` is one workload in the group, if there is any.
 */
function callsFromPods(service: SurveyedService): readonly Call[] {
  const calls: Call[] = []
  for (const { ports, callers } of service.called) {
    for (const group of callers) {
      const { name, scope, access, example } = group
      if (access === 'denied') continue
      const namespace = scope === undefined ? undefined : example?.namespace
      calls.push({
        service,
        ownClientBox: { id: `clients ${name}`, kind: 'clients', namespace, lines: [{ text: callersLabel(group) }] },
        clientWorkloadKey: scope === 'workload' && example ? printRef(example) : undefined,
        verdict: verdictOfAccess[access],
        connection: example && callerTrace(example, service, ports[0]),
      })
    }
  }
  return calls
}

/** Returns the text of a client box. It omits the namespace, which is the box's caption. */
function callersLabel({ name, scope, example }: CallerGroup): string {
  if (scope === 'workload') return example?.name ?? name
  return scope === 'namespace' ? 'all its Pods' : name
}

function foldedBoxId(namespace: string | undefined): string {
  return `folded ${namespace}`
}

function foldedBox(namespace: string, services: readonly SurveyedService[]): MapBox {
  const published = services.filter(({ entryPoints }) => entryPoints.length > 0).length
  const text = `${services.length} ${services.length === 1 ? 'Service' : 'Services'}${published > 0 ? `, ${published} published` : ''}`
  return { id: foldedBoxId(namespace), kind: 'folded', namespace, lines: [{ text }] }
}

function servicesBox(id: string, namespace: string, services: readonly SurveyedService[]): MapBox {
  const lines = services.flatMap((service) => [nameLine(service), ...entryPointLines(service)])
  // A single extra line is shown, because the summary would take up a line too.
  const shown =
    lines.length > maxLines + 1
      ? [...lines.slice(0, maxLines), { text: `… ${lines.length - maxLines} more in the table` }]
      : lines
  return { id, kind: 'services', namespace, lines: shown }
}

/** A click on the Service's name traces a call to its first port, from any caller that has an example workload. */
function nameLine(service: SurveyedService): BoxLine {
  const [firstPortGroup] = service.called
  const client = firstPortGroup?.callers.find(({ example }) => example)?.example
  return { text: service.ref.name, connection: client && callerTrace(client, service, firstPortGroup?.ports[0]) }
}

function entryPointLines({ ref, entryPoints, marks }: SurveyedService): readonly BoxLine[] {
  return entryPoints.map((entryPoint, at) => ({
    text: `${entryPoint.host || 'any host'}${entryPoint.path}${entryPoint.isCanary ? ' (canary)' : ''}`,
    verdict: marks[at]?.verdict ?? 'unknown',
    connection: entryPointTrace(ref, entryPoint),
  }))
}
