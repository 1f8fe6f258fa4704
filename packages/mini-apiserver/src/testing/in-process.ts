// A server for this package's tests. It calls the handlers directly, without sockets, and uses a manual clock.

import type { JsonObject } from '@kubewire/kube-model/internal/api'
import { createManualClock, type ManualClock } from '../clock.ts'
import { createState, type StateOptions } from '../create-state.ts'
import { handleRequest } from '../http/handle-request.ts'
import type { ServerState } from '../server-state.ts'
import { admin } from '../users.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { listDocument } from '../verbs/list.ts'
import type { WatchEvent } from '../verbs/watch.ts'

/** A server under test. */
export interface TestServer {
  readonly state: ServerState
  readonly clock: ManualClock
  /**
   * Sends a request such as `GET /api/v1/pods` as the administrator. A string body is sent unchanged, and any other as
   * JSON.
   */
  sendRequest(
    request: string,
    body?: unknown,
    contentType?: string,
  ): Promise<{ readonly status: number; readonly body: JsonObject }>
  /** Opens a watch and collects its events in `frames`. A final `null` means that the server ended the watch. */
  watch(path: string): Promise<{ readonly frames: (WatchEvent | null)[]; stop(): void }>
}

/** Creates a test server with a fixed random seed. */
export function createTestServer(options: StateOptions = {}): TestServer {
  const clock = createManualClock()
  let seed = 1
  // The Park–Miller pseudorandom number generator.
  const random = (): number => {
    seed = (seed * 16807) % 2147483647
    return seed / 2147483647
  }
  const state = createState({ clock, random, ...options }, new Map([['admin', admin]]))
  const dispatch = (request: string, body?: unknown, contentType = 'application/json'): Promise<ApiResponse> => {
    const [method = '', path = ''] = request.split(' ')
    const url = new URL(path, 'http://server')
    const text = typeof body === 'string' ? body : (JSON.stringify(body) ?? '')
    return handleRequest(state, {
      method,
      path: url.pathname,
      query: url.searchParams,
      user: admin,
      userAgent: 'test',
      contentType,
      accept: undefined,
      headers: {},
      readBody: async () => Buffer.from(text),
    })
  }
  return {
    state,
    clock,
    sendRequest: async (request, body, contentType) => statusAndBodyOf(await dispatch(request, body, contentType)),
    watch: async (path) => {
      const response = await dispatch(`GET ${path}`)
      if (response.kind !== 'watch') throw new Error(`no watch: ${JSON.stringify(statusAndBodyOf(response))}`)
      const frames: (WatchEvent | null)[] = []
      const stop = response.start({ send: (frame) => frames.push(frame), end: () => frames.push(null) })
      return { frames, stop }
    },
  }
}

function statusAndBodyOf(response: ApiResponse): { status: number; body: JsonObject } {
  switch (response.kind) {
    case 'object':
      return { status: response.status, body: response.object }
    case 'list':
      return { status: 200, body: listDocument(response.list) }
    case 'document':
      return { status: response.status, body: response.document }
    case 'text':
      return { status: response.status, body: { text: response.text } }
    default:
      return { status: 200, body: {} }
  }
}
