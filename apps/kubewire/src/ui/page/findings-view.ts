// The web UI's Findings view: lint findings, the most severe first, followed by collapsed lists of assumptions and
// configuration problems. An assumption is a value that the input lacks and kubewire fills in, such as a cluster IP.

import type { ObjectRef } from '@kubewire/kube-model'
import { type Problem, printRef } from '@kubewire/kube-model'
import { buildFindingRows, type FindingRow } from '../view/finding-rows.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { html } from './element.ts'
import { drawObjectChip } from './object-chip.ts'

/** The view. `show` redraws it only if the findings have changed. */
export interface FindingsView {
  readonly element: HTMLElement
  show(state: PageState): void
}

const maxRows = 300

export function createFindingsView(emit: (event: PageEvent) => void): FindingsView {
  const body = html('div', {})
  const element = html(
    'section',
    { class: 'view findings-view', 'aria-label': 'Findings' },
    html('h1', {}, 'Findings'),
    body,
  )
  const openObject = (ref: ObjectRef): void => emit({ kind: 'object-wanted', ref })
  // The findings on screen. `'nothing'` precedes the first draw, because `undefined` means that they are still awaited.
  let drawnFindings: PageState['findings'] | 'nothing' = 'nothing'
  return {
    element,
    show: ({ findings, problems }) => {
      if (drawnFindings === findings) return
      drawnFindings = findings
      if (findings === undefined || problems === undefined) {
        body.replaceChildren(html('p', { class: 'waiting' }, 'Checking the objects …'))
        return
      }
      body.replaceChildren(
        // Pass no problems to `buildFindingRows`, because they get their own lists below.
        ...drawRows(buildFindingRows(findings, []), openObject),
        ...drawCollapsed('Assumptions', problems.filter(isAssumption)),
        ...drawCollapsed(
          'Configuration problems',
          problems.filter((problem) => !isAssumption(problem)),
        ),
      )
    },
  }
}

function isAssumption({ code }: Problem): boolean {
  return code.startsWith('CLI_ASSUMED_')
}

function drawCollapsed(title: string, problems: readonly Problem[]): readonly HTMLElement[] {
  if (problems.length === 0) return []
  const items = problems
    .slice(0, maxRows)
    .map(({ object, message, fallback }) => html('li', {}, `${printRef(object)}: ${message}; ${fallback}`))
  return [
    html('details', {}, html('summary', {}, `${title} (${problems.length})`), html('ul', { class: 'quiet' }, ...items)),
  ]
}

function drawRows(rows: readonly FindingRow[], openObject: (ref: ObjectRef) => void): readonly HTMLElement[] {
  if (rows.length === 0) {
    const text = 'These objects pass every lint rule.'
    return [html('div', { class: 'empty' }, html('h2', {}, 'No findings'), html('p', {}, text))]
  }
  const list = html('ul', { class: 'findings' }, ...rows.slice(0, maxRows).map((row) => drawFinding(row, openObject)))
  if (rows.length <= maxRows) return [list]
  return [list, html('p', { class: 'quiet' }, `and ${rows.length - maxRows} more; kubewire lint prints them all`)]
}

/**
 * Draws one finding as a list item. If `openObject` is given, the item has a button that opens the object. The row's
 * `consequence` says what happens as a result, such as "the default of 60 s is used".
 */
export function drawFinding(row: FindingRow, openObject: ((ref: ObjectRef) => void) | undefined): HTMLElement {
  const { severity, message, consequence, object, fieldPath, code, fileLocation, suppression } = row
  return html(
    'li',
    { class: `finding is-${severity}${suppression === undefined ? '' : ' is-set-aside'}` },
    html('p', { class: 'finding-message' }, html('span', { class: 'severity' }, severity), ` ${message}`),
    consequence !== '' && html('p', { class: 'quiet' }, consequence),
    suppression !== undefined && html('p', { class: 'quiet' }, `suppressed ${suppression}`),
    html(
      'p',
      { class: 'finding-place' },
      openObject !== undefined && drawObjectChip(object, openObject),
      fieldPath !== '' && html('code', {}, fieldPath),
      html('span', { class: 'quiet' }, [code, fileLocation].filter(Boolean).join(' · ')),
    ),
  )
}
