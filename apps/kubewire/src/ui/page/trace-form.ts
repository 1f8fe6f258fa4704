// The web UI's form for starting a trace, which simulates the path of traffic through the cluster. Its tabs are Explain
// (end to end), Name (a DNS query), Connection (a packet) and URL (an HTTP request). Each tab keeps its input while
// another is shown. The form emits `drafted` on an edit, `form-chosen` on a change of tab, and `asked` on submission.

import type { TraceKind } from '../engine/trace-request.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { parseTraceRequest } from '../view/read-typed.ts'
import { listSuggestions } from '../view/suggest.ts'
import { createCombobox } from './combobox.ts'
import { html } from './element.ts'
import {
  createDnsFields,
  createExplainFields,
  createHttpFields,
  createPacketFields,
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
      allSuggestions: () => {
        const { summary } = state()
        return summary === undefined ? [] : listSuggestions(summary, id)
      },
      onChange,
    })
  const fields: Readonly<Record<TraceKind, TraceFields>> = {
    explain: createExplainFields(combobox, onChange),
    name: createDnsFields(combobox, onChange),
    connection: createPacketFields(combobox, onChange),
    url: createHttpFields(combobox, onChange),
  }
  const onsubmit = (event: Event): void => {
    event.preventDefault()
    // If the first field contains a URL or `FROM → TO`, trace that, whichever tab is open. `parseTraceRequest` takes
    // any other text for a DNS name, so the kind `name` does not override the open tab.
    const typedRequest = parseTraceRequest(fields[kind].firstInput.value)
    const isOtherKind = typedRequest !== undefined && typedRequest.kind !== kind && typedRequest.kind !== 'name'
    emit({ kind: 'asked', traceRequest: isOtherKind ? typedRequest : fields[kind].read() })
  }
  const radios = tabDefinitions.map(({ value, key }) => {
    const onchange = (): void => emit({ kind: 'form-chosen', formTab: value })
    return html('input', { type: 'radio', name: 'ask-kind', value, 'aria-keyshortcuts': key, onchange })
  })
  const tabs = tabDefinitions.map(({ label }, at) =>
    html('label', { class: 'tab' }, radios[at], html('span', {}, label)),
  )
  const all = Object.values(fields).map(({ element }) => element)
  return {
    element: html(
      'section',
      { class: 'ask', 'aria-label': 'Trace' },
      html('fieldset', { class: 'tabs' }, html('legend', { class: 'unseen' }, 'What to trace'), ...tabs),
      html(
        'form',
        { class: 'ask-form', 'aria-label': 'Trace a path', onsubmit },
        ...all,
        html('button', { class: 'go', type: 'submit' }, 'Trace'),
      ),
    ),
    show: ({ formTab: selectedTab, drafts }) => {
      kind = selectedTab
      for (const [at, { value }] of tabDefinitions.entries()) {
        const { element, show } = fields[value]
        const radio = radios[at]
        if (radio !== undefined) radio.checked = value === selectedTab
        element.hidden = value !== selectedTab
        // Disable the fields of hidden tabs, so that their `required` attribute does not block submission.
        for (const input of element.querySelectorAll('input')) input.disabled = value !== selectedTab
        show(drafts)
      }
    },
    focus: () => {
      fields[kind].firstInput.focus()
      fields[kind].firstInput.select()
    },
  }
}
