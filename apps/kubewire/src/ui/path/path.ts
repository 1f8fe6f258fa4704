// The data model of the web UI's diagrams. A diagram shows a trace, which is the path of one simulated request, as
// cards (boxes) in columns, connected by wires (lines). What the request passes is highlighted, and the rest is dimmed.
// The model is plain data, because a Web Worker builds it and sends it to the page for layout.

import type { Explanation, ObjectRef } from '@kubewire/kube-model'

/** What a card represents, which determines its style. `question` is the traced request itself. */
export type CardKind = 'question' | 'plugin' | 'chain' | 'server' | 'location' | 'backend' | 'endpoint' | 'outcome'

/** Whether a step or result is a success, a failure, or neither. */
export type ResultTone = 'plain' | 'good' | 'bad'

/** One line of a card's details, such as a rule, a directive or a record. */
export interface CardLine {
  readonly text: string
  /** What this line did to the traced request. */
  readonly note?: string
  readonly isHighlighted: boolean
}

/** One box of the diagram. */
export interface Card {
  /** Whether the card is one step of an end-to-end trace, as `kubewire explain` prints it. */
  readonly isHop?: boolean
  readonly id: string
  readonly kind: CardKind
  /** The short caption above the title, such as `nat`. */
  readonly label: string
  /** A more exact location for the details panel, such as `nat · PREROUTING`. Defaults to `label`. */
  readonly detailLabel?: string
  readonly title: string
  /** A short description below the title. */
  readonly note?: string
  /** Whether the traced request passes this card. */
  readonly isHighlighted: boolean
  readonly tone: ResultTone
  /** The column, from 0; the request is in the first. Connected cards of one column are stacked vertically. */
  readonly column: number
  /** The row, in a diagram with fixed rows (one per name of a DNS search list). */
  readonly row?: number
  readonly detailLines: readonly CardLine[]
  readonly objects: readonly ObjectRef[]
}

/** A line between two cards, identified by their IDs. */
export interface Wire {
  readonly from: string
  readonly to: string
  readonly isHighlighted: boolean
  /** The probability of this branch, such as `33.3%`. */
  readonly probabilityLabel?: string
}

/** The diagram of one trace. */
export interface TraceDiagram {
  readonly cards: readonly Card[]
  readonly wires: readonly Wire[]
  /** Whether the cards form a single sequence, which is shown as a list with their full text. */
  readonly isList?: boolean
}

/** The result of one trace, as the page shows it. */
export interface TraceResult {
  /** The result in one line, capitalized and without a full stop. */
  readonly headline: string
  readonly tone: ResultTone
  /** Qualifications of the headline, such as that the packet is masqueraded or that something was assumed. */
  readonly remarks: readonly string[]
  /** What could still fail, each with a command that checks it. */
  readonly assumptions?: readonly { readonly what: string; readonly check: string }[]
  readonly diagram: TraceDiagram
  readonly explanation: Explanation
}

/** Default values for a card. */
export const cardDefaults = { tone: 'plain', isHighlighted: true, detailLines: [], objects: [] } as const
