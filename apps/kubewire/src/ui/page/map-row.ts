// One Service on the map, with its ways from outside and its callers. Each of them links to its explanation.

import type { CalledPorts, Callers } from '@kubewire/analysis/internal'
import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { clientName, serviceAddress } from '../engine/question.ts'
import type { MapService, MapWay } from '../engine/summarize-cluster.ts'
import type { ServiceSurvey } from '../engine/survey-service.ts'
import { printAddress } from '../view/address.ts'
import type { FindingRow } from '../view/finding-rows.ts'
import { type Child, h } from './element.ts'

/** A row, which is filled in when its survey arrives. */
export interface MapRow {
  readonly element: HTMLElement
  show(survey: ServiceSurvey | undefined): void
}

type Open = (ref: ObjectRef) => void

/** A sign for each verdict. */
export const marks = { reaches: '✓', fails: '✕', partly: '✕', unknown: '?', login: '⊙', restricted: '◐' } as const
const shownAtFirst = 5

/** Makes a row. */
export function createMapRow(service: MapService, found: readonly FindingRow[], open: Open): MapRow {
  const { ref, type, address, ports, ways } = service
  const backends = h('span', {})
  const outside = h('td', { class: 'ways' })
  const callers = h('td', { class: 'callers' })
  const name = h(
    'button',
    { type: 'button', class: 'service-name', onclick: () => open(ref), 'aria-label': `Show ${printRef(ref)}` },
    ref.name,
  )
  const head = h(
    'th',
    { scope: 'row', class: 'service' },
    h(
      'p',
      { class: 'service-head' },
      name,
      type !== 'ClusterIP' && h('span', { class: 'tag' }, type),
      drawCount(found, ref, open),
    ),
    h('p', { class: 'quiet' }, [address, ports.join(', ')].filter(Boolean).join(' · '), backends),
  )
  let drawn: ServiceSurvey | undefined | 'nothing' = 'nothing'
  return {
    element: h('tr', { class: 'row' }, head, outside, callers),
    show(survey) {
      if (survey === drawn) return
      drawn = survey
      backends.textContent = printBackends(service, survey)
      outside.replaceChildren(drawList(ways.map((way) => drawWay(way, survey))))
      const called = survey?.called ?? []
      callers.replaceChildren(...called.map((one) => drawCalled(ref, one, called.length > 1)))
      if (called.length === 0) callers.append(h('span', { class: 'quiet' }, survey === undefined ? '…' : 'not known'))
    },
  }
}

/** Readiness is known only where EndpointSlices were read. Otherwise the workloads are named. */
function printBackends({ endpoints, isMissing }: MapService, survey: ServiceSurvey | undefined): string {
  if (isMissing) return ''
  if (endpoints !== undefined)
    return ` · ${endpoints.filter(({ isReady }) => isReady).length} of ${endpoints.length} ready`
  const workloads = survey?.workloads.map(({ kind, name }) => `${kind} ${name}`) ?? []
  return workloads.length === 0 ? '' : ` → ${workloads.join(', ')}`
}

function drawWay({ host, path, url, isCanary }: MapWay, survey: ServiceSurvey | undefined): HTMLElement {
  const { verdict, summary = `Explain ${url}` } = survey?.verdicts[url] ?? {}
  return h(
    'a',
    { class: `way is-${verdict ?? 'waiting'}`, href: explainLink('', url), title: summary },
    h(
      'span',
      { class: 'way-mark', role: 'img', 'aria-label': verdict ?? 'not checked yet' },
      verdict ? marks[verdict] : '…',
    ),
    host === '' ? 'any host' : host,
    h('span', { class: 'way-path' }, path),
    verdict === 'login' && h('span', { class: 'way-tag' }, 'needs a login'),
    verdict === 'restricted' && h('span', { class: 'way-tag' }, 'source ranges'),
    isCanary && h('span', { class: 'way-tag' }, 'canary'),
  )
}

function drawCalled(service: ObjectRef, { ports, callers }: CalledPorts, namesPorts: boolean): HTMLElement {
  const to = serviceAddress(service, ports[0])
  const drawCallers = ({ name, access, example }: Callers): HTMLElement =>
    h(
      example === undefined ? 'span' : 'a',
      {
        class: `way is-${access.replace(' ', '-')}`,
        href: example && explainLink(clientName(example), to),
        title: example && `Explain ${clientName(example)} → ${to}`,
      },
      name,
      access !== 'allowed' && access !== 'denied' && h('span', { class: 'way-tag' }, access),
    )
  return drawList(callers.map(drawCallers), namesPorts && h('span', { class: 'quiet' }, `${ports.join(', ')}:`))
}

function drawList(items: readonly HTMLElement[], label?: Child): HTMLElement {
  const hidden = items.length > shownAtFirst + 1 ? items.slice(shownAtFirst) : []
  const more = h(
    'button',
    { type: 'button', class: 'chip', onclick: () => more.replaceWith(...hidden) },
    `${hidden.length} more`,
  )
  return h(
    'div',
    { class: 'way-list' },
    label,
    ...items.slice(0, items.length - hidden.length),
    hidden.length > 0 && more,
  )
}

/** The address of a connection's explanation. */
export function explainLink(from: string, to: string): string {
  return printAddress({ view: 'path', card: '', question: { kind: 'explain', from, to } })
}

function drawCount(found: readonly FindingRow[], ref: ObjectRef, open: Open): HTMLElement | undefined {
  const counted = found.filter(({ suppression, severity }) => suppression === undefined && severity !== 'note')
  const [worst] = counted
  if (worst === undefined) return undefined
  const text = plural(counted.length, 'finding')
  const label = `${text} about ${printRef(ref)}`
  return h(
    'button',
    { type: 'button', class: `service-findings is-${worst.severity}`, 'aria-label': label, onclick: () => open(ref) },
    text,
  )
}

/** `1 Service`, `2 Services`. */
export function plural(count: number, word: string): string {
  return `${count} ${word}${count === 1 ? '' : 's'}`
}
