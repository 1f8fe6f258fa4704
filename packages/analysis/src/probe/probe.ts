// The entry point of `explain --probe`, which tests an offline prediction against a live cluster. This directory
// decides which commands to run and interprets their output; the caller runs them.

import type { Diagnosis } from '../engine/hop.ts'
import { diagnoseProbe, type ProbeDiagnosis } from './diagnose-probe.ts'
import { runProbeChecks } from './observe.ts'
import type { ProbePlan } from './plan-probe.ts'
import { createProbeSession, type RunProbeCommand } from './session.ts'

/** Runs the checks of a plan through `run`, and merges the observations with the prediction. */
export async function probe(plan: ProbePlan, predicted: Diagnosis, run: RunProbeCommand): Promise<ProbeDiagnosis> {
  const session = createProbeSession(plan, run)
  return diagnoseProbe(plan, predicted, await runProbeChecks(plan, session), session)
}
