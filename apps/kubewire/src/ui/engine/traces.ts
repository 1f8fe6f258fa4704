// Runs the traces of the web UI, for create-engine.ts. A trace simulates a DNS query, a packet, an HTTP request or a
// whole connection. A `build…Result` function then turns the simulator's result into a diagram, a headline and steps.

import { explain } from '@kubewire/analysis'
import { ArgumentError } from '@kubewire/analysis/errors'
import {
  buildPacket,
  type EngineOptions,
  explainAuth,
  explainOtherController,
  explainVerdict,
  localAddresses,
  nodeForPacket,
  parseConnectionTarget,
  parseRequestArguments,
  plainDnsListener,
  proxyOptionsOf,
  resolveClientOrDestination,
  routeHints,
  selectedNodeOf,
  simulateLookup,
} from '@kubewire/analysis/internal'
import { buildRuleset, simulatePacket } from '@kubewire/iptables-gen'
import { simulateController } from '@kubewire/nginx-gen/internal'
import type { ClusterDocument } from '../cluster-document.ts'
import { buildPacketResult } from '../path/connection-path.ts'
import { buildGatewayResult } from '../path/gateway-result.ts'
import { buildEndToEndResult } from '../path/hop-path.ts'
import { buildDnsResult } from '../path/name-path.ts'
import type { TraceResult } from '../path/path.ts'
import { buildIngressResult } from '../path/url-path.ts'
import { type EngineContext, proxySettingsOf } from './engine-context.ts'
import type { EntryPointResult } from './survey-service.ts'
import type {
  DnsTraceRequest,
  ExplainTraceRequest,
  HttpTraceRequest,
  PacketTraceRequest,
  TraceRequest,
} from './trace-request.ts'

/** Rejects if the request is malformed or names something that is not in the input. */
export async function trace(context: EngineContext, traceRequest: TraceRequest): Promise<TraceResult> {
  switch (traceRequest.kind) {
    case 'explain':
      return traceEndToEnd(context, traceRequest)
    case 'name':
      return traceDnsQuery(context, traceRequest)
    case 'connection':
      return tracePacket(context, traceRequest)
    case 'url':
      return traceHttpRequest(context, traceRequest)
  }
}

/** Follows a connection through every layer, as `kubewire explain` does. */
async function traceEndToEnd(
  { document, input }: EngineContext,
  { from, to }: ExplainTraceRequest,
): Promise<TraceResult> {
  // `to` is `[METHOD] DESTINATION`, so the destination is the last word.
  const [destination = '', method = 'GET'] = to.split(/\s+/).reverse()
  const diagnosis = await explain(input, { from, to: destination, method }, explainOptionsOf(document))
  return buildEndToEndResult(from, to, diagnosis)
}

export function explainOptionsOf({ flags, isComplete = false }: ClusterDocument): EngineOptions {
  return { isComplete, ingress: flags.ingressOptions ?? {}, corefile: flags.corefile, syntax: 'command' }
}

async function traceDnsQuery(
  { input, dns, objectIndex }: EngineContext,
  traceRequest: DnsTraceRequest,
): Promise<TraceResult> {
  const listener = plainDnsListener(dns().server)
  const client = resolveClientOrDestination(traceRequest.client, input)
  const lookup = await simulateLookup(listener, client.snapshot, { ...traceRequest, client: client.expandedText })
  if (lookup.attempts.length === 0)
    throw new ArgumentError(`this Pod does not use the cluster DNS (${lookup.notes.join('; ')})`)
  return buildDnsResult(listener, traceRequest.type, lookup, objectIndex())
}

function tracePacket(context: EngineContext, traceRequest: PacketTraceRequest): TraceResult {
  const { document, input, objectIndex, rulesetCache } = context
  const { objects, flags } = document
  const { snapshot } = input
  // Either end may name a workload. Resolving it gives the name of a Pod (`expandedText`), and a snapshot in which that
  // Pod exists. The snapshots are chained, so `to.snapshot` has the Pods of both ends.
  const from = resolveClientOrDestination(traceRequest.from, input)
  const to = resolveClientOrDestination(traceRequest.to, { objects, snapshot: from.snapshot })
  const resolvedRequest = { ...traceRequest, from: from.expandedText, to: to.expandedText }
  const nodeName = traceRequest.node || nodeForPacket(resolvedRequest, to.snapshot)
  const settings = proxySettingsOf(flags, nodeName)
  const node = selectedNodeOf(snapshot, settings)
  const packet = buildPacket(resolvedRequest, to.snapshot, node)
  const { family } = packet.destination
  const key = `${family} ${nodeName}`
  const ruleset = rulesetCache.get(key) ?? buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, family)).ruleset
  rulesetCache.set(key, ruleset)
  return buildPacketResult(
    ruleset,
    simulatePacket(ruleset, packet, { localAddresses: localAddresses(node) }),
    objectIndex(),
  )
}

function traceHttpRequest(
  { document, input, ingressTranslation, objectIndex }: EngineContext,
  traceRequest: HttpTraceRequest,
): TraceResult {
  // The client is 192.0.2.99, a documentation address that represents the internet.
  const request = parseRequestArguments([traceRequest.method, traceRequest.url], traceRequest.headers, '192.0.2.99')
  const { value: model } = ingressTranslation()
  // `gatewayTrace` is set if a Gateway of this controller handles the request. Otherwise either another controller
  // does, or this controller's Ingresses do. `branches` has one outcome for each weighted backend of a Gateway route,
  // and exactly one for an Ingress.
  const { gatewayTrace, branches } = simulateController(model, request)
  if (gatewayTrace === undefined) {
    const diagnosis = explainOtherController(input, model, request, document.flags.ingressOptions)
    const fromInternet = ''
    if (diagnosis !== undefined) return buildEndToEndResult(fromInternet, traceRequest.url, diagnosis)
  }
  const result =
    gatewayTrace === undefined
      ? buildIngressResult(model, request, branches[0], objectIndex())
      : buildGatewayResult(model, request, gatewayTrace, branches, objectIndex())
  const hints = routeHints(input.snapshot, model, request, gatewayTrace).map(({ what }) => what)
  return { ...result, remarks: [...hints, ...result.remarks] }
}

/**
 * Returns whether a client on the internet (`from: ''`) reaches `to`. The verdict `unknown` is replaced with `login` if
 * the route requires authentication, or with `restricted` if it admits only some source ranges.
 */
export async function simulateExternalClient(
  { document, input }: EngineContext,
  to: string,
): Promise<EntryPointResult> {
  const options = explainOptionsOf(document)
  const diagnosis = await explainVerdict(input, { from: '', to }, options)
  if (diagnosis.verdict !== 'unknown') return diagnosis
  // Authentication applies only if the destination is an HTTP request.
  const auth = parseConnectionTarget({ to }).request ? explainAuth(input, { to }, options) : undefined
  if (auth?.authentication === 'required') return { ...auth.diagnosis, verdict: 'login' }
  const isRestricted = diagnosis.hops.some(({ ranges }) => ranges !== undefined)
  return isRestricted ? { ...diagnosis, verdict: 'restricted' } : diagnosis
}
