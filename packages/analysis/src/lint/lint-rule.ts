// Defines the interface of the lint rules in rules/. A rule checks how objects will behave rather than how they are
// written, and its message states the consequence.

import { type ClusterSnapshot, type KubeObject, type ObjectRef, refOf } from '@kubewire/kube-model'

/** A problem that a rule found in one object. */
export interface LintFinding {
  readonly object: ObjectRef
  /** The path of the field, or an empty string for the whole object. */
  readonly path: string
  /** The problem and its consequence, in one sentence without a full stop. */
  readonly message: string
  /**
   * Set if the finding depends on an object being absent. Unless the input is known to be complete, the finding becomes
   * a note with this text.
   */
  readonly ifIncomplete?: string
  /** If true, the finding is dropped unless the input is known to be complete. Takes precedence over `ifIncomplete`. */
  readonly needsComplete?: boolean
}

/**
 * `error` means that something does not work, and `warning` that it behaves unexpectedly. A `note` is a suggestion and
 * never fails a run.
 */
export type LintSeverity = 'error' | 'warning' | 'note'

/** A lint rule. To add one, write a file and a test in rules/, and list the rule in registry.ts. */
export interface LintRule {
  /** The rule's stable name, which is also its file name. */
  readonly id: string
  readonly severity: LintSeverity
  /** What the rule detects, in one line. */
  readonly summary: string
  /** Why the problem matters and how to fix it. This is the rule's paragraph in the reference. */
  readonly docs: string
  /** A minimal manifest that triggers the rule. */
  readonly example: string
  /**
   * Returns the rule's findings. `snapshot` has the kinds that the controllers watch, such as Services and Ingresses.
   * `objects` has all objects of the input, including other kinds such as Deployments.
   */
  readonly check: (snapshot: ClusterSnapshot, objects?: readonly KubeObject[]) => readonly LintFinding[]
}

/**
 * Creates a finding for a field of an object.
 *
 * @param ifIncomplete - the text of the note that replaces the finding, unless the input is known to be complete
 */
export function finding(object: KubeObject, path: string, message: string, ifIncomplete?: string): LintFinding {
  return { object: refOf(object), path, message, ...(ifIncomplete === undefined ? {} : { ifIncomplete }) }
}
