// The web UI's form for starting a trace, which simulates the path of traffic through the cluster. Its tabs are Explain
// (end to end), Name (a DNS query), Connection (a packet) and URL (an HTTP request). Each tab keeps its input while
// another is shown. The form emits `drafted` on an edit, `form-chosen` on a change of tab, and `asked` on submission.

import type { TraceKind } from '../engine/trace-request.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { readTyped } from '../view/read-typed.ts'
import { suggestions } from '../view/suggest.ts'
import { createCombobox } from './combobox.ts'
import { h } from './element.ts'
import {
  createConnectionFields,
  createExplainFields,
  createNameFields,
  createUrlFields,
  type MakeCombobox,
  type TraceFields,
} from './trace-fields.ts'

/** The form with its tabs. */
export interface TraceForm {
  readonly element: HTMLElement
  /** Updates the tabs and fields from the page state, without disturbing typing. */
  show(state: PageState): void
  /** Focuses the first field of the current tab. */
  focus(): void
}

// `key` is the tab's keyboard shortcut. This file only announces it, in `aria-keyshortcuts`.
const tabDefinitions: readonly { readonly value: TraceKind; readonly label: string; readonly key: string }[] = [
  { value: 'explain', label: 'Explain', key: 'e' },
  { value: 'name', label: 'Name', key: 'n' },
  { value: 'connection', label: 'Connection', key: 'c' },
  { value: 'url', label: 'URL', key: 'u' },
]

/** Creates the form. `state` returns the current page state, from which suggestions are taken. */
export function createTraceForm(state: () => PageState, emit: (event: PageEvent) => void): TraceForm {
  let kind: TraceKind = 'explain'
  const onChange = (): void => emit({ kind: 'drafted', traceRequest: fields[kind].read() })
  const combobox: MakeCombobox = (id, label, placeholder, isRequired = false) =>
    createCombobox({
      id: `ask-${id}`,
      label,
      placeholder,
      isRequired,
      all: () => {
        const { summary } = state()
        return summary === undefined ? [] : suggestions(summary, id)
      },
      onChange,
    })
  const fields: Readonly<Record<TraceKind, TraceFields>> = {
    explain: createExplainFields(combobox),
    name: createNameFields(combobox, onChange),
    connection: createConnectionFields(combobox, onChange),
    url: createUrlFields(combobox, onChange),
  }
  const onsubmit = (event: Event): void => {
    event.preventDefault()
    // If the first field contains a URL or `FROM → TO`, trace that, whichever tab is open. `readTyped` takes any other
    // text for a DNS name, so the kind `name` does not override the open tab.
    const typed = readTyped(fields[kind].first.value)
    const isOtherKind = typed !== undefined && typed.kind !== kind && typed.kind !== 'name'
    emit({ kind: 'asked', traceRequest: isOtherKind ? typed : fields[kind].read() })
  }
  const radios = tabDefinitions.map(({ value, key }) => {
    const onchange = (): void => emit({ kind: 'form-chosen', form: value })
    return h('input', { type: 'radio', name: 'ask-kind', value, 'aria-keyshortcuts': key, onchange })
  })
  const tabs = tabDefinitions.map(({ label }, at) => h('label', { class: 'tab' }, radios[at], h('span', {}, label)))
  const all = Object.values(fields).map(({ element }) => element)
  return {
    element: h(
      'section',
      { class: 'ask', 'aria-label': 'Trace' },
      h('fieldset', { class: 'tabs' }, h('legend', { class: 'unseen' }, 'What to trace'), ...tabs),
      h(
        'form',
        { class: 'ask-form', 'aria-label': 'Trace a path', onsubmit },
        ...all,
        h('button', { class: 'go', type: 'submit' }, 'Trace'),
      ),
    ),
    show: ({ form: wanted, drafts }) => {
      kind = wanted
      for (const [at, { value }] of tabDefinitions.entries()) {
        const { element, show } = fields[value]
        const radio = radios[at]
        if (radio !== undefined) radio.checked = value === wanted
        element.hidden = value !== wanted
        // Disable the fields of hidden tabs, so that their `required` attribute does not block submission.
        for (const input of element.querySelectorAll('input')) input.disabled = value !== wanted
        show(drafts)
      }
    },
    focus: () => {
      fields[kind].first.focus()
      fields[kind].first.select()
    },
  }
}
