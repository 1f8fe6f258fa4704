// Parses an HTTP request that a user gives as `[METHOD] URL` and headers, and formats the result of simulating it. It
// does no I/O, so the command line and the browser page can both use it.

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
 * Parses the arguments `[METHOD] URL` and the `Name: value` headers into a request. The default method is GET.
 *
 * @throws ArgumentError when the URL lacks a scheme or host, or a header is malformed
 */
export function requestOf(
  args: readonly string[],
  headers: readonly string[],
  clientAddress: string,
): SimulatedRequest {
  const [first = '', second] = args
  const [method, text] = second === undefined ? ['GET', first] : [first.toUpperCase(), second]
  const [, scheme, host, path = '/'] = /^(https?):\/\/([^/?#]+)([/?].*)?$/i.exec(text) ?? []
  if (scheme === undefined || host === undefined || args.length > 2) {
    throw new ArgumentError(
      `expected [METHOD] URL such as GET https://shop.example.org/, found ${JSON.stringify(args.join(' '))}`,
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

/**
 * Describes the steps that nginx takes for a request, as recorded by the simulator in `trace`. If `model` (the
 * controller's view of the cluster) is given, adds what is chosen at run time: the certificate, backend and endpoints.
 */
export function explainAnswer(request: SimulatedRequest, trace: Trace, model?: Model): Explanation {
  const explanation = explainRequest(trace)
  const { steps = [] } = explanation
  const { outcome } = trace

  const serving = model === undefined ? [] : decideRequest(model, request, trace).backends
  // nginx chooses no certificate or HTTP backend (`dataPlaneSteps`) if nothing listens on the port (`refused`), or if
  // it passes TLS through, which shows as the outcome `other` without a `server` block.
  const hasNoHandshake = outcome.kind === 'refused' || (outcome.kind === 'other' && trace.server === undefined)
  const dataPlaneSteps = model === undefined || hasNoHandshake ? [] : explainDataPlane(model, serving, request)
  const { scheme = 'http', method = 'GET', host, path = '/' } = request
  return {
    ...explanation,
    where: `${method} ${scheme}://${host}${path}`,
    what: model === undefined ? explanation.what : printAnswer(model, outcome, serving),
    steps: [...steps.filter((step) => !isHeader(step)), ...dataPlaneSteps, ...steps.filter(isHeader)],
  }
}

/** Formats the outcome of a request, with every backend that may receive it. */
export function printAnswer(model: Model, outcome: RequestOutcome, serving: readonly ServingBackend[]): string {
  if (outcome.kind !== 'proxy' || serving.length === 0) return printOutcome(outcome)
  return printOutcome({ ...outcome, upstream: printServing(model, outcome.upstream, serving) })
}

// Steps of the kind `detail` are mostly headers. They are rarely of interest, so `explainAnswer` lists them last.
function isHeader({ kind }: Explanation): boolean {
  return kind === 'detail'
}

/** Returns the port in a URL's `host:port`, or `undefined` if it has none. */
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
