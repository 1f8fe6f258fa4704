import type { KubeObject } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import type { ListPage, ResourceSource, WatchFrame } from '../api/source.ts'
import { WatchError } from '../api/watch-error.ts'
import { fakeClock, scriptedSource, settle } from '../testing/scripted-source.ts'
import { runWatch } from './run-watch.ts'
import type { WatchResourceOptions } from './watch-options.ts'
import { watchResource } from './watch-resource.ts'

const fruit = (name: string, version?: string): KubeObject => ({
  metadata: { namespace: 'orchard', name, uid: `uid-${name}`, ...(version ? { resourceVersion: version } : {}) },
})

function run(source: ResourceSource<KubeObject>, options: WatchResourceOptions = {}) {
  const clock = fakeClock()
  const told: string[] = []
  const watch = runWatch(
    source,
    { clock, random: () => 0, initialList: 'paged', ...options },
    {
      onEvent: (event) => told.push('object' in event ? `${event.type} ${event.object.metadata?.name}` : event.type),
      onError: (error) => told.push(error.retryInMs === undefined ? error.code : `${error.code} ${error.retryInMs}`),
    },
  )
  return { clock, told, watch }
}

describe('a running watch', () => {
  it('lists once and then watches from the version of the list', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    const { told, watch } = run(source)
    await settle()
    source.add(fruit('pear'))
    await settle()
    expect(source.requests).toEqual([
      'list limit=500&resourceVersion=0',
      'watch resourceVersion=1&allowWatchBookmarks=true&timeoutSeconds=300',
    ])
    expect(told).toEqual(['init', 'initApply fig', 'initDone', 'apply pear'])
    await watch.close()
  })

  it('streams the initial list and keeps watching on the same connection', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')], { hasWatchList: true })
    const { told, watch } = run(source, { initialList: 'auto' })
    await settle()
    source.add(fruit('pear'))
    await settle()
    expect(source.requests).toEqual([
      'watch resourceVersion=&resourceVersionMatch=NotOlderThan&sendInitialEvents=true&allowWatchBookmarks=true&timeoutSeconds=300',
    ])
    expect(told).toEqual(['init', 'initApply fig', 'initDone', 'apply pear'])
    await watch.close()
  })

  it('doubles the delay after each failed list, and then reads every page', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig'), fruit('pear'), fruit('plum')])
    source.refuse('list', { code: 500, message: 'boom' }, 3)
    const { clock, told, watch } = run(source, { pageSize: 2, listSemantics: 'mostRecent' })
    await clock.advance(10_000)
    expect(told).toEqual([
      'INF_SERVER 800',
      'INF_SERVER 1600',
      'INF_SERVER 3200',
      'init',
      'initApply fig',
      'initApply pear',
      'initApply plum',
      'initDone',
    ])
    expect(source.requests.slice(3, 5)).toEqual(['list limit=2', 'list limit=2&continue=2'])
    await watch.close()
  })

  it('resets the backoff if the watch was healthy between two outages', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    const { clock, told, watch } = run(source)
    await clock.advance(20_000)
    for (let outage = 0; outage < 4; outage += 1) {
      source.refuse('list', new WatchError({ code: 'INF_CONNECT', step: 'list', message: 'refused' }))
      source.drop(new WatchError({ code: 'INF_CONNECT', step: 'watch', message: 'reset' }))
      await clock.advance(20_000)
    }
    expect(told.filter((line) => line.startsWith('INF_CONNECT '))).toEqual(Array(4).fill('INF_CONNECT 800'))
    await watch.close()
  })

  it('increases the backoff if the server drops every watch quickly', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    const { clock, told, watch } = run(source)
    for (let outage = 0; outage < 4; outage += 1) {
      await clock.advance(900)
      source.frame({ type: 'BOOKMARK', resourceVersion: '1', isInitialEventsEnd: false })
      await settle()
      source.drop(new WatchError({ code: 'INF_BAD_FRAME', step: 'watch', message: 'half a frame' }))
      await clock.advance(0)
      await clock.advance(Number(told.at(-1)?.split(' ')[1]))
    }
    expect(told.filter((line) => line.startsWith('INF_BAD_FRAME'))).toEqual([
      'INF_BAD_FRAME 800',
      'INF_BAD_FRAME 1600',
      'INF_BAD_FRAME 3200',
      'INF_BAD_FRAME 6400',
    ])
    await watch.close()
  })

  it('relists without a second delay if its version expired during a long outage', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    const { clock, told, watch } = run(source)
    await clock.advance(20_000)
    source.refuse('list', new WatchError({ code: 'INF_CONNECT', step: 'list', message: 'refused' }), 7)
    source.drop(new WatchError({ code: 'INF_CONNECT', step: 'watch', message: 'reset' }))
    source.expire()
    await clock.advance(800 + 1600 + 3200 + 6400 + 12_800 + 25_600)
    expect(told.at(-1)).toBe('INF_CONNECT 30000')
    source.add(fruit('pear'))
    await clock.advance(30_000)
    expect(told.slice(-5)).toEqual(['INF_EXPIRED', 'init', 'initApply fig', 'initApply pear', 'initDone'])
    await watch.close()
  })

  it('lists at most once per delay if connection errors and 410s alternate', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    for (let round = 0; round < 20; round += 1) {
      source.refuse('watch', new WatchError({ code: 'INF_CONNECT', step: 'watch', message: 'refused' }))
      source.expire()
    }
    const { clock, told, watch } = run(source)
    await clock.advance(800 + 1600 + 3200)
    expect(told.filter((line) => line === 'initDone' || line.startsWith('INF_CONNECT'))).toEqual(
      [800, 1600, 3200, 6400].flatMap((delayMs) => ['initDone', `INF_CONNECT ${delayMs}`]),
    )
    await watch.close()
  })

  it('waits for Retry-After plus jitter', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    source.refuse('list', { code: 429, retryAfterSeconds: 5 })
    const { clock, told, watch } = run(source, { random: () => 0.5 })
    await settle()
    expect(told).toEqual(['INF_THROTTLED 5500'])
    await clock.advance(5499)
    expect(source.requests).toHaveLength(1)
    await clock.advance(1)
    expect(source.requests).toHaveLength(3)
    await watch.close()
  })

  it('retries a throttled list at the Retry-After interval, without backoff', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    source.refuse('list', { code: 429, message: 'busy', retryAfterSeconds: 1 }, 5)
    const { clock, told, watch } = run(source)
    await clock.advance(5000)
    expect(told).toEqual([...Array(5).fill('INF_THROTTLED 1000'), 'init', 'initApply fig', 'initDone'])
    await watch.close()
  })

  it('reports INF_IDLE and resumes after 70 s without a frame', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    const { clock, told, watch } = run(source)
    await settle()
    source.bookmark()
    await clock.advance(70_000)
    expect(told.slice(3)).toEqual(['bookmark', 'INF_IDLE'])
    await settle()
    expect(source.openWatches).toBe(1)
    expect(source.requests.slice(2)).toEqual([
      'list limit=1&fieldSelector=metadata.name=fig,metadata.namespace=orchard',
      'watch resourceVersion=1&allowWatchBookmarks=true&timeoutSeconds=300',
    ])
    await watch.close()
  })

  it('aborts a request without response headers after exactly five minutes', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    source.stall('list')
    const { clock, told, watch } = run(source)
    await clock.advance(299_999)
    expect(told).toEqual([])
    await clock.advance(1)
    expect(told).toEqual(['INF_CONNECT 800'])
    source.stall('list', false)
    await clock.advance(800)
    expect(told.at(-1)).toBe('initDone')
    await watch.close()
  })

  it('relists and reports INF_VERSION_ROLLBACK if versions went backwards', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig', '100'), fruit('pear', '101')])
    const { clock, told, watch } = run(source)
    await settle()
    source.silently(() => {
      source.delete(fruit('fig'))
      source.delete(fruit('pear'))
      source.version = 3
      source.add(fruit('kiwi'))
    })
    source.drop(new WatchError({ code: 'INF_CONNECT', step: 'watch', message: 'ECONNRESET' }))
    await clock.advance(1_000)
    expect(told.slice(4)).toEqual(['INF_CONNECT 800', 'init', 'initApply kiwi', 'initDone', 'INF_VERSION_ROLLBACK'])
    await watch.close()
  })

  it('relists if a wiped server has passed the last resourceVersion', async () => {
    const source = scriptedSource<KubeObject>([fruit('fig', '100')])
    const { clock, told, watch } = run(source)
    await settle()
    source.silently(() => {
      source.delete(fruit('fig'))
      source.version = 300
      source.add({ metadata: { namespace: 'orchard', name: 'fig', uid: 'other' } })
    })
    await clock.advance(2_000)
    source.drop()
    await clock.advance(6_000)
    expect(told.slice(3)).toEqual(['init', 'initApply fig', 'initDone'])
    await watch.close()
  })
})

describe('closing a watch', () => {
  it.each<[string, (source: ReturnType<typeof scriptedSource<KubeObject>>) => void]>([
    ['while the list request is pending', (source) => source.stall('list')],
    ['while the watch request is pending', (source) => source.stall('watch')],
    ['while waiting after a failure', (source) => source.refuse('list', { code: 500 })],
    ['while watching', () => undefined],
  ])('%s leaves no timer or request, and emits nothing more', async (_name, prepare) => {
    const source = scriptedSource<KubeObject>([fruit('fig')])
    prepare(source)
    const { clock, told, watch } = run(source)
    await settle()
    const before = told.length
    await watch.close()
    source.add(fruit('pear'))
    await clock.advance(1_000_000)
    expect([clock.sleepers, source.openWatches, told.length]).toEqual([0, 0, before])
  })

  it('in the middle of a list stops its events immediately', async () => {
    const told: string[] = []
    const source = scriptedSource<KubeObject>([fruit('fig'), fruit('pear'), fruit('plum')])
    const subscription = watchResource(source, { clock: fakeClock(), initialList: 'paged' }).subscribe((event) => {
      told.push(event.type)
      if (event.type === 'initApply') subscription.unsubscribe()
    })
    await settle()
    expect(told).toEqual(['init', 'initApply'])
    expect(source.requests).toHaveLength(1)
  })
})

describe('reading a list', () => {
  it('yields to the event loop every few milliseconds', async () => {
    let nowMs = 0
    const clock = { ...fakeClock(), nowMs: () => nowMs }
    const turns: number[] = []
    function* slowItems(): Generator<KubeObject> {
      for (let i = 0; i < 30; i++) {
        nowMs += 1
        yield fruit(`fruit-${i}`)
      }
    }
    const source: ResourceSource<KubeObject> = {
      list: async (): Promise<ListPage<KubeObject>> => ({ items: slowItems(), resourceVersion: '7' }),
      watch: async () => ({
        [Symbol.asyncIterator]: () => ({
          next: () => new Promise<IteratorResult<WatchFrame<KubeObject>>>(() => undefined),
        }),
      }),
    }
    let isDone = false
    const countTurns = (): void => {
      turns.push(nowMs)
      if (!isDone) setImmediate(countTurns)
    }
    setImmediate(countTurns)
    await new Promise<void>((resolve) => {
      runWatch(
        source,
        { clock, initialList: 'paged' },
        {
          onEvent: (event) => event.type === 'initDone' && resolve(),
          onError: () => undefined,
        },
      )
    })
    isDone = true
    const longest = Math.max(...turns.map((at, i) => at - (turns[i - 1] ?? 0)))
    expect(longest).toBeLessThanOrEqual(6)
  })
})
