// A "chip" in the web UI: a small button with an object's kind and name, which opens the object.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { html } from './element.ts'

/** Returns a paragraph of chips, or an empty array if there are no objects. */
export function drawObjectChips(
  refs: readonly ObjectRef[],
  openObject: (ref: ObjectRef) => void,
): readonly HTMLElement[] {
  if (refs.length === 0) return []
  return [html('p', { class: 'chips' }, ...refs.map((ref) => drawObjectChip(ref, openObject)))]
}

export function drawObjectChip(ref: ObjectRef, openObject: (ref: ObjectRef) => void): HTMLElement {
  const key = ref.namespace === undefined ? ref.name : `${ref.namespace}/${ref.name}`
  // A problem that concerns a whole file names that file in place of an object.
  if (ref.kind === 'File') return html('code', {}, key)
  return html(
    'button',
    { type: 'button', class: 'chip', 'aria-label': `Show ${printRef(ref)}`, onclick: () => openObject(ref) },
    html('span', { class: 'chip-kind' }, ref.kind),
    ' ',
    html('span', { class: 'chip-name' }, key),
  )
}
