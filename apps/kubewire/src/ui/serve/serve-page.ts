// The HTTP server of `kubewire ui`, for a browser on this machine only. It serves the static files to anyone, and data
// only to a request with its random token, because every user of the machine can connect. A request whose Host header
// is not a loopback name is rejected, which prevents DNS rebinding.

import { randomBytes, timingSafeEqual } from 'node:crypto'
import { type EndpointHandler, type EndpointReply, type EndpointRequest, serveEndpoints } from '@kubewire/daemon-kit'
import type { PageFile } from './page-files.ts'
import type { UiSource } from './ui-source.ts'

/** A running UI server. */
export interface PageServer {
  /** Of the form `http://127.0.0.1:PORT/?token=TOKEN`. */
  readonly url: string
  close(): Promise<void>
}

/** Starts listening on 127.0.0.1. Port 0 selects any free port. Rejects with Node's error when the port is in use. */
export async function servePage(files: readonly PageFile[], source: UiSource, port: number): Promise<PageServer> {
  const byPath = new Map(files.map((file) => [file.path, file]))
  const token = randomBytes(24).toString('hex')
  const serveData = (data: (query: URLSearchParams) => unknown): EndpointHandler =>
    withRequestChecks(async ({ query }) =>
      isSameToken(query.get('token') ?? '', token)
        ? { contentType: 'application/json; charset=utf-8', body: JSON.stringify(await data(query)) }
        : { status: 403, body: 'the token is missing or wrong; open the URL that kubewire ui printed\n' },
    )
  const routes: Record<string, EndpointHandler> = {
    // This route also matches every unknown path, so that error responses get the security headers too.
    '/': withRequestChecks(({ path }) => {
      const file = byPath.get(path)
      return file === undefined
        ? { status: 404, body: 'no such page\n' }
        : { contentType: file.contentType, body: file.body }
    }),
    '/cluster.json': serveData(() => source.current().document),
    // The `generation` of /cluster.json, which the page polls. A page that is loading adds `refresh`.
    '/generation': serveData(async (query) => {
      if (query.has('refresh')) await source.refresh()
      return { generation: source.current().document.generation }
    }),
    '/position': serveData((query) => ({
      position: source.current().positionOf?.(query.get('object') ?? '', query.get('field') ?? ''),
    })),
  }
  const server = await serveEndpoints({ address: '127.0.0.1', port, routes, maxConnections: 64 })
  return { url: `http://127.0.0.1:${server.port}/?token=${token}`, close: () => server.close() }
}

function isSameToken(given: string, token: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(token)]
  return a.length === b.length && timingSafeEqual(a, b)
}

const headers = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "worker-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cache-control': 'no-store',
} as const

/** Wraps a handler so that it runs only for allowed requests, and every response has the security headers above. */
function withRequestChecks(handler: EndpointHandler): EndpointHandler {
  return async (request) => {
    const reply = rejectionResponseFor(request) ?? (await handler(request))
    return { ...reply, headers: { ...headers, ...reply.headers } }
  }
}

/** Returns the error response for a request that is not allowed, or `undefined` if it is allowed. */
export function rejectionResponseFor({
  method,
  headers: requestHeaders,
}: Pick<EndpointRequest, 'method' | 'headers'>): EndpointReply | undefined {
  if (method !== 'GET' && method !== 'HEAD')
    return { status: 405, headers: { allow: 'GET, HEAD' }, body: 'only GET and HEAD are allowed\n' }
  const host = (requestHeaders.host ?? '').toLowerCase().replace(/:\d+$/, '')
  if (!loopbackNames.has(host)) return { status: 403, body: 'the Host header must be 127.0.0.1 or localhost\n' }
  // Another site may link to this page, but may not fetch from it. Browsers report who started a request in
  // Sec-Fetch-Site, where `none` means the user, for example through the address bar.
  const site = requestHeaders['sec-fetch-site']
  const isNavigation = requestHeaders['sec-fetch-mode'] === 'navigate'
  const isFromOtherSite = site !== undefined && site !== 'same-origin' && site !== 'none'
  if (isFromOtherSite && !isNavigation) {
    return { status: 403, body: 'cross-site requests are denied\n' }
  }
  return undefined
}

const loopbackNames: ReadonlySet<string> = new Set(['127.0.0.1', 'localhost', '[::1]'])
