// Builds the "survey" of a Service for the web UI's map. It combines the Pods that may call the Service, which the
// caller supplies, with a verdict for each entry point, that is, each URL at which external clients can reach it.
// Each verdict comes from the simulation of `kubewire explain`, so it agrees with the trace that a click on it opens.

import type { Diagnosis } from '@kubewire/analysis'
import type { ServiceCallers } from '@kubewire/analysis/internal'
import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { MapService } from './summarize-cluster.ts'

/**
 * The result of a simulated connection to an entry point, such as `reaches`, `fails` or `unknown`. `login` means that
 * the client needs credentials, and `restricted` that the result depends on the client's source address.
 */
export type EntryPointVerdict = Diagnosis['verdict'] | 'login' | 'restricted'

/** The callers of a Service, and the verdicts for its entry points from outside. */
export interface ServiceSurvey extends ServiceCallers {
  /** The verdicts by the entry point's URL. */
  readonly verdictsByUrl: { readonly [url: string]: { readonly verdict: EntryPointVerdict; readonly summary: string } }
}

/** The verdict for one entry point, with the backends that it reaches. */
export type EntryPointResult = ServiceSurvey['verdictsByUrl'][string] & Pick<Diagnosis, 'backends'>

/**
 * Returns the survey of one Service.
 *
 * @param explain - simulates a connection from the internet to a URL. If it rejects, the verdict is `unknown`.
 */
export async function surveyService(
  { ref, entryPoints }: MapService,
  callers: ServiceCallers,
  explain: (to: string) => Promise<EntryPointResult>,
): Promise<ServiceSurvey> {
  const verdictsByUrl: Record<string, ServiceSurvey['verdictsByUrl'][string]> = {}
  for (const to of new Set(entryPoints.map(({ url }) => url))) {
    verdictsByUrl[to] = await explain(to).then(
      (diagnosis) => verdictFor(ref, diagnosis),
      (error: Error) => ({ verdict: 'unknown', summary: error.message }),
    )
  }
  return { ...callers, verdictsByUrl }
}

/**
 * Downgrades `reaches` to `unknown` if `service` is not among the backends that the URL reaches. That happens when
 * another routing rule takes precedence, or this Service's rule matches only requests with a certain header.
 */
function verdictFor(
  service: ObjectRef,
  { verdict, summary, backends = [] }: EntryPointResult,
): ServiceSurvey['verdictsByUrl'][string] {
  const isReached = backends.some(
    (backend) => backend.service !== undefined && printRef(backend.service) === printRef(service),
  )
  if (verdict !== 'reaches' || isReached) return { verdict, summary }
  return { verdict: 'unknown', summary: `${summary}, which is not ${printRef(service)}` }
}
