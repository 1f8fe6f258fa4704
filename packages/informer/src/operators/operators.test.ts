// Tests the operators in this directory with marble diagrams on virtual time.

import { type KubeObject, objectKey } from '@kubewire/kube-model'
import { map } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { describe, expect, it } from 'vitest'
import type { InformerEvent } from '../api/event.ts'
import { createInformer } from '../informer.ts'
import { scriptedSource, settle } from '../testing/scripted-source.ts'
import { batchByKey, mergeEvents } from './batch-by-key.ts'
import { coalesce } from './coalesce.ts'
import { whenSynced } from './synced.ts'

const marbles = (run: Parameters<TestScheduler['run']>[0]) =>
  new TestScheduler((actual, expected) => expect(actual).toEqual(expected)).run(run)

const fig = (version: string, extra: Partial<KubeObject> = {}): KubeObject => ({
  metadata: { name: 'fig', resourceVersion: version, ...extra.metadata },
  ...(extra.kind ? { kind: extra.kind } : {}),
})
const key = objectKey(undefined, 'fig')
const added = (object: KubeObject): InformerEvent<KubeObject> => ({
  type: 'added',
  key,
  object,
  isInInitialList: false,
})
const updated = (previous: KubeObject, object: KubeObject, isReplaced = false): InformerEvent<KubeObject> => ({
  type: 'updated',
  key,
  object,
  previous,
  cause: 'watch',
  isReplaced,
})
const deleted = (object: KubeObject): InformerEvent<KubeObject> => ({
  type: 'deleted',
  key,
  object,
  isFinalStateUnknown: false,
})

describe('coalesce', () => {
  it.each<[string, string, string, { minMs: number; maxMs: number }]>([
    [
      'emits the first change immediately, and a following burst once after minMs',
      'a-bcd 20ms -',
      'x 9ms x',
      { minMs: 10, maxMs: Number.POSITIVE_INFINITY },
    ],
    [
      'emits a change after a quiet period immediately',
      'a 20ms b',
      'x 20ms x',
      { minMs: 10, maxMs: Number.POSITIVE_INFINITY },
    ],
    ['emits without a change after maxMs', 'a 79ms -', 'x 29ms x 29ms x', { minMs: 10, maxMs: 30 }],
  ])('%s', (_name, source, expected, options) => {
    marbles(({ hot, expectObservable }) => {
      const out = hot(source).pipe(
        coalesce(options),
        map(() => 'x'),
      )
      expectObservable(out, '^ 79ms !').toBe(expected)
    })
  })

  it('emits a pending change when the source completes', () => {
    marbles(({ hot, expectObservable }) => {
      expectObservable(
        hot('ab|').pipe(
          coalesce({ minMs: 10, maxMs: 100 }),
          map(() => 'x'),
        ),
      ).toBe('x-(x|)')
    })
  })
})

describe('batchByKey', () => {
  it.each<[string, InformerEvent<KubeObject>, InformerEvent<KubeObject>, InformerEvent<KubeObject> | undefined]>([
    [
      'merges added and updated into added with the latest object',
      added(fig('1')),
      updated(fig('1'), fig('2')),
      added(fig('2')),
    ],
    ['cancels out added and deleted', added(fig('1')), deleted(fig('2')), undefined],
    [
      'merges two updates into one from the first state to the last',
      updated(fig('1'), fig('2')),
      updated(fig('2'), fig('3')),
      updated(fig('1'), fig('3')),
    ],
    ['merges updated and deleted into deleted', updated(fig('1'), fig('2')), deleted(fig('3')), deleted(fig('3'))],
    [
      'merges deleted and added into a replacement',
      deleted(fig('2')),
      added(fig('3')),
      updated(fig('2'), fig('3'), true),
    ],
    [
      'merges a replacement and an update into a replacement',
      updated(fig('1'), fig('2'), true),
      updated(fig('2'), fig('3')),
      updated(fig('1'), fig('3'), true),
    ],
  ])('%s', (_name, first, second, net) => expect(mergeEvents(first, second)).toEqual(net))

  it('emits one batch per window, which starts at its first event', () => {
    const a = added(fig('1'))
    const b = updated(fig('1'), fig('2'))
    const c = deleted(fig('3'))
    marbles(({ hot, expectObservable }) => {
      const out = hot('ab 20ms c', { a, b, c }).pipe(
        batchByKey<KubeObject>({ maxMs: 10 }),
        map((batch) => [...batch.values()]),
      )
      expectObservable(out, '^ 50ms !').toBe('10ms x 21ms y', { x: [added(fig('2'))], y: [c] })
    })
  })

  it('emits nothing for a window whose events cancel out', () => {
    marbles(({ hot, expectObservable }) => {
      const out = hot('ac|', { a: added(fig('1')), c: deleted(fig('2')) }).pipe(batchByKey<KubeObject>({ maxMs: 10 }))
      expectObservable(out).toBe('--|')
    })
  })
})

describe('whenSynced', () => {
  it('emits once when all informers have synced, even if they already had', async () => {
    const one = createInformer(scriptedSource<KubeObject>([fig('1')]))
    const two = createInformer(scriptedSource<KubeObject>([fig('2')]))
    const told: string[] = []
    whenSynced(one, two).subscribe({ next: () => told.push('synced'), complete: () => told.push('done') })
    await one.start().synced()
    await settle()
    expect(told).toEqual([])
    await two.start().synced()
    expect(told).toEqual(['synced', 'done'])
    whenSynced(one, two).subscribe(() => told.push('again'))
    whenSynced().subscribe(() => told.push('nothing to wait for'))
    expect(told.slice(2)).toEqual(['again', 'nothing to wait for'])
    await Promise.all([one.close(), two.close()])
  })
})
