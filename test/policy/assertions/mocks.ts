// The part of the test that runs inside a lab: the mock servers, and a client that records what really happens.

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { addresses } from '../../ingress/lab/addresses.ts'
import type { Lab } from '../../ingress/lab/lab.ts'

export const backendPorts = { site: 9101, api: 9102, next: 9103, errors: 9104 }
const [loginPort, mirrorPort] = [9105, 9106]
export const loginUrl = `http://${addresses.victim}:${loginPort}/`
export const mirrorUrl = `http://${addresses.victim}:${mirrorPort}`
/** Relative to nginx.conf. */
export const denyingFile = 'deny-clients.conf'

export interface SentRequest {
  readonly scheme: 'http' | 'https'
  readonly method: string
  readonly host: string
  readonly path: string
  readonly client: string
  readonly headers: Record<string, string>
  /** Whether it has the password, the session and the certificate, or none of them. */
  readonly hasCredentials: boolean
}

export interface Reply {
  /** 0 if the connection fails. */
  readonly status: number
  readonly headers: Record<string, string>
  readonly arrival?: { readonly backend: string; readonly path: string; readonly headers: Record<string, string> }
}

function headersOf({ headersDistinct }: http.IncomingMessage): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headersDistinct).map(([name, values]) => [name, [...new Set(values)].join(', ')]),
  )
}

async function startMocks(lab: Lab): Promise<void> {
  // The clients' addresses, and the cluster IPs for `service-upstream`.
  for (const range of ['198.51.100.0/24', '10.96.0.0/12'])
    execFileSync('ip', ['route', 'replace', 'local', range, 'dev', 'lo'])
  writeFileSync(join(lab.runDir, denyingFile), 'deny 198.51.100.0/24;\n')
  for (const [backend, port] of Object.entries({ ...backendPorts, mirror: mirrorPort }))
    http
      .createServer((request, response) =>
        response.end(JSON.stringify({ backend, path: request.url, headers: headersOf(request) })),
      )
      .listen(port)
  http
    .createServer(({ headers }, response) =>
      response.writeHead(headers.cookie?.includes('session=valid') ? 200 : 401, { 'x-user': 'ann' }).end(),
    )
    .listen(loginPort, addresses.victim)
}

function send(
  { scheme, method, host, path, client, headers, hasCredentials }: SentRequest,
  certificate,
): Promise<Reply> {
  const tls = { servername: host, rejectUnauthorized: false, ...(hasCredentials && certificate) }
  const options = { host: '127.0.0.1', localAddress: client, method, path, headers: { host, ...headers }, agent: false }
  return new Promise((resolve) => {
    const request = (scheme === 'https' ? https : http).request(
      { ...options, ...tls, signal: AbortSignal.timeout(60_000) },
      async (response) => {
        const body = await text(response).catch(() => '')
        const arrival = body.startsWith('{') ? JSON.parse(body) : undefined
        resolve({ status: response.statusCode, headers: headersOf(response), arrival })
      },
    )
    request.on('error', () => resolve({ status: 0, headers: {} })).end()
  })
}

/** Serves the rules and sends the requests. The rules are deleted again, so that no last good version of them stays. */
async function sendThroughRules(
  lab: Lab,
  { fixed, rules, settings, requests, certificate },
): Promise<readonly Reply[]> {
  lab.configure(settings)
  lab.apply(...fixed, ...rules)
  await lab.synced()
  const replies = await Promise.all(requests.map((request) => send(request, certificate)))
  lab.remove(...rules)
  return replies
}

export const assertionScenarios = { startMocks, sendThroughRules }
