// Runs the traces of the web UI. Each calls the code of a command: `explain`, `dns explain`, `proxy explain` or
// `ingress explain`. A `build…Result` function then turns its result into a diagram and a headline.

import { type Diagnosis, type Explained, explain } from '@kubewire/analysis'
import { traceConnection, traceLookup, traceRequest } from '@kubewire/analysis/internal/ui'
import { type Explanation, printRef } from '@kubewire/kube-model'
import { buildPacketResult } from '../path/connection-path.ts'
import { buildGatewayResult } from '../path/gateway-result.ts'
import { buildEndToEndResult } from '../path/hop-path.ts'
import { buildDnsResult } from '../path/name-path.ts'
import type { TraceResult } from '../path/path.ts'
import { buildIngressResult } from '../path/url-path.ts'
import { type EngineContext, proxySettingsOf } from './engine-context.ts'
import { explainArgumentsOf } from './explain-arguments.ts'
import { isBackendOf, markEntryPoint } from './survey-service.ts'
import type {
  DnsTraceRequest,
  ExplainTraceRequest,
  HttpTraceRequest,
  PacketTraceRequest,
  TraceRequest,
} from './trace-request.ts'
import { entryPointNames } from './trace-request.ts'

/** Rejects if the request is malformed or names something that is not in the input. */
export async function trace(context: EngineContext, request: TraceRequest): Promise<TraceResult> {
  switch (request.kind) {
    case 'explain':
      return traceEndToEnd(context, request)
    case 'name':
      return traceDnsQuery(context, request)
    case 'connection':
      return tracePacket(context, request)
    case 'url':
      return traceHttpRequest(context, request)
  }
}

async function traceEndToEnd(context: EngineContext, request: ExplainTraceRequest): Promise<TraceResult> {
  const { from, to, via, service } = request
  const diagnosis = await explain(context.wholeInput, ...explainArgumentsOf(context.document, request))
  const destination = via === undefined ? to : `the ${entryPointNames[via]} of ${to}`
  const result = buildEndToEndResult(from, destination, await withCausePosition(context, diagnosis))
  // The marks on the map are for a client on the internet.
  const { reason } = service === undefined || from !== '' ? {} : markEntryPoint(context, request, diagnosis)
  if (reason === undefined) return result
  const remarks = [`Its mark on the map: ${reason}`, ...result.remarks]
  if (diagnosis.verdict !== 'reaches')
    return { ...result, remarks, ...(request.isGuess && { headline: `Not known: ${reason}`, tone: 'plain' }) }
  const mayArrive = diagnosis.backends?.some((backend) => isBackendOf(request, backend))
  const headline = `${mayArrive ? 'May' : 'Does'} not reach Service ${service}: ${diagnosis.hops.at(-1)?.what}`
  return { ...result, headline, tone: 'plain', remarks, assumptions: [] }
}

async function withCausePosition({ findPosition }: EngineContext, diagnosis: Diagnosis): Promise<Diagnosis> {
  const { cause } = diagnosis
  const position = cause?.object && (await findPosition(printRef(cause.object), cause.field))
  return cause && position ? { ...diagnosis, cause: { ...cause, position } } : diagnosis
}

async function traceDnsQuery(
  { document: { flags, namespace = '' }, input, objectIndex }: EngineContext,
  request: DnsTraceRequest,
): Promise<TraceResult> {
  const traced = await traceLookup(input, { ...request, namespace, corefile: flags.corefile })
  return withCommandResult(buildDnsResult(traced.listener, request.type, traced.lookupResult, objectIndex()), traced)
}

function tracePacket(
  { document: { flags, namespace = '' }, input, objectIndex }: EngineContext,
  request: PacketTraceRequest,
): TraceResult {
  const traced = traceConnection(input, { ...request, namespace, ...proxySettingsOf(flags, request.node) })
  const { ruleset, policyStep } = traced
  if (ruleset === undefined) throw new Error('the trace has no generated rules')
  const result = withCommandResult(buildPacketResult(ruleset, traced.trace, objectIndex()), traced)
  if (policyStep === undefined) return result
  return {
    ...result,
    headline: policyStep.what.replace(/^./, (first) => first.toUpperCase()),
    tone: policyStep.where === 'denied' || result.tone === 'bad' ? 'bad' : 'plain',
    remarks: [`By the Service rules alone: ${result.headline}`, ...result.remarks],
  }
}

async function traceHttpRequest(context: EngineContext, typed: HttpTraceRequest): Promise<TraceResult> {
  // The URL field may have a method too, as in `GET https://…`.
  const [, method = typed.method, url = typed.url] = /^([A-Za-z]+) +(\S+)$/.exec(typed.url) ?? []
  const httpRequest = { ...typed, method: method.toUpperCase(), url }
  const { document, input, objectIndex } = context
  const traced = traceRequest(input, httpRequest, document.flags.ingressOptions)
  const { model, request, otherDiagnosis, explanation } = traced
  if (otherDiagnosis !== undefined) {
    const fromInternet = ''
    const diagnosis = await withCausePosition(context, otherDiagnosis)
    return { ...buildEndToEndResult(fromInternet, httpRequest.url, diagnosis), explanation }
  }
  // `branches` has one outcome for each weighted backend of a Gateway route, and exactly one for an Ingress.
  const { gatewayTrace, branches } = traced.simulation
  const result =
    gatewayTrace === undefined
      ? buildIngressResult(model, request, branches[0], objectIndex())
      : buildGatewayResult(model, request, gatewayTrace, branches, objectIndex())
  return withCommandResult(result, traced)
}

/** Adds what the command prints besides the simulator's result: its steps, caveat, hints and notes. */
function withCommandResult(
  result: Omit<TraceResult, 'explanation'>,
  {
    explanation,
    caveat = '',
    hints,
    notes,
  }: Explained & { readonly hints: readonly Explanation[]; readonly caveat?: string },
): TraceResult {
  const printHint = ({ where, what }: Explanation): string =>
    where === 'hint' || where === 'why' ? what : `${where}: ${what}`
  const remarks = [...hints.map(printHint), ...result.remarks, ...notes]
  return { ...result, headline: result.headline + caveat, remarks, explanation }
}
