// The web UI's single-key shortcuts. They are inactive while a dialog is open, or while a form field other than a radio
// button has the focus.

import { html } from './element.ts'

/** A shortcut. The help dialog shows its `description`. */
export interface Shortcut {
  readonly key: string
  readonly description: string
  readonly run: () => void
}

/** Registers the shortcuts, and returns the help dialog that `?` opens. */
export function createShortcuts(shortcuts: readonly Shortcut[]): HTMLDialogElement {
  const close = html(
    'button',
    { type: 'button', class: 'close', 'aria-label': 'Close', onclick: () => dialog.close() },
    '✕',
  )
  const all = [...shortcuts, { key: '?', description: 'show keyboard shortcuts', run: () => dialog.showModal() }]
  // The trace diagram handles the arrow keys itself. They are only listed in the help.
  const arrows = { key: '← ↑ ↓ →', description: 'move between the steps of a trace' }
  const dialog = html(
    'dialog',
    { class: 'keys-dialog', 'aria-labelledby': 'keys-title' },
    html('div', { class: 'dialog-head' }, html('h2', { id: 'keys-title' }, 'Keys'), close),
    html(
      'dl',
      {},
      ...[...all, arrows].flatMap(({ key, description }) => [
        html('dt', {}, html('kbd', {}, key)),
        html('dd', {}, description),
      ]),
    ),
  )
  // A click on the backdrop has the dialog itself as its target, and closes it.
  dialog.addEventListener('click', (event) => event.target === dialog && dialog.close())
  document.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target)) return
    if (document.querySelector('dialog[open]') !== null) return
    const shortcut = all.find(({ key }) => key === event.key)
    if (shortcut === undefined) return
    event.preventDefault()
    shortcut.run()
  })
  return dialog
}

function isTyping(target: EventTarget | null): boolean {
  if (target instanceof HTMLInputElement) return target.type !== 'radio'
  return target instanceof HTMLSelectElement || target instanceof HTMLTextAreaElement
}
