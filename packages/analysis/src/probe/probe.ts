// The entry point of `explain --probe`, which tests an offline prediction against a live cluster. This directory
// decides which commands to run and interprets their output; the caller runs them.

import type { Diagnosis } from '../engine/hop.ts'
import { diagnoseProbe, type Probed } from './diagnose-probe.ts'
import { observe } from './observe.ts'
import type { ProbePlan } from './plan-probe.ts'
import { type RunProbeCommand, sessionOf } from './session.ts'

/** Runs the checks of a plan through `run`, and merges the observations with the prediction. */
export async function probe(plan: ProbePlan, predicted: Diagnosis, run: RunProbeCommand): Promise<Probed> {
  const session = sessionOf(plan, run)
  return diagnoseProbe(plan, predicted, await observe(plan, session), session)
}
