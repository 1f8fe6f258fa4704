// The result and the context of `classifyDifference`, with which `kubewire diff` compares two answers. An "answer" is
// the result for one client with the old or the new manifests. A "guard" is a protection that still applies to an
// admitted client, such as a rate limit.

import type { AccessAnswer, Guard } from '../evaluate/answer.ts'

/** One consequence of a difference between two answers. */
export interface DiffFinding {
  /**
   * The section of the report:
   *
   * - `exposed`: an external client reaches something for the first time;
   * - `lostProtections`: a protection no longer applies, or is weaker;
   * - `cut`: a connection no longer works;
   * - `opened`: NetworkPolicy now allows a connection inside the cluster;
   * - `changes`: any other difference.
   *
   * `doubtful` is not a section: it marks a connection that may be cut, but the input does not show whether it is.
   */
  readonly section: 'exposed' | 'lostProtections' | 'cut' | 'opened' | 'doubtful' | 'changes'
  /** The protection that was lost or added. */
  readonly protection?: string | undefined
  readonly before: string
  readonly after: string
  /** The guard was removed rather than weakened. */
  readonly isGuardRemoved?: boolean
  /** Only headers or settings differ, or guards were added. */
  readonly isDetailChange?: boolean
  /**
   * A key that distinguishes the findings for one rule: the guard's ID and its old and new permissiveness, or the names
   * of the changed details.
   */
  readonly dedupKey?: readonly unknown[]
  /** Turns the request's `curl` command into one that demonstrates the loss of the guard. */
  readonly toReproductionCommand?: Guard['toReproductionCommand']
}

/** The information that `classifyDifference` needs in addition to the two answers. */
export interface ClassifyContext {
  /**
   * The kind of check. `entry`: whether an external client is admitted. `policy`: whether NetworkPolicy allows a
   * connection. `function`: whether a connection works end to end; if it starts working, that is not a loss of
   * protection.
   */
  readonly checkKind: 'entry' | 'policy' | 'function'
  /**
   * For `policy`: the tested client represents an arbitrary client, or the clients that the old side's policies
   * explicitly excluded. If the new side admits it, a protection is lost.
   */
  readonly wasMeantToBeDenied?: boolean
  /** Report two different denials as a change, even though the client is denied on both sides. */
  readonly reportsChangedDenials?: boolean
  /** For a request: whether it uses HTTPS, and the old and new answers for the same client with the other scheme. */
  readonly schemes?: {
    readonly isHttps: boolean
    readonly oldOtherSchemeAnswer: AccessAnswer
    readonly newOtherSchemeAnswer: AccessAnswer
  }
  /** Reports whether an unrendered or unevaluated part of the new side might serve a request that matches no rule. */
  readonly mayBeServedElsewhere?: () => boolean
  /**
   * The old entry point no longer serves the request, and the new answer comes from another Ingress class or Gateway
   * that does not replace it.
   */
  readonly isEntryPointGone?: boolean
  /** Returns the workloads of the old and of the new side, with their ports. */
  readonly workloadPorts?: () => readonly [before: PortsByWorkload, after: PortsByWorkload]
}

type PortsByWorkload = ReadonlyMap<string, ReadonlySet<number>>
