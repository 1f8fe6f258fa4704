// The web UI's Web Worker. It fetches the input from the server, creates the analysis engine, and answers the requests
// of page.ts.

import { printRef } from '@kubewire/kube-model'
import type { ClusterDocument } from '../cluster-document.ts'
import { createEngine, type Engine } from '../engine/create-engine.ts'
import type { EngineReply, EngineRequest } from '../engine/engine-messages.ts'
import { printYaml } from '../view/print-yaml.ts'

let engine: Promise<Engine> | undefined

self.addEventListener('message', (event: MessageEvent<EngineRequest>) => {
  void answer(event.data)
})

async function answer(request: EngineRequest): Promise<void> {
  try {
    if (request.kind === 'load') {
      const loading = load()
      engine = loading
      reply({ kind: 'loaded', summary: (await loading).summary })
      await surveyServices(loading)
      return
    }
    if (engine === undefined) return
    const ready = await engine
    switch (request.kind) {
      case 'ask':
        reply(await ask(ready, request))
        return
      case 'check':
        reply({ kind: 'checked', problems: ready.problems(), findings: ready.findings() })
        return
      case 'read-object': {
        const object = ready.object(request.ref)
        const text = object === undefined ? `${printRef(request.ref)} is not in the input\n` : printYaml(object)
        reply({ kind: 'object-read', ref: request.ref, text })
      }
    }
  } catch (error) {
    reply({ kind: 'failed', message: messageOf(error) })
  }
}

async function load(): Promise<Engine> {
  const response = await fetch('/cluster.json')
  if (!response.ok) throw new Error(`the server returned ${response.status}: ${(await response.text()).trim()}`)
  return createEngine((await response.json()) as ClusterDocument)
}

/**
 * Sends the page a survey of each Service: who may call it, and whether its entry points from outside work. It yields
 * between Services so that trace requests are answered meanwhile, and stops when a newer input is loaded.
 */
async function surveyServices(loading: Promise<Engine>): Promise<void> {
  const ready = await loading
  for (const service of ready.summary.services) {
    await new Promise((resolve) => setTimeout(resolve))
    const survey = await ready.survey(service)
    if (engine !== loading) return
    reply({ kind: 'surveyed', ref: service.ref, survey })
  }
}

async function ask(ready: Engine, { turn, question }: EngineRequest & { readonly kind: 'ask' }): Promise<EngineReply> {
  try {
    return { kind: 'answered', turn, answer: await ready.ask(question) }
  } catch (error) {
    return { kind: 'refused', turn, message: messageOf(error) }
  }
}

function reply(message: EngineReply): void {
  self.postMessage(message)
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
