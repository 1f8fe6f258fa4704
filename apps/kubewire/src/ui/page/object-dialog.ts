// The web UI's modal dialog that shows one object as YAML, with its lint findings.

import { printRef } from '@kubewire/kube-model'
import { findingRows, rowsByObject } from '../view/finding-rows.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { h } from './element.ts'
import { drawFinding } from './findings-view.ts'

/** The dialog. `show` opens, fills or closes it according to the page state. */
export interface ObjectDialog {
  readonly element: HTMLElement
  show(state: PageState): void
}

/** Creates the dialog, initially closed. It calls `emit` whenever it closes, so that the page state can follow. */
export function createObjectDialog(emit: (event: PageEvent) => void): ObjectDialog {
  const title = h('h2', { id: 'object-title' })
  const findingList = h('ul', { class: 'findings' })
  const code = h('code', {})
  const text = h('pre', { class: 'yaml', tabindex: '0', 'aria-label': 'The object as YAML' }, code)
  const close = h(
    'button',
    { type: 'button', class: 'close', 'aria-label': 'Close', onclick: () => element.close() },
    '✕',
  )
  const element = h(
    'dialog',
    { class: 'object-dialog', 'aria-labelledby': 'object-title' },
    h('div', { class: 'dialog-head' }, title, close),
    findingList,
    text,
  )
  element.addEventListener('close', () => emit({ kind: 'object-closed' }))
  // A click whose target is the dialog element itself, not its content, is a click on the backdrop.
  element.addEventListener('click', (event) => event.target === element && element.close())
  let shownObject: PageState['object']
  return {
    element,
    show: ({ object, findings = [] }) => {
      if (object === shownObject) return
      shownObject = object
      if (object === undefined) {
        if (element.open) element.close()
        return
      }
      title.textContent = printRef(object.ref)
      // Select this object's lint findings. The empty list leaves out the other problems that `findingRows` can show.
      const rows = rowsByObject(findingRows(findings, [])).get(printRef(object.ref)) ?? []
      // `undefined` omits each finding's button for opening the object, which is already open.
      findingList.replaceChildren(...rows.map((row) => drawFinding(row, undefined)))
      // The YAML arrives later, from a web worker. `show` is then called with a new `object`.
      code.textContent = object.text ?? '…'
      if (!element.open) element.showModal()
    },
  }
}
