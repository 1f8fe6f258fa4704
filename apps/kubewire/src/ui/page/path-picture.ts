// Draws the web UI's diagram of a trace, which is the path of one simulated request. Each step is a card (a button),
// placed over an SVG of the wires (connecting lines). A card or wire is "lit" if the request passes it. The arrow keys
// move between cards.
//
// `h` creates an HTML element, `s` creates an SVG element, and `styled` sets an element's CSS properties.

import type { Path } from '../path/path.ts'
import { type ArrowKey, cardTowards } from '../view/choose-card.ts'
import { layoutPath, type PathLayout, type PlacedCard, type PlacedWire } from '../view/layout-path.ts'
import { h, s, styled } from './element.ts'

/** The diagram of one trace. */
export interface PathPicture {
  readonly element: HTMLElement
  /** Redraws the diagram if its width has changed. */
  resize(): void
  /** Highlights the card with this ID as selected. */
  choose(card: string): void
}

/**
 * Creates the diagram, which is first drawn by `resize`. `onChoose` receives the ID of the card that the user selects.
 */
export function createPathPicture(path: Path, onChoose: (card: string) => void): PathPicture {
  const element = h('div', {
    class: path.isList ? 'picture is-list' : 'picture',
    role: 'group',
    'aria-label': 'Trace diagram',
  })
  let layout: PathLayout | undefined
  let chosen = ''
  let width = 0

  const markChosen = (): void => {
    const cards = [...element.querySelectorAll<HTMLButtonElement>('.card')]
    for (const card of cards) {
      const isChosen = card.dataset['id'] === chosen
      card.setAttribute('aria-pressed', String(isChosen))
      card.tabIndex = isChosen ? 0 : -1
    }
    // The diagram is a single Tab stop: the selected card, or else the first.
    if (!cards.some(({ tabIndex }) => tabIndex === 0) && cards[0] !== undefined) cards[0].tabIndex = 0
  }
  const onKey = (event: KeyboardEvent): void => {
    if (layout === undefined || !/^Arrow(?:Left|Right|Up|Down)$/.test(event.key)) return
    const id = (event.target as HTMLElement).dataset['id']
    if (id === undefined) return
    event.preventDefault()
    const next = cardTowards(layout, id, event.key as ArrowKey)
    element.querySelector<HTMLButtonElement>(`[data-id="${CSS.escape(next)}"]`)?.focus()
    if (next !== id) onChoose(next)
  }
  const draw = (): void => {
    width = element.clientWidth
    layout = layoutPath(path, width)
    const hadFocus = element.contains(document.activeElement)
    // A trace in list form has only cards, in the normal document flow. Otherwise cards are positioned over the wires.
    if (path.isList) element.replaceChildren(...layout.cards.map((placed) => drawCard(placed, onChoose)))
    else {
      element.classList.toggle('is-down', layout.flow === 'down')
      styled(element, { height: `${layout.height}px` })
      element.replaceChildren(
        drawWires(layout),
        ...layout.cards.map((placed) => positionCard(drawCard(placed, onChoose), placed)),
      )
    }
    markChosen()
    if (hadFocus) element.querySelector<HTMLButtonElement>('[tabindex="0"]')?.focus()
  }
  element.addEventListener('keydown', onKey)
  return {
    element,
    resize: () => {
      if (element.clientWidth !== width && element.clientWidth > 0) draw()
    },
    choose: (card) => {
      chosen = card
      markChosen()
    },
  }
}

/** Creates a card's button. `share` is the probability of reaching the card, such as `33.3%`. */
function drawCard({ card, share }: PlacedCard, onChoose: (card: string) => void): HTMLElement {
  const classes = [
    'card',
    `is-${card.kind}`,
    card.isLit ? 'is-lit' : 'is-dim',
    ...(card.tone === 'plain' ? [] : [`is-${card.tone}`]),
  ]
  return h(
    'button',
    {
      type: 'button',
      class: classes.join(' '),
      'data-id': card.id,
      title: [card.title, card.note].filter(Boolean).join('\n'),
      onclick: () => onChoose(card.id),
    },
    h('span', { class: 'card-label' }, card.label, share !== undefined && h('span', { class: 'card-share' }, share)),
    h('span', { class: 'card-title' }, card.title),
    card.note !== undefined && h('span', { class: 'card-note' }, card.note),
    !card.isLit && h('span', { class: 'unseen' }, '(not taken)'),
  )
}

function positionCard(button: HTMLElement, { card, x, y, width, height }: PlacedCard): HTMLElement {
  return styled(button, {
    left: `${x}px`,
    top: `${y}px`,
    width: `${width}px`,
    height: `${height}px`,
    // The stylesheet delays the animation by `--stage`, so the columns (`layer`) light up one after another.
    '--stage': String(card.layer),
  })
}

function drawWires({ width, height, wires }: PathLayout): SVGElement {
  return s(
    'svg',
    { class: 'wires', width, height, viewBox: `0 0 ${width} ${height}`, 'aria-hidden': 'true' },
    ...wires.map(drawWire),
  )
}

function drawWire({ line, isLit, layer }: PlacedWire): SVGElement {
  // `pathLength: 1` lets the stylesheet animate every lit wire with the same dash length, whatever its real length.
  const path = s('path', { d: line, class: isLit ? 'wire is-lit' : 'wire', pathLength: isLit ? 1 : undefined })
  return styled(path, { '--stage': String(layer) })
}
