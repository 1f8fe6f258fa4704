// The web UI's view of a trace, which is the simulated path of a DNS query, connection or HTTP request. It shows the
// verdict, the diagram, the details of the selected card (a box in the diagram), and all steps as text.
//
// The kind of `traceState` is `asking` while a trace runs, `answered` with its result, or `refused` if the request
// cannot be traced. An `Explanation` is one step: `where` it happens, `what` happens, `why`, and its nested steps.

import { type Explanation, type ObjectRef, printPercent } from '@kubewire/kube-model'
import type { ClusterSummary } from '../engine/summarize-cluster.ts'
import type { Card, CardLine, TraceResult } from '../path/path.ts'
import { printFragment } from '../view/address.ts'
import { defaultSelectedCard } from '../view/choose-card.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { buildSampleTraces, type SampleTrace } from '../view/sample-traces.ts'
import { html } from './element.ts'
import { drawObjectChips } from './object-chip.ts'
import { createTracePicture, type TracePicture } from './path-picture.ts'

/** The view. `show` redraws the diagram only if the result has changed. */
export interface TraceView {
  readonly element: HTMLElement
  show(state: PageState): void
}

export function createTraceView(emit: (event: PageEvent) => void): TraceView {
  const verdict = html('div', { class: 'verdict', role: 'status', 'aria-live': 'polite' })
  const diagramContainer = html('div', { class: 'stage' })
  const inspector = html('section', { class: 'panel inspector', 'aria-label': 'Selected step' })
  const steps = html('section', { class: 'panel steps', 'aria-label': 'All steps' })
  const details = html('div', { class: 'details' }, inspector, steps)
  const element = html('section', { class: 'view path-view', 'aria-label': 'Path' }, verdict, diagramContainer, details)
  const openObject = (ref: ObjectRef): void => emit({ kind: 'object-wanted', ref })
  let picture: TracePicture | undefined
  let drawnResult: TraceResult | undefined
  let drawnCard: Card | undefined
  new ResizeObserver(() => picture?.resize()).observe(diagramContainer)

  const drawResult = (result: TraceResult): void => {
    drawnResult = result
    picture = createTracePicture(result.diagram, (selectedCardId, cause) => {
      emit({ kind: 'card-chosen', selectedCardId })
      // The details are drawn in the next frame. The arrow keys do not scroll, so that the focus stays in sight.
      if (cause === 'click') requestAnimationFrame(() => inspector.scrollIntoView({ block: 'nearest' }))
    })
    diagramContainer.replaceChildren(picture.element)
    // A diagram in list form already shows the text of every step.
    steps.hidden = result.diagram.isList === true
    element.classList.toggle('has-list', steps.hidden)
    steps.replaceChildren(html('h2', {}, 'All steps'), drawSteps([result.explanation], openObject))
  }
  return {
    element,
    show: ({ traceState, selectedCardId, currentRequest, summary }) => {
      element.classList.toggle('is-asking', traceState.kind === 'asking')
      const result = visibleResult(traceState)
      if (result === undefined) {
        picture = undefined
        drawnResult = undefined
        diagramContainer.replaceChildren()
        details.hidden = true
        if (traceState.kind === 'refused') verdict.replaceChildren(...drawTraceError(traceState.message, summary))
        else verdict.replaceChildren(html('p', { class: 'waiting' }, currentRequest === undefined ? '' : 'Tracing …'))
        return
      }
      details.hidden = false
      if (result !== drawnResult) {
        verdict.replaceChildren(...drawVerdict(result))
        drawResult(result)
      }
      const selectedCard =
        result.diagram.cards.find(({ id }) => id === selectedCardId) ?? defaultSelectedCard(result.diagram)
      picture?.selectCard(selectedCard?.id ?? '')
      picture?.resize()
      inspector.hidden = selectedCard === undefined
      if (selectedCard === drawnCard) return
      drawnCard = selectedCard
      inspector.replaceChildren(...(selectedCard === undefined ? [] : drawCardDetails(selectedCard, openObject)))
    },
  }
}

/** Returns the result to display. While a trace is running, that is the previous result, if any. */
function visibleResult(state: PageState['traceState']): TraceResult | undefined {
  if (state.kind === 'answered') return state.result
  return state.kind === 'asking' ? state.previousResult : undefined
}

const toneSymbols = { good: '✓', bad: '✕', plain: '→' } as const
const toneLabels = { good: 'Succeeded', bad: 'Failed', plain: 'Result' } as const

function drawVerdict({ tone, headline, remarks, assumptions = [] }: TraceResult): readonly HTMLElement[] {
  return [
    html(
      'div',
      { class: `verdict-line is-${tone}` },
      html('span', { class: 'verdict-mark', role: 'img', 'aria-label': toneLabels[tone] }, toneSymbols[tone]),
      html('h1', {}, headline),
    ),
    ...(remarks.length === 0
      ? []
      : [html('ul', { class: 'remarks' }, ...remarks.map((remark) => html('li', {}, remark)))]),
    ...(assumptions.length === 0 ? [] : [drawAssumptions(assumptions)]),
  ]
}

/** Lists what the simulation had to assume for the connection to succeed, each with a command that checks it. */
function drawAssumptions(assumptions: NonNullable<TraceResult['assumptions']>): HTMLElement {
  return html(
    'details',
    { class: 'assumptions' },
    html('summary', {}, 'Nothing was sent. It still fails unless …'),
    html('ul', {}, ...assumptions.map(({ what, check }) => html('li', {}, what, html('code', {}, check)))),
  )
}

function drawTraceError(message: string, summary: ClusterSummary | undefined): readonly HTMLElement[] {
  const samples = summary === undefined ? [] : buildSampleTraces(summary)
  return [
    html(
      'div',
      { class: 'verdict-line is-bad' },
      html('span', { class: 'verdict-mark', 'aria-hidden': 'true' }, '?'),
      html('h1', {}, 'This cannot be traced'),
    ),
    html('p', { class: 'refusal', role: 'alert' }, message),
    ...(samples.length === 0 ? [] : [html('p', { class: 'samples-head' }, 'Example traces')]),
    html('ul', { class: 'samples' }, ...samples.map(drawSample)),
  ]
}

function drawSample({ text, traceRequest }: SampleTrace): HTMLElement {
  return html(
    'li',
    {},
    html('a', { class: 'way', href: printFragment({ view: 'path', traceRequest, selectedCardId: '' }) }, text),
  )
}

function drawCardDetails(card: Card, openObject: (ref: ObjectRef) => void): readonly HTMLElement[] {
  return [
    html('p', { class: 'eyebrow' }, card.detailLabel ?? card.label),
    // A hop is one step of an end-to-end trace. Its title would repeat the button that `drawObjectChips` draws for its
    // Kubernetes object, and its card in the diagram already shows the whole note, so both are omitted.
    ...(card.isHop ? [] : [html('h2', { class: 'mono' }, card.title)]),
    ...(card.isHop || card.note === undefined ? [] : [html('p', { class: 'quiet' }, card.note)]),
    ...drawObjectChips(card.objects, openObject),
    ...(card.detailLines.length === 0 ? [] : [html('ol', { class: 'lines' }, ...card.detailLines.map(drawLine))]),
  ]
}

/** Draws one line of a card's details, such as an nginx directive. */
function drawLine({ text, note, isHighlighted }: CardLine): HTMLElement {
  return html(
    'li',
    { class: isHighlighted ? 'line is-lit' : 'line' },
    html('code', {}, text),
    note !== undefined && html('span', { class: 'line-note' }, note),
  )
}

function drawSteps(steps: readonly Explanation[], openObject: (ref: ObjectRef) => void): HTMLElement {
  // Expand only the first step that has nested steps, because the others are mostly similar alternatives.
  const firstBranch = steps.findIndex(({ steps: inner = [] }) => inner.length > 0)
  const items = steps.map((step, at) => drawStep(step, at === firstBranch, openObject))
  return html('ol', { class: 'step-list' }, ...items)
}

function drawStep(step: Explanation, isOpen: boolean, openObject: (ref: ObjectRef) => void): HTMLElement {
  const { origin = [], steps = [] } = step
  if (steps.length === 0) return html('li', {}, drawStepText(step), ...drawObjectChips(origin, openObject))
  return html(
    'li',
    {},
    html(
      'details',
      { open: isOpen },
      html('summary', {}, drawStepText(step)),
      ...drawObjectChips(origin, openObject),
      drawSteps(steps, openObject),
    ),
  )
}

function drawStepText({ where, what, why, changed, probability = 1 }: Explanation): HTMLElement {
  return html(
    'span',
    { class: 'step' },
    html('span', { class: 'step-where' }, where),
    ' ',
    html('span', { class: 'step-what' }, what),
    probability < 1 && html('span', { class: 'step-chance' }, printPercent(probability)),
    changed !== undefined && html('span', { class: 'step-changed' }, changed),
    why !== undefined && html('span', { class: 'step-why' }, `because ${why}`),
  )
}
