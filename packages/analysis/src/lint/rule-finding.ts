// Defines the findings that `lint` returns: a rule's `LintFinding` with the rule's name, the position in a file, and
// any suppression.

import type { Position } from '@kubewire/kube-model'
import type { LintFinding, LintSeverity } from './lint-rule.ts'

/** A finding of `lint`, with the name and severity of the rule that reported it. */
export interface RuleFinding extends Omit<LintFinding, 'ifIncomplete'> {
  readonly rule: string
  /** The environment of kubewire.yaml in which it was found. */
  readonly environment?: string
  readonly severity: LintSeverity
  /**
   * The position of the field or, failing that, of the object's document. Absent for objects that were read from a
   * cluster or inferred, since they have no file.
   */
  readonly position?: Position
  /** Set if a `lint.kubewire/RULE` annotation suppresses the finding. `until` is its last day, as `YYYY-MM-DD`. */
  readonly suppression?: { readonly until: string; readonly reason: string }
}
