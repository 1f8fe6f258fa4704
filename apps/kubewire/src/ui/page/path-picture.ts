// Draws the web UI's diagram of a trace, which is the path of one simulated request. Each step is a card (a button),
// placed over an SVG of the wires (connecting lines). A card or wire is highlighted (CSS class `is-lit`) if the request
// passes it. The arrow keys move between cards.

import type { TraceDiagram } from '../path/path.ts'
import { type ArrowKey, nearestCardInDirection } from '../view/choose-card.ts'
import { type DiagramLayout, layoutDiagram, type PlacedCard, type PlacedWire } from '../view/layout-path.ts'
import { html, setStyles, svg } from './element.ts'

/** The diagram of one trace. */
export interface TracePicture {
  readonly element: HTMLElement
  /** Redraws the diagram if its width has changed. */
  resize(): void
  /** Highlights the card with this ID as selected. */
  selectCard(cardId: string): void
}

type OnSelectCard = (cardId: string, cause: 'click' | 'arrow') => void

/**
 * Creates the diagram, which is first drawn by `resize`. `onSelectCard` receives the ID of the card that the user
 * selects.
 */
export function createTracePicture(diagram: TraceDiagram, onSelectCard: OnSelectCard): TracePicture {
  const element = html('div', {
    class: diagram.isList ? 'picture is-list' : 'picture',
    role: 'group',
    'aria-label': 'Trace diagram',
  })
  let layout: DiagramLayout | undefined
  let selectedCardId = ''
  let width = 0

  const markSelectedCard = (): void => {
    const cards = [...element.querySelectorAll<HTMLButtonElement>('.card')]
    for (const card of cards) {
      const isSelected = card.dataset['id'] === selectedCardId
      card.setAttribute('aria-pressed', String(isSelected))
      card.tabIndex = isSelected ? 0 : -1
    }
    // The diagram is a single Tab stop: the selected card, or else the first.
    if (!cards.some(({ tabIndex }) => tabIndex === 0) && cards[0] !== undefined) cards[0].tabIndex = 0
  }
  const onKey = (event: KeyboardEvent): void => {
    if (layout === undefined || !/^Arrow(?:Left|Right|Up|Down)$/.test(event.key)) return
    const id = (event.target as HTMLElement).dataset['id']
    if (id === undefined) return
    event.preventDefault()
    const next = nearestCardInDirection(layout, id, event.key as ArrowKey)
    element.querySelector<HTMLButtonElement>(`[data-id="${CSS.escape(next)}"]`)?.focus()
    if (next !== id) onSelectCard(next, 'arrow')
  }
  const draw = (): void => {
    width = element.clientWidth
    layout = layoutDiagram(diagram, width)
    const hadFocus = element.contains(document.activeElement)
    // A trace in list form has only cards, in the normal document flow. Otherwise cards are positioned over the wires.
    if (diagram.isList) element.replaceChildren(...layout.cards.map((placed) => drawCard(placed, onSelectCard)))
    else {
      element.classList.toggle('is-down', layout.flow === 'down')
      layout = layoutDiagram(diagram, width, measureCards(element, layout))
      setStyles(element, { height: `${layout.height}px` })
      element.replaceChildren(
        drawWires(layout),
        ...layout.cards.map((placed) => positionCard(drawCard(placed, onSelectCard), placed)),
      )
    }
    markSelectedCard()
    if (hadFocus) element.querySelector<HTMLButtonElement>('[tabindex="0"]')?.focus()
  }
  element.addEventListener('keydown', onKey)
  return {
    element,
    resize: () => {
      if (element.clientWidth !== width && element.clientWidth > 0) draw()
    },
    selectCard: (cardId) => {
      selectedCardId = cardId
      markSelectedCard()
    },
  }
}

/** Creates a card's button. `probabilityLabel` is the probability of reaching the card, such as `33.3%`. */
function drawCard({ card, probabilityLabel }: PlacedCard, onSelectCard: OnSelectCard): HTMLElement {
  const classes = [
    'card',
    `is-${card.kind}`,
    card.isHighlighted ? 'is-lit' : 'is-dim',
    ...(card.tone === 'plain' ? [] : [`is-${card.tone}`]),
  ]
  return html(
    'button',
    {
      type: 'button',
      class: classes.join(' '),
      'data-id': card.id,
      title: [card.title, card.note].filter(Boolean).join('\n'),
      onclick: () => onSelectCard(card.id, 'click'),
    },
    html(
      'span',
      { class: 'card-label' },
      card.label,
      probabilityLabel !== undefined && html('span', { class: 'card-share' }, probabilityLabel),
    ),
    html('span', { class: 'card-title' }, card.title),
    card.note !== undefined && html('span', { class: 'card-note' }, card.note),
    !card.isHighlighted && html('span', { class: 'unseen' }, '(not taken)'),
  )
}

/** Draws the cards at their widths, and returns the height that each then needs. */
function measureCards(container: HTMLElement, { cards }: DiagramLayout): ReadonlyMap<string, number> {
  const buttons = cards.map((placed) =>
    setStyles(
      drawCard(placed, () => {}),
      { width: `${placed.width}px` },
    ),
  )
  container.replaceChildren(...buttons)
  return new Map(cards.map(({ card }, at) => [card.id, buttons[at]?.offsetHeight ?? 0]))
}

function positionCard(button: HTMLElement, { card, x, y, width, height }: PlacedCard): HTMLElement {
  return setStyles(button, {
    left: `${x}px`,
    top: `${y}px`,
    width: `${width}px`,
    height: `${height}px`,
    // The stylesheet delays the animation by `--stage`, so the columns are highlighted one after another.
    '--stage': String(card.column),
  })
}

function drawWires({ width, height, wires }: DiagramLayout): SVGElement {
  return svg(
    'svg',
    { class: 'wires', width, height, viewBox: `0 0 ${width} ${height}`, 'aria-hidden': 'true' },
    ...wires.map(drawWire),
  )
}

function drawWire({ svgPath, isHighlighted, endColumn }: PlacedWire): SVGElement {
  // `pathLength: 1` lets the stylesheet animate every highlighted wire with the same dash length, whatever its real
  // length.
  const path = svg('path', {
    d: svgPath,
    class: isHighlighted ? 'wire is-lit' : 'wire',
    pathLength: isHighlighted ? 1 : undefined,
  })
  return setStyles(path, { '--stage': String(endColumn) })
}
