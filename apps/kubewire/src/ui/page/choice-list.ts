// The drop-down list of suggestions under a text field. combobox.ts opens it and moves the selection with the arrow
// keys.

import type { Suggestion } from '../view/suggest.ts'
import { html } from './element.ts'

/** The index that means that no choice is highlighted. It comes directly before the first choice. */
const noChoice = -1

export interface ChoiceList {
  readonly element: HTMLElement
  isOpen(): boolean
  open(choices: readonly Suggestion[]): void
  close(): void
  /**
   * Highlights the next or previous choice. Moving past either end highlights none, and one more step in that direction
   * wraps around to the other end.
   */
  move(step: 1 | -1): void
  /** Returns the highlighted choice. */
  highlighted(): Suggestion | undefined
}

/**
 * Creates the list for `input`, and keeps the ARIA attributes of `input` up to date. `accept` is called when a choice
 * is clicked.
 */
export function createChoiceList(
  input: HTMLInputElement,
  id: string,
  label: string,
  accept: (choice: Suggestion) => void,
): ChoiceList {
  const element = html('ul', { id, role: 'listbox', class: 'choices', 'aria-label': label, hidden: true })
  let choices: readonly Suggestion[] = []
  let active = noChoice
  const highlight = (next: number): void => {
    active = next
    for (const [at, option] of [...element.children].entries()) {
      option.setAttribute('aria-selected', String(at === active))
      if (at === active) option.scrollIntoView({ block: 'nearest' })
    }
    if (active === noChoice) input.removeAttribute('aria-activedescendant')
    else input.setAttribute('aria-activedescendant', `${id}-${active}`)
  }
  const show = (isOpen: boolean): void => {
    element.hidden = !isOpen
    input.setAttribute('aria-expanded', String(isOpen))
    highlight(noChoice)
  }
  return {
    element,
    isOpen: () => !element.hidden,
    open: (next) => {
      choices = next
      element.replaceChildren(...choices.map((choice, at) => drawChoice(choice, `${id}-${at}`, accept)))
      show(choices.length > 0)
    },
    close: () => show(false),
    move: (step) => {
      const next = active + step
      if (next >= choices.length) highlight(noChoice)
      else highlight(next < noChoice ? choices.length - 1 : next)
    },
    highlighted: () => choices[active],
  }
}

function drawChoice(choice: Suggestion, id: string, accept: (choice: Suggestion) => void): HTMLElement {
  // Use `pointerdown`, because before a `click` the field would lose focus and close the list.
  const onpointerdown = (event: PointerEvent): void => {
    event.preventDefault()
    accept(choice)
  }
  return html(
    'li',
    { id, role: 'option', 'aria-selected': 'false', onpointerdown },
    html('span', { class: 'choice' }, choice.value),
    html('span', { class: 'hint' }, choice.hint),
  )
}
