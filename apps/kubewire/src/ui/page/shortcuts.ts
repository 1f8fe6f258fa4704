// The web UI's single-key shortcuts. They are inactive while a dialog is open, or while a form field other than a radio
// button has the focus. `h(tag, attributes, ...children)` creates an HTML element.

import { h } from './element.ts'

/** A shortcut. `meaning` is its description in the help dialog. */
export interface Shortcut {
  readonly key: string
  readonly meaning: string
  readonly run: () => void
}

/** Registers the shortcuts, and returns the help dialog that `?` opens. */
export function createShortcuts(shortcuts: readonly Shortcut[]): HTMLDialogElement {
  const close = h(
    'button',
    { type: 'button', class: 'close', 'aria-label': 'Close', onclick: () => dialog.close() },
    '✕',
  )
  const all = [...shortcuts, { key: '?', meaning: 'show keyboard shortcuts', run: () => dialog.showModal() }]
  // The trace diagram handles the arrow keys itself. They are only listed in the help.
  const arrows = { key: '← ↑ ↓ →', meaning: 'move between the steps of a trace' }
  const dialog = h(
    'dialog',
    { class: 'keys-dialog', 'aria-labelledby': 'keys-title' },
    h('div', { class: 'dialog-head' }, h('h2', { id: 'keys-title' }, 'Keys'), close),
    h(
      'dl',
      {},
      ...[...all, arrows].flatMap(({ key, meaning }) => [h('dt', {}, h('kbd', {}, key)), h('dd', {}, meaning)]),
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
