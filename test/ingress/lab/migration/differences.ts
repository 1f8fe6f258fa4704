// What differs between two real responses, and how an entry of `ingress diff` would have to say so. Nothing here comes from `diff`.

import { addresses } from '../addresses.ts'

/** A difference has an `aspect` and two values. These are in the reference, which gives the reason for each. */
export const harmless = {
  '`X-Request-ID`': ({ aspect }) => aspect === 'backend header x-request-id',
  "The client's own `ssl-client-cert`": ({ aspect, before, after }) =>
    aspect === 'backend header ssl-client-cert' && before === 'forged' && after === undefined,
  'No response without a client certificate': ({ aspect, before, after }) =>
    aspect === 'status' && before === 400 && after === 0,
  'A redirect or 204 instead of 400 or 413': ({ aspect, before, after }) =>
    aspect === 'status' && [400, 413].includes(before) && [204, 301, 302, 307, 308].includes(after),
  'A preflight from an origin that is not listed': ({ aspect, after, sent, responses }) =>
    aspect === 'status' &&
    after === 204 &&
    sent.headers?.['access-control-request-method'] !== undefined &&
    responses.every(({ headers }) => headers['access-control-allow-origin'] === undefined),
  'A trailing slash in the HTTPS redirect': ({ aspect, before, after, sent }) =>
    aspect === 'location' && sent.scheme === 'http' && `${before}/` === after,
  'CORS on a URL that redirects to HTTPS': ({ aspect, before, sent, responses: [, after] }) =>
    sent.scheme === 'http' && after.status === 308 && (aspect.startsWith('CORS ') || before === 204),
}

const listOf = (text) =>
  text
    ?.toLowerCase()
    .split(/\s*,\s*/)
    .sort()
    .join()

/** What a browser lets a page of this origin do. Source: the Fetch standard. */
function corsOf({ method, headers: { origin } = {} }, headers) {
  const allowed = headers['access-control-allow-origin']
  if (origin === undefined || ![origin, '*'].includes(allowed)) return {}
  const hasCredentials = allowed === origin && headers['access-control-allow-credentials'] === 'true'
  const names = method === 'OPTIONS' ? ['allow-methods', 'allow-headers', 'max-age'] : ['expose-headers']
  return {
    'CORS access': hasCredentials ? 'with credentials' : 'without credentials',
    ...Object.fromEntries(names.map((name) => [`CORS ${name}`, listOf(headers[`access-control-${name}`])])),
  }
}

function aspectsOf(sent, { headers, backend }) {
  const { headers: received = {}, ...rest } = backend ?? {}
  return {
    location: headers.location,
    cookies: headers['set-cookie']?.map((cookie) => cookie.replace(/=[^;]*/, '').replace(/Expires=[^;]*/, '')).join(),
    ...corsOf(sent, headers),
    ...Object.fromEntries(Object.entries(rest).map(([name, value]) => [`backend ${name}`, value])),
    ...Object.fromEntries(Object.entries(received).map(([name, value]) => [`backend header ${name}`, value])),
  }
}

/** If the status differs, everything else follows from that. */
export function differencesOf({ sent, before, after }) {
  const responses = [before, after]
  const [old, now] =
    before.status === after.status
      ? responses.map((response) => aspectsOf(sent, response))
      : responses.map(({ status }) => ({ status }))
  return Object.keys({ ...old, ...now })
    .filter((aspect) => old[aspect] !== now[aspect])
    .map((aspect) => ({ aspect, before: old[aspect], after: now[aspect], sent, responses }))
}

/** The protection whose loss explains that a status is gone. */
const protections = { 400: /client certificate/, 403: /source ranges/, 413: /body size/ }

/** The backend's own answer, or that of nginx. A rejected listener answers 503 on the shared address and 404 elsewhere. */
function statusPattern(status) {
  if (status === 200 || status === 502) return /goes to|passes TLS/
  return new RegExp(`answers (${status === 503 ? '503|404' : status})\\b`)
}

const serviceOf = (address) => (address === addresses.victim ? '/web:' : '/next:')

/** Whether an entry of `diff` is about this difference. That `diff` reports something else on the host is not enough. */
export function describes({ question = '', before = '', after = '' }, difference) {
  const { aspect } = difference
  const text = `${question} ${before} ${after}`
  if (aspect === 'status' && difference.before === 200 && difference.after === 502)
    return question.startsWith('TLS to the backend')
  if (aspect === 'status')
    return (
      protections[difference.before]?.test(question) ||
      (statusPattern(difference.before).test(before) && statusPattern(difference.after).test(after))
    )
  if (aspect === 'location') return [before, after].every((one) => /^answers 30/.test(one)) && before !== after
  if (aspect === 'cookies') return text.includes('affinity')
  if (aspect === 'CORS access') return text.includes('CORS')
  if (aspect.startsWith('CORS ')) return text.includes(aspect.replace('CORS ', 'access-control-'))
  if (aspect === 'backend address')
    return before.includes(serviceOf(difference.before)) && after.includes(serviceOf(difference.after))
  if (aspect === 'backend target') {
    const [old, now] = [before, after].map((one) => / as \w+ (\S+)/.exec(one)?.[1])
    return old !== undefined && now !== undefined && old !== now
  }
  if (aspect === 'backend protocol') return /protocol: |TLS to the backend/.test(text)
  const header = aspect.replace('backend header ', '')
  const isIdentity = header.startsWith('ssl-client-') && question.startsWith('client certificate')
  return isIdentity || text.includes(`request header ${header}:`) || text.includes(`sent in ${header}`)
}
