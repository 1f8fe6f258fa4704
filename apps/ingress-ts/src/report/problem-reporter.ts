// Reports the problems that are found while nginx's configuration is generated, such as an invalid annotation or a
// missing Service. Each is logged when it appears, and may also get an Event if the object's owner must fix it.

import type { Log } from '@kubewire/daemon-kit'
import { type Problem, printProblem, printRef } from '@kubewire/kube-model'
import type { IngressFlags } from '@kubewire/nginx-gen/internal'
import { addedEntries, isFinishedChallenge, type Pipeline } from '@kubewire/nginx-gen/internal'
import { findInvolvedObject } from './event-object.ts'
import type { EventWriter } from './events.ts'
import { createLogLimiter } from './log-limiter.ts'
import { eventReason, levelOf, mayAwaitObject, summaryMessageOf } from './problem-classes.ts'
import { explainRejections } from './rejections.ts'
import { suggestFix } from './suggest-fix.ts'

export interface ProblemReporter {
  /**
   * Reports the new problems of a configuration that nginx has accepted. Those about missing objects are deferred to
   * `reportDeferredProblems`.
   */
  reportNewProblems(problems: readonly Problem[]): void
  /**
   * Reports the deferred problems that were already known at the previous call and still exist. These are missing
   * objects, and warnings about the cluster's state, such as a Service without endpoints.
   */
  reportDeferredProblems(): void
}

/**
 * The interval between calls of `reportDeferredProblems`. Objects that are applied together arrive within this time, so
 * their order causes no warning.
 */
export const problemPollMs = 500

export function createProblemReporter(
  { log, events, flags }: { readonly log: Log; readonly events: EventWriter; readonly flags: IngressFlags },
  pipeline: Pipeline,
  nowMs: () => number,
): ProblemReporter {
  // The pipeline generates the configuration, and keeps two tables of problems, both keyed by `printProblem`.
  // `configProblems` has those of the configuration. `diagnostics` has the warnings about the cluster's state, which do
  // not pass through `reportNewProblems`: `reportDeferredProblems` reads the new ones from the table.
  const { problems: configProblems, diagnostics } = pipeline.outputs
  const limiter = createLogLimiter(log, nowMs)
  // A deferred problem starts in `newlyDeferred`, moves to `dueAtNextPoll` at the next poll, and is reported at the
  // poll after that.
  let newlyDeferred: Problem[] = []
  let dueAtNextPoll: Problem[] = []
  const report = (problem: Problem): void => {
    const level = levelOf(problem)
    const summaryMessage = summaryMessageOf(problem)
    const fix = suggestFix(problem, flags)
    // Beyond the rate limit, a problem is logged only at debug level, and `limiter.logDueSummaries` counts it in a
    // summary.
    const isLogged = summaryMessage === undefined || limiter.shouldLog(summaryMessage, level, printRef(problem.object))
    log[isLogged ? level : 'debug'](printProblem(problem), fix === undefined ? {} : { fix })
    const reason = eventReason(problem)
    if (reason === undefined) return
    // `path` is the field with the problem, and `fallback` says what the controller does instead.
    const message = `${problem.path}: ${problem.message}; ${problem.fallback}${fix === undefined ? '' : `; ${fix}`}`
    events.record({ object: findInvolvedObject(problem.object, pipeline), type: 'Warning', reason, message })
  }
  return {
    reportNewProblems: (problems) => {
      for (const problem of problems) if (mayAwaitObject(problem)) newlyDeferred.push(problem)
      const others = problems.filter((problem) => !mayAwaitObject(problem))
      // For a rejected Ingress, `explainRejections` adds what is served instead, such as its last accepted version.
      for (const problem of explainRejections(others, pipeline)) report(problem)
    },
    reportDeferredProblems: () => {
      const remaining = dueAtNextPoll.filter((problem) => {
        if (isFinishedChallenge(problem, pipeline)) return false
        const key = printProblem(problem)
        // Report the problem only if it still exists. `getAllUntracked` returns a table's current values for a key.
        return configProblems.getAllUntracked(key).length + diagnostics.getAllUntracked(key).length > 0
      })
      for (const problem of explainRejections(remaining, pipeline)) report(problem)
      // `addedEntries` returns the table's entries that are new since its last `commit`.
      dueAtNextPoll = [...newlyDeferred, ...addedEntries(diagnostics).map(([, problem]) => problem)]
      newlyDeferred = []
      diagnostics.commit()
      limiter.logDueSummaries()
    },
  }
}
