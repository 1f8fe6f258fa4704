// The web UI's view of a trace, which is the simulated path of a DNS query, connection or HTTP request. It shows the
// verdict, the diagram, the details of the selected card (a box in the diagram), and all steps as text. `h` creates an
// HTML element, and skips children that are `false`.
//
// The state's `answer` is `asking` while a trace runs, `answered` with its result, or `refused` if the request cannot
// be traced. An `Explanation` is one step: `where` it happens, `what` happens, `why`, and its nested steps.

import { type Explanation, type ObjectRef, printPercent } from '@kubewire/kube-model'
import type { ClusterSummary } from '../engine/summarize-cluster.ts'
import type { Card, CardLine, PathAnswer } from '../path/path.ts'
import { printAddress } from '../view/address.ts'
import { defaultCard } from '../view/choose-card.ts'
import type { PageEvent, PageState } from '../view/page-state.ts'
import { type SampleTrace, sampleTraces } from '../view/sample-traces.ts'
import { h } from './element.ts'
import { objectChips } from './object-chip.ts'
import { createPathPicture, type PathPicture } from './path-picture.ts'

/** The view. `show` redraws the diagram only if the result has changed. */
export interface PathView {
  readonly element: HTMLElement
  show(state: PageState): void
}

export function createPathView(emit: (event: PageEvent) => void): PathView {
  const verdict = h('div', { class: 'verdict', role: 'status', 'aria-live': 'polite' })
  const stage = h('div', { class: 'stage' })
  const inspector = h('section', { class: 'panel inspector', 'aria-label': 'Selected step' })
  const steps = h('section', { class: 'panel steps', 'aria-label': 'All steps' })
  const details = h('div', { class: 'details' }, inspector, steps)
  const element = h('section', { class: 'view path-view', 'aria-label': 'Path' }, verdict, stage, details)
  const openObject = (ref: ObjectRef): void => emit({ kind: 'object-wanted', ref })
  let picture: PathPicture | undefined
  let drawn: PathAnswer | undefined
  new ResizeObserver(() => picture?.resize()).observe(stage)

  const drawAnswer = (answer: PathAnswer): void => {
    drawn = answer
    picture = createPathPicture(answer.path, (card) => emit({ kind: 'card-chosen', card }))
    stage.replaceChildren(picture.element)
    // A diagram in list form already shows the text of every step.
    steps.hidden = answer.path.isList === true
    element.classList.toggle('has-list', steps.hidden)
    steps.replaceChildren(h('h2', {}, 'All steps'), drawSteps([answer.explanation], openObject))
  }
  return {
    element,
    show: ({ answer, card, currentRequest, summary }) => {
      element.classList.toggle('is-asking', answer.kind === 'asking')
      const result = visibleAnswer(answer)
      if (result === undefined) {
        picture = undefined
        drawn = undefined
        stage.replaceChildren()
        details.hidden = true
        if (answer.kind === 'refused') verdict.replaceChildren(...drawTraceError(answer.message, summary))
        else verdict.replaceChildren(h('p', { class: 'waiting' }, currentRequest === undefined ? '' : 'Tracing …'))
        return
      }
      details.hidden = false
      if (result !== drawn) {
        verdict.replaceChildren(...drawVerdict(result))
        drawAnswer(result)
      }
      const chosen = result.path.cards.find(({ id }) => id === card) ?? defaultCard(result.path)
      picture?.choose(chosen?.id ?? '')
      picture?.resize()
      inspector.replaceChildren(...(chosen === undefined ? [] : drawInspector(chosen, openObject)))
    },
  }
}

/** Returns the result to display. While a trace is running, that is the previous result, if any. */
function visibleAnswer(state: PageState['answer']): PathAnswer | undefined {
  if (state.kind === 'answered') return state.answer
  return state.kind === 'asking' ? state.last : undefined
}

const marks = { good: '✓', bad: '✕', plain: '→' } as const
const toneLabels = { good: 'Succeeded', bad: 'Failed', plain: 'Result' } as const

function drawVerdict({ tone, headline, remarks, assumptions = [] }: PathAnswer): readonly HTMLElement[] {
  return [
    h(
      'div',
      { class: `verdict-line is-${tone}` },
      h('span', { class: 'verdict-mark', role: 'img', 'aria-label': toneLabels[tone] }, marks[tone]),
      h('h1', {}, headline),
    ),
    ...(remarks.length === 0 ? [] : [h('ul', { class: 'remarks' }, ...remarks.map((remark) => h('li', {}, remark)))]),
    ...(assumptions.length === 0 ? [] : [drawAssumptions(assumptions)]),
  ]
}

/** Lists what the simulation had to assume for the connection to succeed, each with a command that checks it. */
function drawAssumptions(assumptions: NonNullable<PathAnswer['assumptions']>): HTMLElement {
  return h(
    'details',
    { class: 'assumptions' },
    h('summary', {}, 'Nothing was sent. It still fails unless …'),
    h('ul', {}, ...assumptions.map(({ what, check }) => h('li', {}, what, h('code', {}, check)))),
  )
}

function drawTraceError(message: string, summary: ClusterSummary | undefined): readonly HTMLElement[] {
  const samples = summary === undefined ? [] : sampleTraces(summary)
  return [
    h(
      'div',
      { class: 'verdict-line is-bad' },
      h('span', { class: 'verdict-mark', 'aria-hidden': 'true' }, '?'),
      h('h1', {}, 'This cannot be traced'),
    ),
    h('p', { class: 'refusal', role: 'alert' }, message),
    ...(samples.length === 0 ? [] : [h('p', { class: 'samples-head' }, 'Example traces')]),
    h('ul', { class: 'samples' }, ...samples.map(drawSample)),
  ]
}

function drawSample({ text, traceRequest }: SampleTrace): HTMLElement {
  return h('li', {}, h('a', { class: 'way', href: printAddress({ view: 'path', traceRequest, card: '' }) }, text))
}

function drawInspector(card: Card, openObject: (ref: ObjectRef) => void): readonly HTMLElement[] {
  return [
    h('p', { class: 'eyebrow' }, card.detailLabel ?? card.label),
    // A hop is one step of an end-to-end trace. Its title would repeat the button that `objectChips` draws for its
    // Kubernetes object, and its card in the diagram already shows the whole note, so both are omitted.
    ...(card.isHop ? [] : [h('h2', { class: 'mono' }, card.title)]),
    ...(card.isHop || card.note === undefined ? [] : [h('p', { class: 'quiet' }, card.note)]),
    ...objectChips(card.objects, openObject),
    ...(card.lines.length === 0 ? [] : [h('ol', { class: 'lines' }, ...card.lines.map(drawLine))]),
  ]
}

/** Draws one line of a card's details, such as an nginx directive. `isLit` highlights it. */
function drawLine({ text, note, isLit }: CardLine): HTMLElement {
  return h(
    'li',
    { class: isLit ? 'line is-lit' : 'line' },
    h('code', {}, text),
    note !== undefined && h('span', { class: 'line-note' }, note),
  )
}

function drawSteps(steps: readonly Explanation[], openObject: (ref: ObjectRef) => void): HTMLElement {
  // Expand only the first step that has nested steps, because the others are mostly similar alternatives.
  const firstBranch = steps.findIndex(({ steps: inner = [] }) => inner.length > 0)
  const items = steps.map((step, at) => drawStep(step, at === firstBranch, openObject))
  return h('ol', { class: 'step-list' }, ...items)
}

function drawStep(step: Explanation, isOpen: boolean, openObject: (ref: ObjectRef) => void): HTMLElement {
  const { origin = [], steps = [] } = step
  if (steps.length === 0) return h('li', {}, drawSentence(step), ...objectChips(origin, openObject))
  return h(
    'li',
    {},
    h(
      'details',
      { open: isOpen },
      h('summary', {}, drawSentence(step)),
      ...objectChips(origin, openObject),
      drawSteps(steps, openObject),
    ),
  )
}

function drawSentence({ where, what, why, changed, probability = 1 }: Explanation): HTMLElement {
  return h(
    'span',
    { class: 'step' },
    h('span', { class: 'step-where' }, where),
    ' ',
    h('span', { class: 'step-what' }, what),
    probability < 1 && h('span', { class: 'step-chance' }, printPercent(probability)),
    changed !== undefined && h('span', { class: 'step-changed' }, changed),
    why !== undefined && h('span', { class: 'step-why' }, `because ${why}`),
  )
}
