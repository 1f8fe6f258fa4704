// One HTTP request as a person asks for it: `[METHOD] URL` and headers. Pure: the command and the browser page ask alike.

import type { Explanation } from '@kubewire/kube-model'
import {
  explainRequest,
  type Model,
  printOutcome,
  type RequestOutcome,
  type ServingBackend,
  type SimulatedRequest,
  type Trace,
} from '@kubewire/nginx-gen'
import { decideRequest } from '@kubewire/nginx-gen/internal'
import { ArgumentError } from '../errors.ts'
import { explainDataPlane, printServing } from './ingress-backend.ts'

/**
 * Reads the words of a request; without a method it is GET.
 *
 * @throws ArgumentError when there is no URL with scheme and host, or a header is none
 */
export function requestOf(
  words: readonly string[],
  headers: readonly string[],
  clientAddress: string,
): SimulatedRequest {
  const [first = '', second] = words
  const [method, text] = second === undefined ? ['GET', first] : [first.toUpperCase(), second]
  const [, scheme, host, path = '/'] = /^(https?):\/\/([^/?#]+)([/?].*)?$/i.exec(text) ?? []
  if (scheme === undefined || host === undefined || words.length > 2) {
    throw new ArgumentError(
      `expected [METHOD] URL such as GET https://shop.example.org/, found ${JSON.stringify(words.join(' '))}`,
    )
  }
  const port = portOf(host)
  return {
    scheme: scheme.toLowerCase() === 'https' ? 'https' : 'http',
    host,
    ...(port === undefined ? {} : { port }),
    path: path.startsWith('/') ? path : `/${path}`,
    method,
    headers: Object.fromEntries(headers.map(headerOf)),
    clientAddress,
  }
}

/** The way of a request in words; with the model of the configuration also what the data plane decides. */
export function explainAnswer(request: SimulatedRequest, trace: Trace, model?: Model): Explanation {
  const explanation = explainRequest(trace)
  const { steps = [] } = explanation
  const { outcome } = trace

  const serving = model === undefined ? [] : decideRequest(model, request, trace).backends
  // nginx shakes no hands where nothing listens, or where it passes TLS through.
  const isUnanswered = outcome.kind === 'refused' || (outcome.kind === 'other' && trace.server === undefined)
  const behind = model === undefined || isUnanswered ? [] : explainDataPlane(model, serving, request)
  const { scheme = 'http', method = 'GET', host, path = '/' } = request
  return {
    ...explanation,
    where: `${method} ${scheme}://${host}${path}`,
    what: model === undefined ? explanation.what : printAnswer(model, outcome, serving),
    steps: [...steps.filter((step) => !isHeader(step)), ...behind, ...steps.filter(isHeader)],
  }
}

/** What becomes of a request, with every backend that may get it. */
export function printAnswer(model: Model, outcome: RequestOutcome, serving: readonly ServingBackend[]): string {
  if (outcome.kind !== 'proxy' || serving.length === 0) return printOutcome(outcome)
  return printOutcome({ ...outcome, upstream: printServing(model, outcome.upstream, serving) })
}

// Headers are many and seldom the question: they come after who serves the request.
function isHeader({ kind }: Explanation): boolean {
  return kind === 'detail'
}

/** The port that a URL names: that of the listener. */
function portOf(host: string): number | undefined {
  const [, text] = /:([^:\]]*)$/.exec(host) ?? []
  if (text === undefined) return undefined
  const port = Number(text)
  if (/^[0-9]+$/.test(text) && port > 0 && port <= 65_535) return port
  throw new ArgumentError(`expected a port from 1 to 65535 in the URL, found ${JSON.stringify(text)}`)
}

function headerOf(text: string): [string, string] {
  const [, name, value = ''] = /^([^:\s]+)\s*:\s*(.*)$/.exec(text) ?? []
  if (name === undefined) throw new ArgumentError(`expected -H 'Name: value', found ${JSON.stringify(text)}`)
  return [name, value]
}
