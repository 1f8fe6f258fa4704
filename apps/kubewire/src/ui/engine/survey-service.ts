// What the map says about one Service. Every verdict comes from `explain`, so a click on it shows the same.

import type { Diagnosis } from '@kubewire/analysis'
import type { ServiceCallers } from '@kubewire/analysis/internal'
import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { MapService } from './summarize-cluster.ts'

/** `login` means that a client gets no further without credentials, and `restricted` that source ranges decide. */
export type WayVerdict = Diagnosis['verdict'] | 'login' | 'restricted'

/** Who may call a Service, and which of its ways from outside work. */
export interface ServiceSurvey extends ServiceCallers {
  /** By `MapWay.url`. */
  readonly verdicts: { readonly [url: string]: { readonly verdict: WayVerdict; readonly summary: string } }
}

type Conclusion = ServiceSurvey['verdicts'][string] & Pick<Diagnosis, 'backends'>

/** A way that cannot be asked about is `unknown`. */
export async function surveyService(
  { ref, ways }: MapService,
  callers: ServiceCallers,
  explain: (to: string) => Promise<Conclusion>,
): Promise<ServiceSurvey> {
  const verdicts: Record<string, ServiceSurvey['verdicts'][string]> = {}
  for (const to of new Set(ways.map(({ url }) => url))) {
    verdicts[to] = await explain(to).then(
      (diagnosis) => verdictFor(ref, diagnosis),
      (error: Error) => ({ verdict: 'unknown', summary: error.message }),
    )
  }
  return { ...callers, verdicts }
}

/** Another rule may take the URL, or this one may need a header. That the URL works then says nothing about the Service. */
function verdictFor(
  service: ObjectRef,
  { verdict, summary, backends = [] }: Conclusion,
): ServiceSurvey['verdicts'][string] {
  const isReached = backends.some((one) => one.service !== undefined && printRef(one.service) === printRef(service))
  if (verdict !== 'reaches' || isReached) return { verdict, summary }
  return { verdict: 'unknown', summary: `${summary}, which is not ${printRef(service)}` }
}
