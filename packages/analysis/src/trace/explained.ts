// What the three explain functions return.

import type { Explanation, Problem } from '@kubewire/kube-model'

/** The result of a trace, with its steps and assumptions. */
export interface Explained {
  /** `what` is the answer in one line; `printExplanation` of kube-model prints the steps. */
  readonly explanation: Explanation
  /** Problems of the input, and what was inferred. */
  readonly problems: readonly Problem[]
  /** Choices that were made for the caller, such as the node or the port. */
  readonly notes: readonly string[]
}
