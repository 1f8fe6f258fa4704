// The HTTP client for the control socket, a Unix socket that Lua code in nginx serves (lua/kubewire/control.lua). The
// controller uses it to "push" backends, certificates and routes into nginx's shared memory, which needs no reload. The
// health check and the metrics read nginx's status through it.
//
// A restarted controller takes over the nginx that is already running. nginx accepts pushes only from its "owner", the
// controller process that took over last.

import { existsSync } from 'node:fs'
import { request } from 'node:http'
import type { DynamicData } from '@kubewire/nginx-gen'
import type { DataChange } from '@kubewire/nginx-gen/internal'

/** A request to the control socket failed. `status` is the HTTP status, or `undefined` if nginx did not respond. */
export class PushError extends Error {
  override readonly name = 'PushError'
  readonly status: number | undefined
  constructor(message: string, status?: number, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.status = status
  }
}

/** The HTTP status with which nginx rejects a push after another controller process has taken over. */
export const takenOverStatus = 409

/**
 * The client of the control socket. Calls reject with `PushError` if nginx does not respond. They also do so on an
 * error status, except for `whyNotServing` and for pushes whose failure goes to a `PushListener`.
 */
export interface NginxControlClient {
  /** Makes this controller the owner of nginx. From then on, nginx rejects pushes from earlier controllers. */
  takeOver(): Promise<void>
  /** Reports whether this controller is still the owner. Before `takeOver`, the result is always true. */
  isOwner(): Promise<boolean>
  /** Replaces all backends and certificates in nginx, and all routes if they are given. */
  pushAll(data: Omit<DynamicData, 'routes'> & Partial<DynamicData>): Promise<void>
  /** Updates only the entries that `change` lists. A `null` value deletes its entry. */
  pushChange(change: DataChange): Promise<void>
  /** Has nginx compile these regular expressions, and returns the error for each one that fails. */
  findInvalidRegexes(patterns: readonly string[]): Promise<ReadonlyMap<string, string>>
  /** Makes nginx send `Connection: close` to HTTP/1 clients for the given time. */
  drainKeepAlive(milliseconds: number): Promise<void>
  /** Returns a counter that increases with every start and reload, or 0 before nginx listens. */
  fetchConfigGeneration(): Promise<number>
  /** Returns the reason why nginx cannot serve requests, or `undefined` if it can. */
  whyNotServing(): Promise<string | undefined>
  /** Returns the text of nginx's `stub_status` page. */
  fetchStubStatus(): Promise<string>
}

/** The path of the control socket, and the bearer token that it requires. */
export interface ControlSocket {
  readonly path: string
  readonly token: string
}

/**
 * Called with the error when nginx rejects a push, and with `undefined` when it accepts a full push. `kind` is
 * `backends`, `routes` or `servers`, which covers the certificates and the map from host name to certificate.
 */
export type PushListener = (kind: string, error: PushError | undefined) => void

/**
 * Creates the client. With `onResult`, a push that nginx rejects is reported to that callback and does not stop the
 * following pushes. A rejection with `takenOverStatus` still throws.
 */
export function createControlClient(socket: ControlSocket, onResult?: PushListener): NginxControlClient {
  // The number that nginx assigned to this controller in `takeOver`. It is sent with every push.
  let ownerId: number | undefined
  const post = async (path: string, body: object): Promise<string> => {
    const result = await sendRequest(socket, 'POST', path, JSON.stringify(body))
    if (result.status !== 201)
      throw new PushError(`nginx answered ${result.status} to ${path}: ${result.body.trim()}`, result.status)
    return result.body
  }
  // Throws if nginx does not respond or another controller has taken over. Any other rejection goes to `onResult`, or
  // is thrown if there is none.
  const pushData = async (kind: 'servers' | 'backends' | 'routes', body: object): Promise<void> => {
    try {
      await post(`/configuration/${kind}`, ownerId === undefined ? body : { owner: ownerId, ...body })
      // `whole` marks a full push, which replaces all data of its kind. Only that repairs an earlier failure, so
      // incremental pushes do not report success.
      if ('whole' in body) onResult?.(kind, undefined)
    } catch (error) {
      const isRejected = error instanceof PushError && error.status !== undefined && error.status !== takenOverStatus
      if (onResult === undefined || !isRejected) throw error
      onResult(kind, error)
    }
  }
  const get = async (path: string): Promise<string> => {
    const result = await sendRequest(socket, 'GET', path, '')
    if (result.status !== 200) throw new PushError(`nginx answered ${result.status} to ${path}`, result.status)
    return result.body
  }
  return {
    takeOver: async () => {
      ownerId = Number(await post('/owner', {}))
    },
    isOwner: async () => ownerId === undefined || Number(await get('/owner')) === ownerId,
    // A route must never refer to a missing backend, so both kinds of push add backends before the routes and remove
    // them afterwards. Here, the backends are first pushed without `whole`, which keeps the old ones.
    pushAll: async ({ backends, servers, certificates, routes }) => {
      await pushData('servers', { whole: true, servers, certificates })
      if (routes !== undefined) {
        await pushData('backends', { backends })
        await pushData('routes', { whole: true, hosts: routes })
      }
      await pushData('backends', { whole: true, backends })
    },
    pushChange: async ({ backends, servers, certificates, routes }) => {
      if (!isEmpty(servers) || !isEmpty(certificates)) await pushData('servers', { servers, certificates })
      if (isEmpty(routes)) {
        if (!isEmpty(backends)) await pushData('backends', { backends })
        return
      }
      const { updated, deleted } = splitDeletions(backends)
      if (!isEmpty(updated)) await pushData('backends', { backends: updated })
      await pushData('routes', { hosts: routes })
      if (!isEmpty(deleted)) await pushData('backends', { backends: deleted })
    },
    findInvalidRegexes: async (patterns) => {
      const result = await sendRequest(socket, 'POST', '/patterns', JSON.stringify(patterns))
      if (result.status !== 200) throw new PushError(`nginx answered ${result.status} to /patterns`, result.status)
      return new Map(Object.entries(JSON.parse(result.body) as { readonly [pattern: string]: string }))
    },
    drainKeepAlive: async (milliseconds) => {
      await post('/drain', { seconds: milliseconds / 1000 })
    },
    // Checking for the file is cheaper than a failed connection, and a starting nginx is polled every few milliseconds.
    fetchConfigGeneration: async () => (existsSync(socket.path) ? Number(await get('/generation')) : 0),
    whyNotServing: async () => {
      const { status } = await sendRequest(socket, 'GET', '/is-dynamic-lb-initialized', '')
      // nginx answers 503 before the first full push of backends, and 507 if the worker is out of connections.
      if (status === 507) return 'an nginx worker has no free connection (max-worker-connections)'
      return status === 200 ? undefined : 'dynamic load balancer not started'
    },
    fetchStubStatus: () => get('/nginx_status'),
  }
}

interface ControlResponse {
  readonly status: number
  readonly body: string
}

const responseTimeoutMs = 30_000

function sendRequest(
  { path: socketPath, token }: ControlSocket,
  method: string,
  path: string,
  body: string,
): Promise<ControlResponse> {
  return new Promise((resolve, reject) => {
    const fail = (cause: unknown): void =>
      reject(new PushError(`the control socket does not answer ${path}`, undefined, cause))
    const clientRequest = request(
      {
        socketPath,
        method,
        path,
        headers: { host: 'control', authorization: `Bearer ${token}`, 'content-length': Buffer.byteLength(body) },
        agent: false,
      },
      (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('error', fail)
        response.on('end', () => resolve({ status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() }))
      },
    )
    clientRequest.setTimeout(responseTimeoutMs, () =>
      clientRequest.destroy(new Error(`no answer within ${responseTimeoutMs} ms`)),
    )
    clientRequest.on('error', fail)
    clientRequest.end(body)
  })
}

/** Splits a change into the backends to set and those to delete, whose value is `null`. */
function splitDeletions(entries: DataChange['backends']): Record<'updated' | 'deleted', DataChange['backends']> {
  const all = Object.entries(entries)
  return {
    updated: Object.fromEntries(all.filter(([, text]) => text !== null)),
    deleted: Object.fromEntries(all.filter(([, text]) => text === null)),
  }
}

function isEmpty(entries: object): boolean {
  return Object.keys(entries).length === 0
}
