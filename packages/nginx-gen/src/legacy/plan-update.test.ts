import { describe, expect, it } from 'vitest'
import { dynamicData, externalNames } from '../generate/shared-memory/backends.ts'
import type { NginxState } from '../generate/shared-memory/changes.ts'
import type { Backend } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import type { Server } from '../read/model/server.ts'
import { planUpdate } from './plan-update.ts'

const backend = (more: Partial<Backend> = {}): Backend => ({
  name: 'shop-tea-80',
  service: undefined,
  port: '80',
  endpoints: [{ address: '192.0.2.1', port: 8080 }],
  balancing: { kind: 'round-robin' },
  affinity: undefined,
  canary: undefined,
  alternatives: [],
  ...more,
})

const model = (more: Partial<Model> = {}): Model =>
  ({
    settings: { a: 1 },
    servers: [],
    backends: [backend()],
    tls: { defaultCertificate: undefined, certificates: [], hosts: {} },
    stream: [],
    files: [],
    ...more,
  }) as unknown as Model

const server = (host: string): Server => ({ host, locations: [] }) as unknown as Server

const state = (text: string, of: Model): NginxState => ({
  ...{ model: of, text, frame: text, classes: [], rendered: [], routed: new Set<string>() },
  data: dynamicData(of),
})

describe('planUpdate', () => {
  const running = state('text', model())
  const rows: readonly (readonly [fact: string, wanted: NginxState, plan: unknown])[] = [
    ['does nothing for an equal state', state('text', model()), { kind: 'nothing' }],
    [
      'pushes changed endpoints without a reload',
      state('text', model({ backends: [backend({ endpoints: [] })] })),
      {
        kind: 'data',
        change: {
          backends: { 'shop-tea-80': '{"name":"shop-tea-80","algorithm":"round_robin","endpoints":[]}' },
          servers: {},
          certificates: {},
          routes: {},
        },
      },
    ],
    [
      'removes a deleted backend without a reload',
      state('text', model({ backends: [] })),
      { kind: 'data', change: { backends: { 'shop-tea-80': null }, servers: {}, certificates: {}, routes: {} } },
    ],
    [
      'reloads for a new host, and names it in the reasons',
      state('other', model({ servers: [server('a.example.org')] })),
      { kind: 'reload', reasons: ['host a.example.org added'] },
    ],
    [
      'reloads for a changed setting, and names it in the reasons',
      state('other', model({ settings: { a: 2 } as never })),
      { kind: 'reload', reasons: ['setting a changed'] },
    ],
    [
      'reloads with a generic reason if only the text has changed',
      state('other', model()),
      { kind: 'reload', reasons: ['configuration changed'] },
    ],
  ]
  it.each(rows)('%s', (_, wanted, plan) => {
    expect(planUpdate(running, wanted)).toMatchObject(plan as object)
  })

  it('reloads with the reason "start" if nothing is running', () => {
    expect(planUpdate(undefined, running)).toMatchObject({ kind: 'reload', reasons: ['start'] })
  })
})

describe('the data of a backend', () => {
  const data = (more: Partial<Backend>, resolve?: (name: string) => readonly string[]) =>
    JSON.parse(dynamicData(model({ backends: [backend(more)] }), resolve).backends['shop-tea-80'] ?? '')

  const affinity = { mode: 'persistent', cookieName: 'C', locations: {}, changeOnFailure: false } as never
  const rows: readonly (readonly [fact: string, more: Partial<Backend>, algorithm: string])[] = [
    [
      'has the algorithm chash for hashing without a subset',
      { balancing: { kind: 'hash', key: '$host', subsetSize: undefined } },
      'chash',
    ],
    [
      'has the algorithm chashsubset for hashing with a subset',
      { balancing: { kind: 'hash', key: '$host', subsetSize: 3 } },
      'chashsubset',
    ],
    [
      'has a sticky algorithm if both affinity and hashing are set',
      { affinity, balancing: { kind: 'hash', key: 'x', subsetSize: 3 } },
      'sticky_persistent',
    ],
  ]
  it.each(rows)('%s', (_, more, algorithm) => {
    expect(data(more).algorithm).toBe(algorithm)
  })

  it('has the resolved addresses in place of an external name', () => {
    const more = { endpoints: [{ address: 'db.example.org', port: 80 }] }
    expect(data(more, () => ['192.0.2.5', '2001:db8::5']).endpoints).toEqual([
      { address: '192.0.2.5', port: '80' },
      { address: '2001:db8::5', port: '80' },
    ])
    expect(externalNames(model({ backends: [backend(more)] }))).toEqual(['db.example.org'])
  })
})
