// Turns a real reply into assertions that a user could write about its request, both true and untrue.

import type { Assertion } from './evaluate.ts'
import { backendPorts, type Reply, type SentRequest } from './mocks.ts'

const responseHeaders = [
  'x-frame-options',
  'x-test',
  'strict-transport-security',
  'cache-control',
  'set-cookie',
  'access-control-allow-origin',
]
const requestHeaders = [
  'host',
  'x-test',
  'x-beta',
  'x-user',
  'x-real-ip',
  'x-request-id',
  'x-forwarded-proto',
  'x_name',
  'authorization',
]

/** A pattern of a scenario that matches any other text. */
const anythingBut = (text: string): string => `/^(?!${text.replaceAll(/\W/g, '\\$&')}$)/`
const urlOf = ({ scheme, host, path }: SentRequest): string => `${scheme}://${host}${path}`

/** Whether the request arrived at an application, and not as the request for an error page. */
export function isAdmitted({ arrival }: Reply): boolean {
  return arrival !== undefined && !isErrorPage(arrival)
}

function isErrorPage({ path, headers }: Reply['arrival']): boolean {
  return path === '/api/page' || ('x-code' in headers && !('x-scheme' in headers))
}

/** The assertions of a `requests` scenario. */
export function aboutResponse({ hasCredentials: _, ...request }: SentRequest, reply: Reply): readonly Assertion[] {
  const { status, headers, arrival } = reply
  const untrueHeaders = (names, actual) =>
    names.flatMap((name) =>
      name in actual
        ? [{ absentHeaders: [name] }, { headers: { [name]: anythingBut(actual[name]) } }]
        : { headers: { [name]: '/.+/' } },
    )
  const untrue = [
    status === 0 ? { status: '/.+/' } : { notStatus: status },
    { location: anythingBut(headers.location ?? '') },
    ...Object.keys(backendPorts).flatMap((name) => (name === arrival?.backend ? [] : { backend: `victim/${name}` })),
    ...(status === 0 ? [] : untrueHeaders(responseHeaders, headers)),
    ...(arrival
      ? [{ path: anythingBut(arrival.path) }, ...untrueHeaders(requestHeaders, arrival.headers)].map((upstream) => ({
          upstream,
        }))
      : []),
  ]
  const assertion = (expect, isTrue) => ({ key: 'requests', item: { ...request, expect }, isTrue, evidence: reply })
  return [...untrue.map((expect) => assertion(expect, false)), ...(status === 0 ? [] : [assertion({ status }, true)])]
}

/** The assertions of `toServe`. */
export function aboutServing({ client, hasCredentials: _, ...rest }: SentRequest, reply: Reply): readonly Assertion[] {
  const toServe = (answer, isTrue) => ({
    matcher: 'toServe',
    args: [{ ...rest, clientAddress: client }, answer],
    isTrue,
    evidence: reply,
  })
  return [
    ...Object.keys(backendPorts).map((name) => toServe(`svc/victim/${name}`, name === reply.arrival?.backend)),
    ...(reply.arrival ? [] : [toServe(String(reply.status || 'refused'), true)]),
  ]
}

/** The assertions of `explain`, and of the scenarios and matchers that rest on it. */
export function aboutConnection(request: SentRequest, reply: Reply): readonly Assertion[] {
  // `explain` follows a redirect, and the client does not.
  if ('location' in reply.headers) return []
  const { client: from, method, headers, hasCredentials } = request
  const [to, reaches, evidence] = [urlOf(request), isAdmitted(reply), reply]
  const credentials = [hasCredentials ? 'all' : 'none']
  const lines = Object.entries(headers).map((header) => header.join(': '))
  const item = { from, to, method, headers }
  // Without `credentials`, a backend is asserted for a client that passes every login.
  const backends = ['site', 'api', 'next'].map((name) => ({
    key: 'connections',
    item: { ...item, ...(!hasCredentials && { credentials }), expect: { backend: `svc/victim/${name}` } },
    isTrue: reaches && name === reply.arrival.backend,
  }))
  const isLoginKnown = !hasCredentials && (reaches || reply.status === 401)
  return [
    ...backends,
    { key: 'connections', item: { ...item, credentials, expect: { verdict: 'fails' } }, isTrue: !reaches },
    { matcher: 'toReach', args: [from, to, { method, headers: lines, credentials }], isTrue: reaches },
    { explain: [method, to, `--from=${from}`, ...lines.flatMap((line) => ['-H', line])], isTrue: reaches },
    ...(isLoginKnown
      ? [
          { key: 'requireLogin', item, isTrue: !reaches },
          { matcher: 'toRequireLogin', args: [to, { from, method, headers: lines }], isTrue: !reaches },
        ]
      : []),
  ].map((assertion) => ({ ...assertion, evidence }))
}
