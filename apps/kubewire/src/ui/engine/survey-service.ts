// Builds the "survey" of a Service for the web UI's map: the Pods that may call it, and a verdict for each entry point
// from outside. A verdict is that of `kubewire explain` for the trace that a click on the entry point opens.

import type { Diagnosis } from '@kubewire/analysis'
import { explainAuth, explainVerdict, parseConnectionTarget, type ServiceCallers } from '@kubewire/analysis/internal'
import { goesToOtherRule } from '@kubewire/analysis/internal/ui'
import { keyOf } from '@kubewire/kube-model'
import { messageOf } from '@kubewire/kube-model/internal'
import type { EngineContext } from './engine-context.ts'
import type { MapEntryPoint } from './entry-points.ts'
import { explainArgumentsOf } from './explain-arguments.ts'
import type { MapService } from './summarize-cluster.ts'
import { type ExplainTraceRequest, entryPointTrace } from './trace-request.ts'

/**
 * The result of a simulated connection to an entry point, such as `reaches`, `fails` or `unknown`. `login` means that
 * the client needs credentials, and `restricted` that the result depends on the client's source address.
 */
export type EntryPointVerdict = Diagnosis['verdict'] | 'login' | 'restricted'

/** The mark of an entry point on the map. */
export interface EntryPointMark {
  readonly verdict: EntryPointVerdict
  readonly summary: string
  /** Why the mark differs from the verdict of `explain`, if it does. */
  readonly reason?: string
}

/** The callers of a Service, and the verdicts for its entry points from outside. */
export interface ServiceSurvey extends ServiceCallers {
  /** The Service's entry points, and the twins whose verdicts differ. */
  readonly entryPoints: readonly MapEntryPoint[]
  /** In the order of `entryPoints`. */
  readonly marks: readonly EntryPointMark[]
}

/** Returns the survey of one Service. An entry point that cannot be explained has the verdict `unknown`. */
export async function surveyService(
  context: EngineContext,
  { ref, entryPoints }: MapService,
  callers: ServiceCallers,
): Promise<ServiceSurvey> {
  const markOf = async (entryPoint: MapEntryPoint): Promise<EntryPointMark> => {
    const request = entryPointTrace(ref, entryPoint)
    try {
      const diagnosis = await explainVerdict(context.wholeInput, ...explainArgumentsOf(context.document, request))
      return markEntryPoint(context, request, diagnosis)
    } catch (error) {
      return { verdict: 'unknown', summary: messageOf(error) }
    }
  }
  const marked: { readonly entryPoint: MapEntryPoint; readonly mark: EntryPointMark }[] = []
  for (const entryPoint of entryPoints) {
    const mark = await markOf(entryPoint)
    marked.push({ entryPoint, mark })
    const { twin } = entryPoint
    // The other scheme of an Ingress may not be served at all, so it is listed only if it alone lets a client in.
    if (twin === undefined || (!twin.hasListener && mark.verdict === 'reaches')) continue
    const twinMark = await markOf(twin)
    const isMoreOpen = twinMark.verdict === 'reaches' || mark.verdict === 'fails'
    if (twinMark.verdict !== mark.verdict && (twin.hasListener || isMoreOpen))
      marked.push({ entryPoint: twin, mark: twinMark })
  }
  return { ...callers, entryPoints: marked.map(({ entryPoint }) => entryPoint), marks: marked.map(({ mark }) => mark) }
}

type Backend = NonNullable<Diagnosis['backends']>[number]

/** Reports whether a backend belongs to the Service whose entry point is traced. */
export function isBackendOf(request: ExplainTraceRequest, { service }: Backend): boolean {
  return service !== undefined && keyOf({ metadata: service }) === request.service
}

/**
 * Derives the mark from the diagnosis of the entry point's trace. `reaches` becomes `unknown` if the request may not
 * arrive at the Service, as after a redirect. `unknown` becomes `login` or `restricted` if a protection is the reason.
 */
export function markEntryPoint(
  { document, wholeInput }: EngineContext,
  request: ExplainTraceRequest,
  { verdict, summary, hops, backends = [] }: Diagnosis,
): EntryPointMark {
  const isOwn = (backend: Backend): boolean => isBackendOf(request, backend)
  if (goesToOtherRule(hops)) return { verdict: 'unknown', summary }
  // An entry point without a rule is a port of a Service. That of a controller leads on to other Services.
  const hasRule = request.backendIds !== undefined || request.to.includes('://')
  if (verdict === 'reaches' && !hasRule) return { verdict, summary }
  if (verdict === 'reaches' && !backends.some(isOwn)) {
    const reason = `this request does not arrive at Service ${request.service}, and it is not known whether another does`
    return { verdict: 'unknown', summary: `${summary}, which is not Service ${request.service}`, reason }
  }
  if (verdict !== 'reaches' && request.isGuess) {
    const reason = request.to.includes('://')
      ? 'no request is known to match its rule, so this one may miss it'
      : 'the input does not show at which address the controller has this port'
    return { verdict: 'unknown', summary: `${reason}; ${summary}`, reason }
  }
  // `backends` covers every alternative, such as each directory or controller that may route the request.
  if (verdict === 'reaches' && hops.some(({ doubtsPath }) => doubtsPath) && !backends.every(isOwn)) {
    const reason = `it is not known whether this request arrives at Service ${request.service} or at another`
    return { verdict: 'unknown', summary: `${summary}; ${reason}`, reason }
  }
  if (verdict !== 'unknown') return { verdict, summary }
  const [question, options] = explainArgumentsOf(document, request)
  // Authentication applies only if the destination is an HTTP request.
  const auth = parseConnectionTarget(question).request ? explainAuth(wholeInput, question, options) : undefined
  if (auth?.authentication === 'required')
    return { verdict: 'login', summary: auth.diagnosis.summary, reason: 'a client needs a login' }
  return hops.some(({ ranges }) => ranges !== undefined)
    ? { verdict: 'restricted', summary, reason: "the client's address decides" }
    : { verdict, summary }
}
