// Computes the "survey" of a Service for the web UI's map: which Pods may call it, and whether each entry point from
// outside works. Every verdict comes from `explain`, so it agrees with the trace that a click on it opens.

import type { Diagnosis } from '@kubewire/analysis'
import type { ServiceCallers } from '@kubewire/analysis/internal'
import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { MapService } from './summarize-cluster.ts'

/**
 * The verdict for an entry point. `login` means that the client needs credentials, and `restricted` that the result
 * depends on source ranges.
 */
export type EntryPointVerdict = Diagnosis['verdict'] | 'login' | 'restricted'

/** The callers of a Service, and the verdicts for its entry points from outside. */
export interface ServiceSurvey extends ServiceCallers {
  /** The verdicts by `MapEntryPoint.url`. */
  readonly verdicts: { readonly [url: string]: { readonly verdict: EntryPointVerdict; readonly summary: string } }
}

/** The verdict for one entry point, with the backends that it reaches. */
export type Conclusion = ServiceSurvey['verdicts'][string] & Pick<Diagnosis, 'backends'>

/** Calls `explain` for each entry point of the Service. If that fails, the verdict is `unknown`. */
export async function surveyService(
  { ref, entryPoints }: MapService,
  callers: ServiceCallers,
  explain: (to: string) => Promise<Conclusion>,
): Promise<ServiceSurvey> {
  const verdicts: Record<string, ServiceSurvey['verdicts'][string]> = {}
  for (const to of new Set(entryPoints.map(({ url }) => url))) {
    verdicts[to] = await explain(to).then(
      (diagnosis) => verdictFor(ref, diagnosis),
      (error: Error) => ({ verdict: 'unknown', summary: error.message }),
    )
  }
  return { ...callers, verdicts }
}

/**
 * Downgrades `reaches` to `unknown` if the URL reaches a different Service. That happens when another rule takes
 * precedence, or this Service's rule needs a header.
 */
function verdictFor(
  service: ObjectRef,
  { verdict, summary, backends = [] }: Conclusion,
): ServiceSurvey['verdicts'][string] {
  const isReached = backends.some(
    (backend) => backend.service !== undefined && printRef(backend.service) === printRef(service),
  )
  if (verdict !== 'reaches' || isReached) return { verdict, summary }
  return { verdict: 'unknown', summary: `${summary}, which is not ${printRef(service)}` }
}
