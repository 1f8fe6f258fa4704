// The web UI's Map view: a diagram of the cluster, and a table with a row for each Service, grouped by namespace.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { MapService } from '../engine/summarize-cluster.ts'
import { findingRows, rowsByObject } from '../view/finding-rows.ts'
import { type MapGroup, type MapRows, mapRows } from '../view/map-rows.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { h } from './element.ts'
import { createMapPicture } from './map-picture.ts'
import { createMapRow, type MapRow, plural } from './map-row.ts'

/** The view. `show` redraws only the parts whose state has changed. */
export interface MapView {
  readonly element: HTMLElement
  show(state: PageState): void
}

export function createMapView(emit: (event: PageEvent) => void): MapView {
  const filter = h('input', {
    id: 'map-filter',
    type: 'search',
    placeholder: 'Filter by name or host, or type "outside"',
    'aria-label': 'Filter the map',
    autocomplete: 'off',
    spellcheck: 'false',
    oninput: () => emit({ kind: 'filtered', filter: filter.value }),
  })
  const count = h('p', { class: 'quiet', role: 'status' })
  const body = h('div', { class: 'map-body' })
  const head = h('div', { class: 'map-head' }, h('h1', {}, 'Who may call whom'), count, filter)
  const gaps = h('div', { class: 'map-gaps', role: 'note', hidden: true })
  const picture = createMapPicture()
  let pictured: readonly MapService[] = []
  const element = h('section', { class: 'view map-view', 'aria-label': 'Map' }, head, gaps, picture.element, body)
  const openObject = (ref: ObjectRef): void => emit({ kind: 'object-wanted', ref })
  const rows = new Map<string, MapRow>()
  // The summary, filter, row limit and findings of the last draw, to detect changes.
  let drawn: readonly unknown[] = []

  const draw = ({ summary, filter: wanted, shown, findings }: PageState): readonly HTMLElement[] => {
    rows.clear()
    if (summary === undefined) return [h('p', { class: 'waiting' }, 'Reading the objects …')]
    const chosen = mapRows(summary, wanted, shown)
    const total = summary.services.length
    count.textContent =
      chosen.found === total ? plural(total, 'Service') : `${chosen.found} of ${plural(total, 'Service')}`
    const about = rowsByObject(findingRows(findings ?? [], []))
    const drawRow = (service: MapService): HTMLElement => {
      const row = createMapRow(service, about.get(printRef(service.ref)) ?? [], openObject)
      rows.set(printRef(service.ref), row)
      return row.element
    }
    return total === 0 ? [drawEmpty()] : drawGroups(chosen, drawRow, () => emit({ kind: 'more-wanted' }))
  }
  return {
    element,
    show: (state) => {
      if (filter.value !== state.filter) filter.value = state.filter
      const next = [state.summary, state.filter, state.shown, state.findings]
      if (next.some((value, at) => value !== drawn[at])) body.replaceChildren(...draw(state))
      if (state.summary !== drawn[0]) showGaps(gaps, state.summary?.gaps ?? [])
      if (state.summary && (state.summary !== drawn[0] || state.filter !== drawn[1]))
        pictured = mapRows(state.summary, state.filter, Number.POSITIVE_INFINITY).groups.flatMap(
          ({ services }) => services,
        )
      picture.show(pictured, state.surveys)
      drawn = next
      for (const [key, row] of rows) row.show(state.surveys[key])
    },
  }
}

function showGaps(element: HTMLElement, gaps: readonly string[]): void {
  element.hidden = gaps.length === 0
  element.replaceChildren(
    h('strong', {}, 'This map is not the whole input.'),
    h('ul', {}, ...gaps.map((line) => h('li', {}, line))),
  )
}

function drawGroups(
  { groups, found, left }: MapRows,
  drawRow: (service: MapService) => HTMLElement,
  showMore: () => void,
): readonly HTMLElement[] {
  if (found === 0) return [h('p', { class: 'waiting' }, 'No Service matches the filter.')]
  const sections = groups.map((group) => drawGroup(group, drawRow))
  const titles = ['Service', 'From outside', 'From Pods'].map((title) =>
    h('th', { scope: 'col', class: 'eyebrow' }, title),
  )
  const links = groups.map(({ namespace, services }, at) =>
    h(
      'button',
      { type: 'button', class: 'chip', onclick: () => sections[at]?.scrollIntoView() },
      h('span', { class: 'chip-name' }, namespace),
      ' ',
      h('span', { class: 'chip-kind' }, String(services.length)),
    ),
  )
  return [
    ...(groups.length > 3 ? [h('nav', { class: 'chips', 'aria-label': 'Namespaces' }, ...links)] : []),
    h('table', { class: 'rows' }, h('thead', {}, h('tr', {}, ...titles)), ...sections),
    ...(left > 0
      ? [h('button', { type: 'button', class: 'more', onclick: showMore }, `Show more (${left} left)`)]
      : []),
  ]
}

function drawGroup({ namespace, services }: MapGroup, drawRow: (service: MapService) => HTMLElement): HTMLElement {
  const title = h('tr', { class: 'namespace' }, h('th', { scope: 'rowgroup', colspan: 3 }, namespace))
  return h('tbody', {}, title, ...services.map(drawRow))
}

function drawEmpty(): HTMLElement {
  return h(
    'div',
    { class: 'empty' },
    h('h2', {}, 'No Services'),
    h('p', {}, 'The input contains no Services. Check Findings for input errors.'),
  )
}
