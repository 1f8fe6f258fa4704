// One row of the table in the web UI's map: a Service, its entry points from outside, and the Pods that may call it.
// Each entry point and caller links to its trace. Both have the CSS class `way`.

import type { CallerGroup, PortsWithCallers } from '@kubewire/analysis/internal'
import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { MapEntryPoint } from '../engine/entry-points.ts'
import type { MapService } from '../engine/summarize-cluster.ts'
import type { EntryPointMark, ServiceSurvey } from '../engine/survey-service.ts'
import { callerTrace, entryPointTrace } from '../engine/trace-request.ts'
import { printFragment } from '../view/address.ts'
import type { FindingRow } from '../view/finding-rows.ts'
import type { MapConnection } from '../view/map-graph.ts'
import { type Child, html } from './element.ts'

/**
 * A table row. A web worker computes the Service's "survey": which Pods may call it, and a verdict on whether each
 * entry point works. `show` draws the survey, or placeholders while it is still undefined.
 */
export interface MapRow {
  readonly element: HTMLElement
  show(survey: ServiceSurvey | undefined): void
}

/** Shows the details of an object that the user clicked. */
type OpenObject = (ref: ObjectRef) => void

/**
 * The symbol for each verdict. `login` means that the entry point needs authentication, and `restricted` that it allows
 * only some source ranges. With `partly`, only some of the Service's Pods are reached.
 */
export const verdictSymbols = {
  reaches: '✓',
  fails: '✕',
  partly: '½',
  unknown: '?',
  login: '⊙',
  restricted: '◐',
} as const
/** How many items of a long list are shown until the user clicks "more". */
const initialItemLimit = 5

/** Creates the row of a Service. `findings` are the lint findings about that Service. */
export function createMapRow(service: MapService, findings: readonly FindingRow[], openObject: OpenObject): MapRow {
  const { ref, type, address, ports } = service
  const backends = html('span', {})
  const entryPointsCell = html('td', { class: 'ways' })
  const callersCell = html('td', { class: 'callers' })
  const name = html(
    'button',
    { type: 'button', class: 'service-name', onclick: () => openObject(ref), 'aria-label': `Show ${printRef(ref)}` },
    ref.name,
  )
  const head = html(
    'th',
    { scope: 'row', class: 'service' },
    html(
      'p',
      { class: 'service-head' },
      name,
      type !== 'ClusterIP' && html('span', { class: 'tag' }, type),
      drawFindingCount(findings, ref, openObject),
    ),
    html('p', { class: 'quiet' }, [address, ports.join(', ')].filter(Boolean).join(' · '), backends),
  )
  let hasDrawn = false
  let drawnSurvey: ServiceSurvey | undefined
  return {
    element: html('tr', { class: 'row' }, head, entryPointsCell, callersCell),
    show(survey) {
      if (hasDrawn && survey === drawnSurvey) return
      hasDrawn = true
      drawnSurvey = survey
      backends.textContent = printBackends(service, survey)
      const { entryPoints } = survey ?? service
      entryPointsCell.replaceChildren(
        drawList(entryPoints.map((entryPoint, at) => drawEntryPoint(ref, entryPoint, survey?.marks[at]))),
      )
      // The Service's ports, grouped by who may call them.
      const portGroups = survey?.called ?? []
      callersCell.replaceChildren(
        ...portGroups.map((calledPorts) =>
          drawPortCallers({ ref, isController: survey?.isController === true }, calledPorts, portGroups.length > 1),
        ),
      )
      if (portGroups.length === 0)
        callersCell.append(html('span', { class: 'quiet' }, survey === undefined ? '…' : 'not known'))
    },
  }
}

/**
 * Describes a Service's backends: the number of ready endpoints if they are known, and otherwise the names of its
 * workloads. The text is empty for a Service that is referenced but does not exist (`isMissing`).
 */
function printBackends({ endpoints, isMissing }: MapService, survey: ServiceSurvey | undefined): string {
  if (isMissing) return ''
  if (endpoints !== undefined)
    return ` · ${endpoints.filter(({ isReady }) => isReady).length} of ${endpoints.length} ready`
  const workloads = survey?.workloads.map(({ kind, name }) => `${kind} ${name}`) ?? []
  return workloads.length === 0 ? '' : ` → ${workloads.join(', ')}`
}

function drawEntryPoint(service: ObjectRef, entryPoint: MapEntryPoint, mark: EntryPointMark | undefined): HTMLElement {
  const { host, path, url, isCanary, method, headers = [] } = entryPoint
  const { verdict, summary = `Explain ${url}` } = mark ?? {}
  const condition = isCanary ? 'canary' : [method ?? [], headers].flat().join(', ')
  return html(
    'a',
    {
      class: `way is-${verdict ?? 'waiting'}`,
      href: explainHref(entryPointTrace(service, entryPoint)),
      title: summary,
    },
    html(
      'span',
      { class: 'way-mark', role: 'img', 'aria-label': verdict ?? 'not checked yet' },
      verdict ? verdictSymbols[verdict] : '…',
    ),
    host === '' ? 'any host' : host,
    html('span', { class: 'way-path' }, path),
    verdict === 'partly' && html('span', { class: 'way-tag' }, 'some Pods'),
    verdict === 'login' && html('span', { class: 'way-tag' }, 'needs a login'),
    verdict === 'restricted' && html('span', { class: 'way-tag' }, 'source ranges'),
    condition !== '' && html('span', { class: 'way-tag' }, condition),
  )
}

/**
 * Draws the groups of clients, such as `namespace shop`, for ports that NetworkPolicy treats alike. A group links to
 * the trace from one of its members (`example`) to the first of the ports.
 */
function drawPortCallers(
  service: Parameters<typeof callerTrace>[1],
  { ports, callers }: PortsWithCallers,
  showsPorts: boolean,
): HTMLElement {
  const drawCallers = ({ name, access, example }: CallerGroup): HTMLElement => {
    const trace = example && callerTrace(example, service, ports[0])
    return html(
      trace === undefined ? 'span' : 'a',
      {
        class: `way is-${access.replace(' ', '-')}`,
        href: trace && explainHref(trace),
        title: trace && `Explain ${trace.from} → ${trace.to}`,
      },
      name,
      // For `allowed` and `denied`, the CSS class is the only marker.
      access !== 'allowed' && access !== 'denied' && html('span', { class: 'way-tag' }, access),
    )
  }
  return drawList(callers.map(drawCallers), showsPorts && html('span', { class: 'quiet' }, `${ports.join(', ')}:`))
}

function drawList(items: readonly HTMLElement[], label?: Child): HTMLElement {
  // A single extra item is shown, because the button would take as much room.
  const hidden = items.length > initialItemLimit + 1 ? items.slice(initialItemLimit) : []
  const showHidden = (): void => {
    more.replaceWith(...hidden)
    hidden[0]?.focus()
  }
  const more = html('button', { type: 'button', class: 'chip', onclick: showHidden }, `${hidden.length} more`)
  return html(
    'div',
    { class: 'way-list' },
    label,
    ...items.slice(0, items.length - hidden.length),
    hidden.length > 0 && more,
  )
}

/** Returns the link to the end-to-end trace of a connection. An empty `from` is a client on the internet. */
export function explainHref(connection: MapConnection): string {
  return printFragment({ view: 'path', selectedCardId: '', traceRequest: { ...connection, kind: 'explain' } })
}

function drawFindingCount(
  findings: readonly FindingRow[],
  ref: ObjectRef,
  openObject: OpenObject,
): HTMLElement | undefined {
  const counted = findings.filter(({ suppression, severity }) => suppression === undefined && severity !== 'note')
  // The findings are sorted with the most severe first.
  const [worst] = counted
  if (worst === undefined) return undefined
  const text = printCount(counted.length, 'finding')
  const label = `${text} about ${printRef(ref)}`
  return html(
    'button',
    {
      type: 'button',
      class: `service-findings is-${worst.severity}`,
      'aria-label': label,
      onclick: () => openObject(ref),
    },
    text,
  )
}

/** Formats a count with a noun: `1 Service`, `2 Services`. */
export function printCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
