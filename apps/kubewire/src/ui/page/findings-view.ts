// The web UI's Findings view: lint findings, the most severe first, followed by collapsed lists of assumptions and
// configuration problems. An assumption is a value that the input lacks and kubewire fills in, such as a cluster IP.

import type { ObjectRef } from '@kubewire/kube-model'
import { type Problem, printRef } from '@kubewire/kube-model'
import { type FindingRow, findingRows } from '../view/finding-rows.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { h } from './element.ts'
import { objectChip } from './object-chip.ts'

/** The view. `show` redraws it only if the findings have changed. */
export interface FindingsView {
  readonly element: HTMLElement
  show(state: PageState): void
}

const maxRows = 300

export function createFindingsView(emit: (event: PageEvent) => void): FindingsView {
  const body = h('div', {})
  const element = h('section', { class: 'view findings-view', 'aria-label': 'Findings' }, h('h1', {}, 'Findings'), body)
  const open = (ref: ObjectRef): void => emit({ kind: 'object-wanted', ref })
  // The findings on screen. `'nothing'` precedes the first draw, because `undefined` means that they are still awaited.
  let drawn: PageState['findings'] | 'nothing' = 'nothing'
  return {
    element,
    show: ({ findings, problems }) => {
      if (drawn === findings) return
      drawn = findings
      if (findings === undefined || problems === undefined) {
        body.replaceChildren(h('p', { class: 'waiting' }, 'Checking the objects …'))
        return
      }
      body.replaceChildren(
        // Pass no problems to `findingRows`, because they get their own lists below.
        ...drawRows(findingRows(findings, []), open),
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
    .map(({ object, message, fallback }) => h('li', {}, `${printRef(object)}: ${message}; ${fallback}`))
  return [h('details', {}, h('summary', {}, `${title} (${problems.length})`), h('ul', { class: 'quiet' }, ...items))]
}

function drawRows(rows: readonly FindingRow[], open: (ref: ObjectRef) => void): readonly HTMLElement[] {
  if (rows.length === 0) {
    const text = 'These objects pass every lint rule.'
    return [h('div', { class: 'empty' }, h('h2', {}, 'No findings'), h('p', {}, text))]
  }
  const list = h('ul', { class: 'findings' }, ...rows.slice(0, maxRows).map((row) => drawFinding(row, open)))
  if (rows.length <= maxRows) return [list]
  return [list, h('p', { class: 'quiet' }, `and ${rows.length - maxRows} more; kubewire lint prints them all`)]
}

/**
 * Draws one finding as a list item. If `open` is given, the item has a button that opens the object. The row's
 * `fallback` says what happens as a result, such as "the default of 60 s is used".
 */
export function drawFinding(row: FindingRow, open: ((ref: ObjectRef) => void) | undefined): HTMLElement {
  const { severity, message, fallback, object, path, code, fileLocation, suppression } = row
  return h(
    'li',
    { class: `finding is-${severity}${suppression === undefined ? '' : ' is-set-aside'}` },
    h('p', { class: 'finding-message' }, h('span', { class: 'severity' }, severity), ` ${message}`),
    fallback !== '' && h('p', { class: 'quiet' }, fallback),
    suppression !== undefined && h('p', { class: 'quiet' }, `suppressed ${suppression}`),
    h(
      'p',
      { class: 'finding-place' },
      open !== undefined && objectChip(object, open),
      path !== '' && h('code', {}, path),
      h('span', { class: 'quiet' }, [code, fileLocation].filter(Boolean).join(' · ')),
    ),
  )
}
