// Checks the order of updates with dynamic routing: a route that the running nginx can serve is pushed at once, and one
// that needs a new settings class waits for the reload.

import { describe, expect, it } from 'vitest'
import type { NginxState } from '../generate/shared-memory/changes.ts'
import type { Model } from '../read/model/model.ts'
import { foundState } from './found-state.ts'
import { planUpdate, withChange, withDataOf } from './plan-update.ts'

const model = {
  settings: {},
  servers: [],
  backends: [],
  stream: [],
  files: [],
  tls: { defaultCertificate: undefined },
} as unknown as Model

const entry = (name: string): string => JSON.stringify({ kind: 'host', routes: [{ class: `@class-${name}`, set: [] }] })

function state(routes: { readonly [host: string]: string }, more: Partial<NginxState> = {}): NginxState {
  const classes = [...new Set(Object.values(routes).flatMap((text) => text.match(/@class-[0-9a-f]+/g) ?? []))]
  return {
    ...{ model, text: 'text', frame: 'f1', classes, rendered: classes, routed: new Set(Object.keys(routes)) },
    data: { backends: {}, servers: {}, certificates: {}, routes },
    ...more,
  }
}

describe('a route', () => {
  const running = state({ 'a.test': entry('a') })

  it('is added or removed without a reload if nginx has its settings class', () => {
    const wanted = state({ 'b.test': entry('a') })
    expect(planUpdate(running, wanted)).toMatchObject({
      kind: 'data',
      change: { routes: { 'a.test': null, 'b.test': entry('a') } },
    })
  })

  it('that needs a new settings class waits for the reload, while other routes are pushed early', () => {
    const wanted = state({ 'a.test': entry('a'), 'b.test': entry('a'), 'c.test': entry('c') })
    const plan = planUpdate(running, wanted)
    expect(plan).toMatchObject({
      kind: 'reload',
      reasons: ['host c.test has settings that are new'],
      early: { routes: { 'b.test': entry('a') } },
    })
    expect(plan.kind === 'reload' && plan.early.routes).not.toHaveProperty('c.test')
  })

  it('is not removed early if a reload is needed anyway', () => {
    const wanted = state({}, { frame: 'f2' })
    expect(planUpdate(running, wanted)).toMatchObject({ kind: 'reload', early: { routes: {} } })
  })
})

it('needs no reload when a settings class becomes unused, or is used again', () => {
  const running = state({ 'a.test': entry('a'), 'b.test': entry('b') })
  const without = withDataOf(running, state({ 'a.test': entry('a') }))
  expect(without.rendered).toContain('@class-b')
  expect(planUpdate(without, state({ 'a.test': entry('a'), 'b.test': entry('b') })).kind).toBe('data')
})

it('does not push data again that was already pushed early', () => {
  const running = state({ 'a.test': entry('a') })
  const wanted = state({ 'a.test': entry('a'), 'b.test': entry('a') })
  const pushed = withChange(running, { backends: {}, servers: {}, certificates: {}, routes: { 'b.test': entry('a') } })
  expect(planUpdate(pushed, wanted).kind).toBe('nothing')
})

describe('an nginx that another controller has started', () => {
  const wanted = state({ 'a.test': entry('a') }, { frame: 'abc' })
  const text = (frame: string, name: string): string =>
    `# routes are data, frame ${frame}\nhttp {\n  server {\n    location @class-${name} {\n    }\n  }\n}\n`

  it('is not reloaded if it has the wanted configuration hash and settings classes', () => {
    expect(planUpdate(foundState(text('abc', 'a'), wanted), wanted).kind).toBe('nothing')
  })

  it('is reloaded if it lacks a settings class, has another configuration hash, or has no dynamic routing', () => {
    for (const found of [text('abc', 'b'), text('abd', 'a'), 'http { }']) {
      expect(planUpdate(foundState(found, wanted), wanted).kind).toBe('reload')
    }
  })
})
