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
import { explainDataPlane, printServingBackends } from './ingress-backend.ts'

/**
 * Parses the arguments `[METHOD] URL` and the `Name: value` headers into a request. The default method is GET.
 *
 * @throws ArgumentError when the URL lacks a scheme or host, or a header is malformed
 */
export function parseRequestArguments(
  args: readonly string[],
  headers: readonly string[],
  clientAddress: string,
): SimulatedRequest {
  const [first = '', second] = args
  const [method, text] = second === undefined ? ['GET', first] : [first.toUpperCase(), second]
  // A client does not send the fragment.
  const [, scheme, host, path = '/'] = /^(https?):\/\/([^/?#]+)([/?].*)?$/i.exec(text.replace(/#.*/, '')) ?? []
  if (scheme === undefined || host === undefined || args.length > 2) {
    throw new ArgumentError(
      `expected [METHOD] URL such as GET https://shop.example.org/, found ${JSON.stringify(args.join(' '))}`,
    )
  }
  const port = parsePort(host)
  return {
    scheme: scheme.toLowerCase() === 'https' ? 'https' : 'http',
    host,
    ...(port === undefined ? {} : { port }),
    path: path.startsWith('/') ? path : `/${path}`,
    method,
    headers: Object.fromEntries(headers.map(parseHeader)),
    clientAddress,
  }
}

/**
 * Describes the steps that nginx takes for a request, as recorded by the simulator in `trace`. If `model` (the
 * controller's view of the cluster) is given, adds what is chosen at run time: the certificate, backend and endpoints.
 */
export function explainHttpOutcome(request: SimulatedRequest, trace: Trace, model?: Model): Explanation {
  const explanation = explainRequest(trace)
  const { steps = [] } = explanation
  const { outcome } = trace

  const servingBackends = model === undefined ? [] : decideRequest(model, request, trace).receivingBackends
  // nginx chooses no certificate or HTTP backend (`dataPlaneSteps`) if nothing listens on the port (`refused`), or if
  // it passes TLS through, which shows as the outcome `other` without a `server` block.
  const hasNoHandshake = outcome.kind === 'refused' || (outcome.kind === 'other' && trace.server === undefined)
  const dataPlaneSteps = model === undefined || hasNoHandshake ? [] : explainDataPlane(model, servingBackends, request)
  const { scheme = 'http', method = 'GET', host, path = '/' } = request
  return {
    ...explanation,
    where: `${method} ${scheme}://${host}${path}`,
    what: model === undefined ? explanation.what : printHttpOutcome(model, outcome, servingBackends),
    steps: [...steps.filter((step) => !isDetailStep(step)), ...dataPlaneSteps, ...steps.filter(isDetailStep)],
  }
}

/** Formats the outcome of a request, with every backend that may receive it. */
export function printHttpOutcome(
  model: Model,
  outcome: RequestOutcome,
  servingBackends: readonly ServingBackend[],
): string {
  if (outcome.kind !== 'proxy' || servingBackends.length === 0) return printOutcome(outcome)
  return printOutcome({ ...outcome, upstream: printServingBackends(model, outcome.upstream, servingBackends) })
}

// Steps of the kind `detail` are mostly headers. They are rarely of interest, so `explainHttpOutcome` lists them last.
function isDetailStep({ kind }: Explanation): boolean {
  return kind === 'detail'
}

/** Returns the port in a URL's `host:port`, or `undefined` if it has none. */
function parsePort(host: string): number | undefined {
  const [, text] = /:([^:\]]*)$/.exec(host) ?? []
  if (text === undefined) return undefined
  const port = Number(text)
  if (/^[0-9]+$/.test(text) && port > 0 && port <= 65_535) return port
  throw new ArgumentError(`expected a port from 1 to 65535 in the URL, found ${JSON.stringify(text)}`)
}

function parseHeader(text: string): [string, string] {
  const [, name, value = ''] = /^([^:\s]+)\s*:\s*(.*)$/.exec(text) ?? []
  if (name === undefined) throw new ArgumentError(`expected -H 'Name: value', found ${JSON.stringify(text)}`)
  return [name, value]
}
