// The Web Worker of `kubewire ui`, which keeps the analysis off the page's thread. It fetches the Kubernetes objects
// (the "input") from the server, and answers the page's messages: `load` fetches the input again, `ask` traces a DNS
// query, connection or HTTP request, `check` lists problems and lint findings, and `read-object` prints one object.

import { type Position, printRef } from '@kubewire/kube-model'
import { messageOf } from '@kubewire/kube-model/internal'
import type { ClusterDocument } from '../cluster-document.ts'
import { createEngine, type Engine } from '../engine/create-engine.ts'
import type { EngineReply, EngineRequest } from '../engine/engine-messages.ts'
import { printYaml } from '../view/print-yaml.ts'

// The analysis engine of the latest `load` message. It is a promise, so that requests that arrive during the load wait
// for it.
let currentEngine: Promise<Engine> | undefined

self.addEventListener('message', (event: MessageEvent<EngineRequest>) => {
  void handleRequest(event.data)
})

async function handleRequest(request: EngineRequest): Promise<void> {
  try {
    if (request.kind === 'load') return await load(request.token)
    if (currentEngine === undefined) return
    const engine = await currentEngine
    switch (request.kind) {
      case 'ask':
        reply(await trace(engine, request))
        return
      case 'check':
        reply({ kind: 'checked', problems: engine.problems(), findings: engine.findings() })
        return
      case 'read-object': {
        const object = engine.findObject(request.ref)
        const text = object === undefined ? `${printRef(request.ref)} is not in the input\n` : printYaml(object)
        reply({ kind: 'object-read', ref: request.ref, text })
      }
    }
  } catch (error) {
    reply({ kind: 'failed', message: messageOf(error) })
  }
}

async function load(token: string): Promise<void> {
  const loading = loadEngine(token)
  currentEngine = loading
  const loaded = await loading.then(
    ({ summary }): EngineReply => ({ kind: 'loaded', summary }),
    (error): EngineReply => ({ kind: 'lost', message: `${messageOf(error)}; reload the page` }),
  )
  if (currentEngine !== loading) return
  reply(loaded)
  if (loaded.kind === 'loaded' && loaded.summary.loadError === undefined) await surveyServices(loading)
}

async function loadEngine(token: string): Promise<Engine> {
  const get = async <T>(path: string, query: Record<string, string> = {}): Promise<T> => {
    const response = await fetch(`${path}?${new URLSearchParams({ ...query, token })}`)
    if (!response.ok) throw new Error(`the server returned ${response.status}: ${(await response.text()).trim()}`)
    return (await response.json()) as T
  }
  return createEngine(
    await get<ClusterDocument>('/cluster.json'),
    async (object, field) => (await get<{ readonly position?: Position }>('/position', { object, field })).position,
  )
}

/**
 * Sends the page a survey of each Service: who may call it, and whether its entry points from outside work. It yields
 * between Services so that trace requests are answered meanwhile, and stops when a newer input is loaded.
 */
async function surveyServices(loading: Promise<Engine>): Promise<void> {
  const engine = await loading
  for (const service of engine.summary.services) {
    await new Promise((resolve) => setTimeout(resolve))
    const survey = await engine.surveyService(service)
    if (currentEngine !== loading) return
    reply({ kind: 'surveyed', ref: service.ref, survey })
  }
}

/** Runs one trace. The reply repeats `sequenceNumber`, so that the page can discard outdated replies. */
async function trace(
  engine: Engine,
  { sequenceNumber, traceRequest }: EngineRequest & { readonly kind: 'ask' },
): Promise<EngineReply> {
  try {
    return { kind: 'answered', sequenceNumber, result: await engine.trace(traceRequest) }
  } catch (error) {
    return { kind: 'refused', sequenceNumber, message: messageOf(error) }
  }
}

function reply(message: EngineReply): void {
  self.postMessage(message)
}
