// `explain --probe`: checks a prediction on the cluster. This directory decides what to run and what it means.

import type { Diagnosis } from '../engine/hop.ts'
import { judge, type Probed } from './judge.ts'
import { observe } from './observe.ts'
import type { ProbePlan } from './plan-probe.ts'
import { type Run, sessionOf } from './session.ts'

/** Makes the observations of a plan through `run`, and compares them with the prediction. */
export async function probe(plan: ProbePlan, predicted: Diagnosis, run: Run): Promise<Probed> {
  const session = sessionOf(plan, run)
  return judge(plan, predicted, await observe(plan, session), session)
}
