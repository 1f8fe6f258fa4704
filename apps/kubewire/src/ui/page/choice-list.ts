// The drop-down list of suggestions under a text field. combobox.ts opens it and moves the selection with the arrow
// keys.

import type { Suggestion } from '../view/suggest.ts'
import { h } from './element.ts'

export interface ChoiceList {
  readonly element: HTMLElement
  isOpen(): boolean
  open(choices: readonly Suggestion[]): void
  close(): void
  /** Highlights the next or previous choice. Moving past either end highlights none. */
  move(step: 1 | -1): void
  /** Returns the highlighted choice. */
  marked(): Suggestion | undefined
}

/**
 * Creates the list for `input`, and keeps the ARIA attributes of `input` up to date. `take` is called when a choice is
 * clicked.
 */
export function createChoiceList(
  input: HTMLInputElement,
  id: string,
  label: string,
  take: (choice: Suggestion) => void,
): ChoiceList {
  const element = h('ul', { id, role: 'listbox', class: 'choices', 'aria-label': label, hidden: true })
  let choices: readonly Suggestion[] = []
  let active = -1
  const mark = (next: number): void => {
    active = next
    for (const [at, option] of [...element.children].entries()) {
      option.setAttribute('aria-selected', String(at === active))
      if (at === active) option.scrollIntoView({ block: 'nearest' })
    }
    if (active < 0) input.removeAttribute('aria-activedescendant')
    else input.setAttribute('aria-activedescendant', `${id}-${active}`)
  }
  const show = (isOpen: boolean): void => {
    element.hidden = !isOpen
    input.setAttribute('aria-expanded', String(isOpen))
    mark(-1)
  }
  return {
    element,
    isOpen: () => !element.hidden,
    open: (next) => {
      choices = next
      element.replaceChildren(...choices.map((choice, at) => drawChoice(choice, `${id}-${at}`, take)))
      show(choices.length > 0)
    },
    close: () => show(false),
    // Cycle through the choices plus one extra position, -1, which is the text field itself.
    move: (step) => mark(((active + 1 + step + choices.length + 1) % (choices.length + 1)) - 1),
    marked: () => choices[active],
  }
}

function drawChoice(choice: Suggestion, id: string, take: (choice: Suggestion) => void): HTMLElement {
  // Use `pointerdown`, because before a `click` the field would lose focus and close the list.
  const onpointerdown = (event: PointerEvent): void => {
    event.preventDefault()
    take(choice)
  }
  return h(
    'li',
    { id, role: 'option', 'aria-selected': 'false', onpointerdown },
    h('span', { class: 'choice' }, choice.value),
    h('span', { class: 'hint' }, choice.hint),
  )
}
