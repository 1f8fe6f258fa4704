// A front for kube-apiserver that treats the requests of one candidate as a fault says.

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createSecureServer } from 'node:http2'
import https from 'node:https'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RealApiServer } from '../../harness/api-server.ts'
import { keyPair } from '../../harness/cluster-pki.ts'
import type { Request, Response } from '../../harness/front-proxy.ts'
import { type Listening, listen } from '../../harness/listen.ts'
import type { ElectionFault, Treatment } from './election-cases.ts'

export type HttpVersion = 'HTTP/1.1' | 'HTTP/2'

export interface ElectionFront extends Listening {
  /** Lets the fault begin with the next request, and resolves to that time. */
  begin(fault: ElectionFault): Promise<number>
}

export async function startElectionFront(api: RealApiServer, version: HttpVersion): Promise<ElectionFront> {
  let treat = (): Treatment => ({ kind: 'pass' })
  const frozenPorts = new Set<number | undefined>()
  const answer = async (request: Request, response: Response): Promise<void> => {
    const treatment = treat()
    const { remotePort } = request.socket
    const body = await buffer(request)
    if (treatment.kind === 'freeze') frozenPorts.add(remotePort)
    if (treatment.kind === 'ignore' || frozenPorts.has(remotePort)) return
    if (treatment.kind === 'reset')
      return void [...front.sockets].find((socket) => socket.remotePort === remotePort)?.resetAndDestroy()
    if (treatment.kind === 'reject') {
      response.writeHead(treatment.status, treatment.retryAfter ? { 'retry-after': treatment.retryAfter } : {})
      return void response.end()
    }
    if (treatment.kind === 'conflict') await editLease(api, request.url ?? '')
    if (treatment.kind === 'delayRequest') await sleep(treatment.ms)
    const answered = await forward(api, request, body)
    const content = await buffer(answered)
    if (treatment.kind === 'loseResponse') return
    if (treatment.kind === 'delayResponse') await sleep(treatment.ms)
    response.writeHead(answered.statusCode ?? 502, { 'content-type': answered.headers['content-type'] })
    if (treatment.kind === 'stallBody') response.write(content.subarray(0, 10))
    else response.end(content)
  }
  // A request fails here if its client has gone, or when the run ends.
  const onRequest = (request: Request, response: Response): void =>
    void answer(request, response).catch(() => response.destroy())
  const pair = keyPair('server')
  const server = version === 'HTTP/2' ? createSecureServer(pair, onRequest) : https.createServer(pair, onRequest)
  const front = await listen(server, 'https')
  const begin = (fault: ElectionFault): Promise<number> =>
    new Promise((resolve) => {
      let count = 0
      let startMs: number | undefined
      treat = () => {
        startMs ??= performance.now()
        resolve(startMs)
        return fault.treat(count++, performance.now() - startMs)
      }
    })
  return { ...front, begin }
}

async function forward(api: RealApiServer, request: Request, body: Buffer): Promise<IncomingMessage> {
  const passedOn = Object.entries(request.headers).filter(([name]) =>
    /^(?:accept|authorization|content-type)$/.test(name),
  )
  const { method, url: path } = request
  const options = { socketPath: api.socketPath, rejectUnauthorized: false, headers: Object.fromEntries(passedOn) }
  const [response] = await once(https.request({ ...options, method, path }).end(body), 'response')
  return response
}

function editLease(api: RealApiServer, url: string): Promise<unknown> {
  const body = { metadata: { labels: { edited: 'yes' } } }
  return api.request('PATCH', url.replace(/\?.*/, ''), { body, contentType: 'application/merge-patch+json' })
}
