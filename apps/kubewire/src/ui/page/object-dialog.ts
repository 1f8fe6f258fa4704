// The web UI's modal dialog that shows one object as YAML, with its lint findings.

import { printRef } from '@kubewire/kube-model'
import { buildFindingRows, rowsByObject } from '../view/finding-rows.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { html } from './element.ts'
import { drawFinding } from './findings-view.ts'

/** The dialog. `show` opens, fills or closes it according to the page state. */
export interface ObjectDialog {
  readonly element: HTMLElement
  show(state: PageState): void
}

/** Creates the dialog, initially closed. It calls `emit` when the user closes it, so that the page state can follow. */
export function createObjectDialog(emit: (event: PageEvent) => void): ObjectDialog {
  const title = html('h2', { id: 'object-title' })
  const findingList = html('ul', { class: 'findings' })
  const code = html('code', {})
  const text = html('pre', { class: 'yaml', tabindex: '0', 'aria-label': 'The object as YAML' }, code)
  const dismiss = (): void => {
    element.close()
    emit({ kind: 'object-closed' })
  }
  const close = html('button', { type: 'button', class: 'close', 'aria-label': 'Close', onclick: dismiss }, '✕')
  const element = html(
    'dialog',
    { class: 'object-dialog', 'aria-labelledby': 'object-title' },
    html('div', { class: 'dialog-head' }, title, close),
    findingList,
    text,
  )
  // The event `close` comes up to a frame later, and would close a dialog that was requested meanwhile.
  // Safari 18 has no `beforetoggle` on dialogs.
  element.addEventListener('cancel', dismiss)
  // A click whose target is the dialog element itself, not its content, is a click on the backdrop.
  element.addEventListener('click', (event) => event.target === element && dismiss())
  let shownObject: PageState['dialogObject']
  let shownFindings: PageState['findings']
  return {
    element,
    show: ({ dialogObject, findings }) => {
      if (dialogObject === shownObject && findings === shownFindings) return
      shownFindings = findings
      shownObject = dialogObject
      if (dialogObject === undefined) {
        if (element.open) element.close()
        return
      }
      title.textContent = printRef(dialogObject.ref)
      // The dialog shows only lint findings, so the second argument, the configuration problems, is empty.
      const rows = rowsByObject(buildFindingRows(findings ?? [], [])).get(printRef(dialogObject.ref)) ?? []
      // `undefined` omits each finding's button for opening the object, which is already open.
      findingList.replaceChildren(...rows.map((row) => drawFinding(row, undefined)))
      // The YAML arrives later, from a web worker. `show` is then called with a new `dialogObject`.
      code.textContent = dialogObject.text ?? '…'
      if (!element.open) element.showModal()
    },
  }
}
