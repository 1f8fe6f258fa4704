// The result type of `explainDns`, `explainProxy` and `explainIngress`.

import type { Explanation, Problem } from '@kubewire/kube-model'

/** The result of a trace, with its steps and assumptions. */
export interface Explained {
  /**
   * The result as a tree of steps. `what` is the one-line answer, and `printExplanation` of kube-model prints the whole
   * tree.
   */
  readonly explanation: Explanation
  /** Problems found in the input, and the values that had to be inferred. */
  readonly problems: readonly Problem[]
  /** Choices that were made for the caller, such as the node or the port. */
  readonly notes: readonly string[]
}
