// Generates assertions for a scenario file (the input of `kubewire test`) from the current behaviour of each URL that
// an Ingress or route publishes: its backend, whether it requires authentication, and which source ranges it allows.
//
// `explain` simulates one request and returns a `Diagnosis`: a verdict, and the steps of the connection (`hops`). A hop
// that filters by client address lists its source `ranges`. A client is *admitted* if its request is routed to a
// Service.

import { printRef } from '@kubewire/kube-model'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { printRemedy } from '../cluster/remedy.ts'
import { uniqueByJsonKey } from '../diff/samples/clients.ts'
import type { ExplainOptions } from '../engine/explain-context.ts'
import { type Diagnosis, decidingHop } from '../engine/hop.ts'
import { parseConnectionTarget, type Question } from '../engine/read-question.ts'
import { listPublications } from '../engine/web/publications.ts'
import { printCountAndNames } from '../input/describe-skipped.ts'
import type { Input } from '../input/input.ts'
import type { ConnectionAnswer } from './explain.ts'
import { explainAuth } from './explain-auth.ts'
import {
  type ClientResult,
  createExplainFrom,
  explainAtRangeBoundaries,
  explainFromSampleClients,
  isDenied,
} from './sample-clients.ts'

/** The assertions for a scenario file, and the URLs that they do not cover. */
export interface CurrentAssertions {
  /** Each asserts that a request from one client reaches a backend, or fails. */
  readonly connections: object[]
  /** Each asserts that a request needs authentication. */
  readonly requireLogin: object[]
  /**
   * One message for each cause for which URLs reach no backend or their need for authentication could not be determined,
   * unless they have a `requireLogin` assertion. One more for each way around source ranges.
   */
  readonly uncoveredUrlNotes: string[]
}

/** Evaluates every published URL, and returns assertions that are true for this input. */
export async function generateCurrentAssertions(input: Input, options: ExplainOptions): Promise<CurrentAssertions> {
  const assertions: Omit<CurrentAssertions, 'uncoveredUrlNotes'> = { connections: [], requireLogin: [] }
  // A publication is an Ingress or route rule (of `owner`) with a sample request for it. An Ingress rule is listed for
  // both HTTP and HTTPS. `isSecondaryScheme` marks the second entry, which is skipped.
  const publications = listPublications(input).filter(({ isSecondaryScheme }) => !isSecondaryScheme)
  const gaps: Gap[] = []
  const boundaryTestedKeys = new Set<string>()
  for (const { sampleRequest, owner } of uniqueByJsonKey(publications, (one) => one.sampleRequest)) {
    const url = sampleRequest.to
    const { request } = parseConnectionTarget(sampleRequest)
    // A destination that is not a URL has no HTTP request.
    if (request === undefined) continue
    const explainFrom = createExplainFrom(input, sampleRequest, options)
    const { clientResults, rangeLists } = await explainFromSampleClients(explainFrom)
    const admittedClient = clientResults.find((one) => !isDenied(one) && routedServices(one.diagnosis).length > 0)
    const expectations = clientExpectations(clientResults, admittedClient)
    // The URLs of one object usually share their source ranges, so the edges of the ranges are tested only for the
    // first of these URLs.
    const key = JSON.stringify([printRef(owner), rangeLists])
    if (admittedClient && !boundaryTestedKeys.has(key)) {
      boundaryTestedKeys.add(key)
      expectations.push(...(await explainAtRangeBoundaries(explainFrom, rangeLists)).flatMap(boundaryExpectation))
    }
    const bypasses = expectations.flatMap(({ diagnosis: { bypassed } }) => bypassed ?? [])
    for (const { cause, fix, doubt } of uniqueByJsonKey(bypasses, (one) => one.fix)) {
      const text = `${cause?.message}; ${doubt ? printRemedy(fix, doubt, 'scenario') : fix}`
      gaps.push({ url, cause: text, note: `${url} may be open to denied clients: ${text}` })
    }
    for (const { from, credentials, expect } of expectations.filter(({ diagnosis }) => !diagnosis.bypassed))
      assertions.connections.push({
        ...requestFields(sampleRequest, request, from),
        credentials: [credentials],
        expect,
      })
    const auth = checkAuthentication(input, options, sampleRequest, clientResults, admittedClient)
    if (auth?.kind === 'required') assertions.requireLogin.push(requestFields(sampleRequest, request, auth.from))
    else if (auth?.kind === 'gap')
      gaps.push({ url, cause: causeOf(auth.diagnosis), note: summaryWithCause(auth.diagnosis) })
  }
  return {
    ...assertions,
    connections: [...uniqueByJsonKey(assertions.connections, (one) => one)],
    uncoveredUrlNotes: printGaps(gaps),
  }
}

/** A URL that the assertions do not cover. URLs with an equal `cause` share one note. */
interface Gap {
  readonly url: string
  readonly cause: string
  readonly note: string
}

const causeOf = ({ cause, hops, summary }: Diagnosis): string => cause?.message ?? decidingHop(hops)?.what ?? summary

function printGaps(gaps: readonly Gap[]): string[] {
  return [...Map.groupBy(gaps, ({ cause }) => cause).values()].flatMap(([first, ...others]) => {
    const urls = others.map(({ url }) => url).filter((url) => url !== first?.url)
    return `${first?.note}${urls.length > 0 ? `; other URLs with this cause: ${printCountAndNames(urls)}` : ''}`
  })
}

/** Returns the Services to which the request is certainly sent, as `svc/NAMESPACE/NAME`. */
export function routedServices({ routedBackends = [] }: ConnectionAnswer): readonly string[] {
  return routedBackends.map(({ service: { namespace, name } }) => `svc/${namespace}/${name}`)
}

/** Returns the fields with which an assertion of the scenario file describes a request from one client. */
function requestFields({ to, method, headers = [] }: Question, request: SimulatedRequest, from: string): object {
  return {
    to,
    ...(from && { from }),
    ...(method && { method }),
    ...(headers.length > 0 && { headers: request.headers }),
  }
}

/**
 * Returns a client that needs authentication for the URL, preferably the admitted one, which gets past the source
 * ranges. Failing that, returns a gap if no client is admitted or the need for authentication is unknown.
 */
function checkAuthentication(
  input: Input,
  options: ExplainOptions,
  question: Question,
  clientResults: readonly ClientResult[],
  admittedClient: ClientResult | undefined,
): { kind: 'required'; from: string } | { kind: 'gap'; diagnosis: Diagnosis } | undefined {
  const clients = admittedClient ? [admittedClient, ...clientResults] : clientResults
  const results = clients.map(({ from }) => ({ from, ...explainAuth(input, { ...question, from }, options) }))
  const required = results.find(({ authentication }) => authentication === 'required')
  if (required) return { kind: 'required', from: required.from }
  const [first] = results
  if (first === undefined) return undefined
  return !admittedClient || first.authentication === 'unknown' ? { kind: 'gap', diagnosis: first.diagnosis } : undefined
}

function summaryWithCause({ summary, cause }: Diagnosis): string {
  if (cause?.object === undefined) return summary
  const place = [printRef(cause.object), cause.field].filter(Boolean).join(' ')
  return `${summary}; cause: ${place}: ${cause.message}`
}

/** A client's result, and what the scenario file asserts about it. */
interface Expectation extends ClientResult {
  readonly expect: { readonly backend: string } | { readonly verdict: 'fails' }
}

/** Expects the backends that the admitted client reaches, and a failure for the clients that are denied. */
function clientExpectations(
  clientResults: readonly ClientResult[],
  admittedClient: ClientResult | undefined,
): Expectation[] {
  const successes = admittedClient
    ? [...new Set(routedServices(admittedClient.diagnosis))].map((backend) => ({
        ...admittedClient,
        expect: { backend },
      }))
    : []
  // A failure is asserted only if another client is admitted or source ranges cause it. Otherwise the URL may simply
  // be broken.
  const denied = clientResults.filter(
    (clientResult) =>
      isDenied(clientResult) &&
      (admittedClient || (clientResult.diagnosis.bypassed ?? decidingHop(clientResult.diagnosis.hops))?.ranges),
  )
  return [...successes, ...denied.map(expectFailure)]
}

/** Expects a failure or the first backend. Expects nothing if the client is not denied and reaches no backend. */
function boundaryExpectation(clientResult: ClientResult): readonly Expectation[] {
  if (isDenied(clientResult)) return [expectFailure(clientResult)]
  const [backend] = routedServices(clientResult.diagnosis)
  return backend === undefined ? [] : [{ ...clientResult, expect: { backend } }]
}

const expectFailure = (clientResult: ClientResult): Expectation => ({ ...clientResult, expect: { verdict: 'fails' } })
