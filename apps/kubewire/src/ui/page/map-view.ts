// The web UI's Map view: a diagram of the cluster, and a table with a row for each Service, grouped by namespace.
// `emit` reports a user action, from which the page computes its next `PageState`.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { MapService } from '../engine/summarize-cluster.ts'
import { buildFindingRows, rowsByObject } from '../view/finding-rows.ts'
import { type MapGroup, type MapRows, selectMapRows } from '../view/map-rows.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { html } from './element.ts'
import { createMapPicture } from './map-picture.ts'
import { createMapRow, type MapRow, printCount } from './map-row.ts'

/** The view. `show` redraws only the parts whose state has changed. */
export interface MapView {
  readonly element: HTMLElement
  show(state: PageState): void
}

export function createMapView(emit: (event: PageEvent) => void): MapView {
  const filter = html('input', {
    id: 'map-filter',
    type: 'search',
    placeholder: 'Filter by name or host, or type "outside"',
    'aria-label': 'Filter the map',
    autocomplete: 'off',
    spellcheck: 'false',
    oninput: () => emit({ kind: 'filtered', filter: filter.value }),
  })
  const count = html('p', { class: 'quiet', role: 'status' })
  const body = html('div', { class: 'map-body' })
  const head = html('div', { class: 'map-head' }, html('h1', {}, 'Who may call whom'), count, filter)
  const picture = createMapPicture()
  let picturedServices: readonly MapService[] = []
  const element = html('section', { class: 'view map-view', 'aria-label': 'Map' }, head, picture.element, body)
  const openObject = (ref: ObjectRef): void => emit({ kind: 'object-wanted', ref })
  const rows = new Map<string, MapRow>()
  let drawnState: PageState | undefined

  // Builds the table, and refills `rows` and the count of Services. `summary` describes the cluster's Services, and
  // `findings` are the results of `kubewire lint`.
  const draw = ({ summary, filter: filterText, rowLimit, findings }: PageState): readonly HTMLElement[] => {
    rows.clear()
    if (summary === undefined) return [html('p', { class: 'waiting' }, 'Reading the objects …')]
    const matching = selectMapRows(summary, filterText, rowLimit)
    const total = summary.services.length
    count.textContent =
      matching.matchCount === total
        ? printCount(total, 'Service')
        : `${matching.matchCount} of ${printCount(total, 'Service')}`
    // The map shows only lint findings, so the second argument, the configuration problems, is empty.
    const findingsByObject = rowsByObject(buildFindingRows(findings ?? [], []))
    const drawRow = (service: MapService): HTMLElement => {
      const row = createMapRow(service, findingsByObject.get(printRef(service.ref)) ?? [], openObject)
      rows.set(printRef(service.ref), row)
      return row.element
    }
    return total === 0 ? [drawEmpty()] : drawGroups(matching, drawRow, () => emit({ kind: 'more-wanted' }))
  }
  return {
    element,
    show: (state) => {
      if (filter.value !== state.filter) filter.value = state.filter
      const isChanged = (key: keyof PageState): boolean => state[key] !== drawnState?.[key]
      // "Show more" passes the focus on to the first row that it adds.
      const shownKeys = state.rowLimit > (drawnState?.rowLimit ?? state.rowLimit) ? new Set(rows.keys()) : undefined
      if ((['summary', 'filter', 'rowLimit', 'findings'] as const).some(isChanged)) body.replaceChildren(...draw(state))
      const [, firstAdded] = (shownKeys && [...rows].find(([key]) => !shownKeys.has(key))) ?? []
      firstAdded?.element.querySelector('button')?.focus({ preventScroll: true })
      if (state.summary && (isChanged('summary') || isChanged('filter'))) {
        // The diagram shows every matching Service, whereas the table stops at `rowLimit`.
        const { groups } = selectMapRows(state.summary, state.filter, Number.POSITIVE_INFINITY)
        picturedServices = groups.flatMap(({ services }) => services)
      }
      // `surveys` has each Service's callers, and whether its Ingresses and Gateways reach it.
      picture.show(picturedServices, state.surveys)
      drawnState = state
      for (const [key, row] of rows) row.show(state.surveys[key])
    },
  }
}

function drawGroups(
  { groups, matchCount, hiddenCount }: MapRows,
  drawRow: (service: MapService) => HTMLElement,
  showMore: () => void,
): readonly HTMLElement[] {
  if (matchCount === 0) return [html('p', { class: 'waiting' }, 'No Service matches the filter.')]
  const sections = groups.map((group) => drawGroup(group, drawRow))
  const titles = ['Service', 'From outside', 'From Pods'].map((title) =>
    html('th', { scope: 'col', class: 'eyebrow' }, title),
  )
  // Buttons that scroll to each namespace. They are shown only if there are more than three.
  const links = groups.map(({ namespace, services }, at) =>
    html(
      'button',
      { type: 'button', class: 'chip', onclick: () => sections[at]?.scrollIntoView() },
      html('span', { class: 'chip-name' }, namespace),
      ' ',
      html('span', { class: 'chip-kind' }, String(services.length)),
    ),
  )
  return [
    ...(groups.length > 3 ? [html('nav', { class: 'chips', 'aria-label': 'Namespaces' }, ...links)] : []),
    html('table', { class: 'rows' }, html('thead', {}, html('tr', {}, ...titles)), ...sections),
    ...(hiddenCount > 0
      ? [html('button', { type: 'button', class: 'more', onclick: showMore }, `Show more (${hiddenCount} left)`)]
      : []),
  ]
}

function drawGroup({ namespace, services }: MapGroup, drawRow: (service: MapService) => HTMLElement): HTMLElement {
  const title = html('tr', { class: 'namespace' }, html('th', { scope: 'rowgroup', colspan: 3 }, namespace))
  return html('tbody', {}, title, ...services.map(drawRow))
}

function drawEmpty(): HTMLElement {
  return html(
    'div',
    { class: 'empty' },
    html('h2', {}, 'No Services'),
    html('p', {}, 'The input contains no Services. Check Findings for input errors.'),
  )
}
