// A text field with suggestions for the web UI's forms (WAI-ARIA combobox with list autocomplete). The arrow keys
// highlight a suggestion, Enter accepts it, and Escape closes the list. Text that matches no suggestion is also valid.

import { matchSuggestions, type Suggestion } from '../view/suggest.ts'
import { createChoiceList } from './choice-list.ts'
import { html } from './element.ts'

/** A text field with its label and list. */
export interface Combobox {
  readonly element: HTMLElement
  readonly input: HTMLInputElement
}

export interface ComboboxOptions {
  readonly id: string
  readonly label: string
  readonly placeholder: string
  readonly isRequired?: boolean
  /** Returns all current suggestions, before they are filtered by the typed text. */
  readonly allSuggestions: () => readonly Suggestion[]
  /** Called after the user edits the text or accepts a suggestion. */
  readonly onChange: () => void
}

export function createCombobox({
  id,
  label,
  placeholder,
  isRequired,
  allSuggestions,
  onChange,
}: ComboboxOptions): Combobox {
  const input = html('input', {
    id,
    type: 'text',
    role: 'combobox',
    placeholder,
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: 'false',
    required: isRequired,
    'aria-autocomplete': 'list',
    'aria-expanded': 'false',
    'aria-controls': `${id}-list`,
  })
  const accept = (choice: Suggestion): void => {
    input.value = choice.value
    list.close()
    onChange()
  }
  const list = createChoiceList(input, `${id}-list`, `${label}: suggestions`, accept)
  const open = (): void => {
    const choices = matchSuggestions(allSuggestions(), input.value)
    // Offer nothing if the only match is the text that the field already has.
    const isAlreadyTyped = choices.length === 1 && choices[0]?.value === input.value
    list.open(isAlreadyTyped ? [] : choices)
  }
  const onKey = (event: KeyboardEvent): void => {
    const choice = list.highlighted()
    if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
      event.preventDefault()
      if (list.isOpen()) list.move(event.key === 'ArrowDown' ? 1 : -1)
      else open()
    } else if (event.key === 'Enter' && list.isOpen() && choice !== undefined) {
      event.preventDefault()
      accept(choice)
    } else if (event.key === 'Enter') {
      list.close()
    } else if (event.key === 'Escape' && list.isOpen()) {
      event.stopPropagation()
      list.close()
    }
  }
  input.addEventListener('input', () => {
    open()
    onChange()
  })
  input.addEventListener('keydown', onKey)
  input.addEventListener('click', () => {
    if (!list.isOpen()) open()
  })
  input.addEventListener('blur', () => list.close())
  return { element: html('div', { class: 'field' }, html('label', { for: id }, label), input, list.element), input }
}
