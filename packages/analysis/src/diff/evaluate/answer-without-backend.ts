// Classifies a response that the simulated nginx sends itself, so that `diff` can tell a protection, such as a 403 or a
// redirect to HTTPS, from a missing route. In the result, `deniedBy` names the protection. The simulator's `Trace` has
// the response (`outcome`) and the steps that led to it, each with an event name (`fact`).

import { printOutcome, type SimulatedRequest, type Trace } from '@kubewire/nginx-gen'
import { isTlsOffloaded } from '../samples/offloaded-requests.ts'
import { type AccessAnswer, notFoundAnswer } from './answer.ts'

/**
 * Returns the answer for a request that reaches no backend: a denial, a redirect or an error from nginx. With
 * `hasRanges`, a denied address is attributed to source ranges.
 */
export function answerWithoutBackend(
  request: SimulatedRequest,
  { outcome, steps }: Trace,
  hasRanges: boolean,
): AccessAnswer {
  const { scheme, host, path } = request
  const hasStep = (fact: string): boolean => steps.some((step) => step.fact === fact)
  if (hasStep('address-denied'))
    return { outcome: 'not-admitted', text: 'answers 403', deniedBy: hasRanges ? 'source ranges' : 'denial' }
  if (outcome.kind === 'other') return { outcome: 'not-admitted', text: printOutcome(outcome) }
  if (outcome.kind !== 'answer') return notFoundAnswer
  const { status, location } = outcome
  if (location === undefined) {
    // A 503 is a denial by the controller, unless the backend merely has no endpoints. 444 closes the connection.
    const isDenial = [401, 403, 444, 503].includes(status) && !hasStep('no-endpoints')
    return { outcome: 'not-admitted', text: printOutcome(outcome), status, deniedBy: isDenial ? 'denial' : undefined }
  }
  const secureUrl = `https://${host}${path}`
  // `isTlsOffloaded` means that a proxy in front of nginx has terminated the client's TLS connection.
  if (isTlsOffloaded(request) && location === secureUrl)
    return {
      outcome: 'not-admitted',
      text: `answers ${status} to the URL that the client asked for: a redirect loop`,
      status,
    }
  // ingress-nginx drops a trailing slash from this redirect.
  if (scheme === 'http' && [secureUrl, secureUrl.replace(/\/(?=\?|$)/, '')].includes(location))
    return {
      outcome: 'not-admitted',
      text: `answers ${status} to the same URL with https`,
      status,
      redirect: 'https',
      deniedBy: 'HTTPS redirect',
    }
  // The redirect goes to the same URL over HTTPS, but on an explicit port.
  const isToTlsPort = scheme === 'http' && location.replace(/:\d+\//, '/') === secureUrl
  // `https://example.org` becomes `https://example.org/`, so that both spellings compare equal.
  const target = location.replace(/^https?:\/\/[^/?]+$/, '$&/')
  return {
    outcome: 'not-admitted',
    status,
    redirect: isToTlsPort ? 'https' : 'elsewhere',
    location: target,
    text: printOutcome({ ...outcome, location: target }),
  }
}
