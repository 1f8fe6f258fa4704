// The web UI's header: the name of the input, its object counts, links to the views, and notices about input that is
// missing.

import { buildFindingRows } from '../view/finding-rows.ts'
import type { PageState } from '../view/page-state.ts'
import { html, svg } from './element.ts'

export interface PageHeader {
  readonly element: HTMLElement
  /** Updates the header from the page's state. */
  show(state: PageState): void
}

export function createPageHeader(): PageHeader {
  const source = html('p', { class: 'source' })
  const counts = html('p', { class: 'counts' })
  const map = html('a', { href: '#map', 'aria-keyshortcuts': 'm' }, 'Map')
  const badge = html('span', { class: 'badge' })
  const findings = html('a', { href: '#findings', 'aria-keyshortcuts': 'f' }, 'Findings', badge)
  const failure = html('p', { class: 'failure', role: 'alert', hidden: true })
  const gaps = html('div', { class: 'gaps', role: 'note', hidden: true })
  let shownGaps: readonly string[] | undefined
  const element = html(
    'header',
    { class: 'head' },
    html(
      'div',
      { class: 'head-row' },
      html('a', { class: 'brand', href: '#map', 'aria-label': 'kubewire: show the map' }, drawLogo(), 'kubewire'),
      html('div', { class: 'cluster' }, source, counts),
      html('nav', { 'aria-label': 'Views' }, map, findings),
    ),
    failure,
    gaps,
  )
  return {
    element,
    show: ({ view, summary, findings: lintFindings, loadError, workerError }) => {
      source.textContent = summary?.inputName ?? ''
      counts.textContent =
        summary?.counts
          // Use the singular for a count of 1: "services" becomes "service", and "ingresses" becomes "ingress".
          .map(([kind, count]) => `${count} ${count === 1 ? kind.replace(/(?<=ss)es$|s$/, '') : kind}`)
          .join(' · ') ?? ''
      document.title = summary === undefined ? 'kubewire' : `${summary.inputName} · kubewire`
      setCurrent(map, view === 'map')
      setCurrent(findings, view === 'findings')
      // The badge counts the lint findings that are neither suppressed nor notes. The empty list leaves out the other
      // problems of the input. The rows are sorted by severity, so the first gives the badge its colour.
      const rows = buildFindingRows((loadError === undefined && lintFindings) || [], [])
      const counted = rows.filter(({ suppression, severity }) => suppression === undefined && severity !== 'note')
      badge.textContent = counted.length === 0 ? '' : String(counted.length)
      badge.className = `badge is-${counted[0]?.severity ?? 'note'}`
      badge.hidden = counted.length === 0
      const error = loadError ?? workerError ?? ''
      failure.hidden = error === ''
      // An alert is announced whenever its text is set.
      if (failure.textContent !== error) failure.textContent = error
      const lines = summary?.skippedInputLines
      gaps.hidden = loadError !== undefined || !lines?.length
      if (lines !== shownGaps) gaps.replaceChildren(...drawGaps(lines ?? []))
      shownGaps = lines
    },
  }
}

function drawGaps(lines: readonly string[]): readonly HTMLElement[] {
  return [
    html('strong', {}, 'Part of the input was not read, and may change what this view shows.'),
    html('ul', {}, ...lines.map((line) => html('li', {}, line))),
  ]
}

function setCurrent(link: HTMLElement, isCurrent: boolean): void {
  if (isCurrent) link.setAttribute('aria-current', 'page')
  else link.removeAttribute('aria-current')
}

function drawLogo(): SVGElement {
  return svg(
    'svg',
    { class: 'mark', viewBox: '0 0 32 20', width: 32, height: 20, 'aria-hidden': 'true' },
    svg('path', { d: 'M5 14C13 14 12 6 27 6', class: 'mark-wire' }),
    svg('circle', { cx: 5, cy: 14, r: 4, class: 'mark-node' }),
    svg('circle', { cx: 27, cy: 6, r: 4, class: 'mark-node' }),
  )
}
