import { type KubeObject, objectKey } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import type { InformerEvent, ResourceEvent } from '../api/event.ts'
import type { WatchError } from '../api/watch-error.ts'
import { createLister } from './lister.ts'
import { createStore } from './store.ts'

interface Fruit extends KubeObject {
  readonly colour?: string
}

/** Builds an object from `name@version` or `name#uid@version`, optionally followed by a space and a colour. */
function fruit(text: string): Fruit {
  const [id = '', colour] = text.split(' ')
  const [, name = '', uid, version] = /^([a-z]+)(?:#(\w+))?(?:@(\w+))?$/.exec(id) ?? []
  const metadata = {
    namespace: 'orchard',
    name,
    uid: uid ?? `uid-${name}`,
    ...(version ? { resourceVersion: version } : {}),
  }
  return { metadata, ...(colour ? { colour } : {}) }
}

const apply = (text: string): ResourceEvent<Fruit> => ({ type: 'apply', object: fruit(text) })
const gone = (text: string): ResourceEvent<Fruit> => ({ type: 'delete', object: fruit(text) })
const list = (version: string, ...texts: string[]): ResourceEvent<Fruit>[] => [
  { type: 'init' },
  ...texts.map((text) => ({ type: 'initApply', object: fruit(text) }) as const),
  { type: 'initDone', resourceVersion: version },
]

function tell(event: InformerEvent<Fruit>): string {
  const version = event.object.metadata?.resourceVersion ?? ''
  const name = event.object.metadata?.name
  if (event.type === 'added') return `added ${name}@${version}${event.isInInitialList ? ' initially' : ''}`
  if (event.type === 'updated')
    return `updated ${name}@${event.previous.metadata?.resourceVersion ?? ''}→${version} by ${event.cause}${event.isReplaced ? ' replaced' : ''}`
  return `deleted ${name}@${version}${event.isFinalStateUnknown ? ' unseen' : ''}`
}

function playInto(events: readonly ResourceEvent<Fruit>[]) {
  const { store, writer } = createStore<Fruit>()
  return { store, writer, told: events.flatMap((event) => writer.apply(event)).map(tell) }
}

const first = list('7', 'fig@5', 'pear@6')

describe('a store that receives watch events', () => {
  it.each<[string, readonly ResourceEvent<Fruit>[], readonly string[], readonly string[]]>([
    [
      'adds the objects of the first list',
      first,
      ['added fig@5 initially', 'added pear@6 initially'],
      ['fig@5', 'pear@6'],
    ],
    ['emits added for a new object', [...first, apply('plum@8')], ['added plum@8'], ['fig@5', 'pear@6', 'plum@8']],
    [
      'emits updated for a newer version',
      [...first, apply('fig@8')],
      ['updated fig@5→8 by watch'],
      ['fig@8', 'pear@6'],
    ],
    ['emits deleted with the final state', [...first, gone('fig@8')], ['deleted fig@8'], ['pear@6']],
    ['ignores the deletion of an unknown object', [...first, gone('plum@8')], [], ['fig@5', 'pear@6']],
    [
      'ignores a duplicate event',
      [...first, apply('fig@8'), apply('fig@8')],
      ['updated fig@5→8 by watch'],
      ['fig@8', 'pear@6'],
    ],
    [
      'ignores an event older than the stored object',
      [...first, apply('fig@9'), apply('fig@8')],
      ['updated fig@5→9 by watch'],
      ['fig@9', 'pear@6'],
    ],
    [
      'applies an out-of-order event of another object',
      [...first, apply('fig@9'), apply('pear@8')],
      ['updated fig@5→9 by watch', 'updated pear@6→8 by watch'],
      ['fig@9', 'pear@8'],
    ],
    [
      'does not restore a deleted object for a late event',
      [...first, gone('fig@9'), apply('fig@8')],
      ['deleted fig@9'],
      ['pear@6'],
    ],
    [
      'adds a deleted uid again at a newer version, as when it matches a selector again',
      [...first, gone('fig@8'), apply('fig@9')],
      ['deleted fig@8', 'added fig@9'],
      ['pear@6', 'fig@9'],
    ],
    [
      'does not add an object whose deletion arrived first',
      [...first, gone('plum@9'), apply('plum@8')],
      [],
      ['fig@5', 'pear@6'],
    ],
    [
      'adds a new object with the name of a deleted one',
      [...first, gone('fig@8'), apply('fig#second@9')],
      ['deleted fig@8', 'added fig@9'],
      ['pear@6', 'fig@9'],
    ],
    [
      'treats another uid under the same name as a replacement',
      [...first, apply('fig#second@9')],
      ['updated fig@5→9 by watch replaced'],
      ['fig@9', 'pear@6'],
    ],
    [
      'ignores a late deletion of a replaced object',
      [...first, apply('fig#second@9'), gone('fig@8')],
      ['updated fig@5→9 by watch replaced'],
      ['fig@9', 'pear@6'],
    ],
    [
      'applies an object without a resourceVersion',
      [...first, apply('fig')],
      ['updated fig@5→ by watch'],
      ['fig@', 'pear@6'],
    ],
    ['emits nothing for a bookmark', [...first, { type: 'bookmark', resourceVersion: '30' }], [], ['fig@5', 'pear@6']],
  ])('%s', (_name, events, told, held) => {
    const { store, told: all } = playInto(events)
    expect(events === first ? all : all.slice(2)).toEqual(told)
    expect([...store].map((object) => `${object.metadata?.name}@${object.metadata?.resourceVersion ?? ''}`)).toEqual(
      held,
    )
  })
})

describe('a store that receives a relist', () => {
  it.each<[string, readonly ResourceEvent<Fruit>[], readonly string[], string]>([
    ['emits nothing for unchanged objects', list('9', 'fig@5', 'pear@6'), [], 'fig@5 pear@6'],
    [
      'emits deletions first, then other changes in list order',
      list('9', 'plum@8', 'pear@9'),
      ['deleted fig@5 unseen', 'added plum@8', 'updated pear@6→9 by relist'],
      'plum@8 pear@9',
    ],
    ['deletes all objects for an empty list', list('9'), ['deleted fig@5 unseen', 'deleted pear@6 unseen'], ''],
    [
      'accepts the list even if its versions are lower',
      list('3', 'fig@2', 'pear@6'),
      ['updated fig@5→2 by relist'],
      'fig@2 pear@6',
    ],
    [
      'treats a recreated object as a replacement',
      list('9', 'fig#second@8', 'pear@6'),
      ['updated fig@5→8 by relist replaced'],
      'fig@8 pear@6',
    ],
    [
      'omits an object that is deleted during the list',
      [
        { type: 'init' },
        { type: 'initApply', object: fruit('fig@5') },
        gone('fig@8'),
        { type: 'initApply', object: fruit('pear@6') },
        { type: 'initDone', resourceVersion: '9' },
      ],
      ['deleted fig@5 unseen'],
      'pear@6',
    ],
    [
      'discards the objects of an abandoned list',
      [{ type: 'init' }, { type: 'initApply', object: fruit('kiwi@8') }, ...list('9', 'fig@5', 'pear@6')],
      [],
      'fig@5 pear@6',
    ],
  ])('%s', (_name, events, told, held) => {
    const { store, told: all } = playInto([...first, ...events])
    expect(all.slice(2)).toEqual(told)
    expect([...store].map((object) => `${object.metadata?.name}@${object.metadata?.resourceVersion}`).join(' ')).toBe(
      held,
    )
  })

  it('detects changed content at equal versions if the history is uncertain', () => {
    const [, ...rest] = list('7', 'fig@5 brown', 'pear@6')
    const { told } = playInto([
      ...list('7', 'fig@5 green', 'pear@6'),
      { type: 'init', isHistoryUncertain: true },
      ...rest,
    ])
    expect(told.slice(2)).toEqual(['updated fig@5→5 by relist'])
  })

  it('accepts a deleted object again after the server lost history', () => {
    const [, ...rest] = list('6', 'fig@5')
    const { store } = playInto([
      ...first,
      gone('fig@8'),
      { type: 'init', isHistoryUncertain: true },
      ...rest,
      apply('fig@7'),
    ])
    expect(store.get('fig', 'orchard')?.metadata?.resourceVersion).toBe('7')
  })

  it('accepts an object again that was only missing from a list', () => {
    const { store, told } = playInto([...first, ...list('9', 'fig@5'), apply('pear@6')])
    expect(store.get('pear', 'orchard')?.metadata?.resourceVersion).toBe('6')
    expect(told.slice(2)).toEqual(['deleted pear@6 unseen', 'added pear@6'])
  })

  it('keeps the same instance of an unchanged object', () => {
    const { store, writer } = playInto(first)
    const before = store.get('fig', 'orchard')
    for (const event of list('9', 'fig@5')) writer.apply(event)
    expect(store.get('fig', 'orchard')).toBe(before)
  })

  it('keeps its old content until the list is complete', () => {
    const { store, writer } = playInto(first)
    for (const event of list('9', 'plum@8').slice(0, -1)) {
      writer.apply(event)
      expect([store.size, store.resourceVersion, store.get('plum', 'orchard')]).toEqual([2, '7', undefined])
    }
  })
})

describe('a store', () => {
  it('reports the newest resourceVersion that it has applied', () => {
    const { store, writer } = playInto(first)
    expect(store.resourceVersion).toBe('7')
    writer.apply(apply('fig@9'))
    writer.apply(apply('pear@8'))
    expect(store.resourceVersion).toBe('9')
    writer.apply({ type: 'bookmark', resourceVersion: '30' })
    expect(store.resourceVersion).toBe('30')
    writer.apply(gone('fig@31'))
    expect(store.resourceVersion).toBe('31')
  })

  it('counts stale frames', () => {
    const { writer } = playInto([...first, apply('fig@9'), apply('fig@8'), gone('fig@7')])
    expect(writer.staleFrames).toBe(2)
  })

  it('finds objects by key, name and index, including objects stored before the index was added', () => {
    const { store, writer } = createStore<Fruit, 'colour'>({ indexers: { colour: (object) => object.colour } })
    for (const event of list('7', 'fig@5 green', 'pear@6 green', 'plum@7')) writer.apply(event)
    expect(store.byIndex('colour', 'green').map((object) => object.metadata?.name)).toEqual(['fig', 'pear'])
    expect([...store.indexValues('colour')]).toEqual(['green'])
    writer.addIndexers({ initial: (object) => object.metadata?.name?.slice(0, 1) })
    expect(store.byIndex('initial' as 'colour', 'p').map((object) => object.metadata?.name)).toEqual(['pear', 'plum'])
    for (const event of list('9', 'fig@8 brown')) writer.apply(event)
    expect([...store.indexValues('colour'), ...store.indexValues('initial' as 'colour')]).toEqual(['brown', 'f'])
    expect(store.getByKey(objectKey('orchard', 'fig'))).toBe(store.get('fig', 'orchard'))
    expect(store.get('fig')).toBeUndefined()
  })

  it('applies an index added during a list to the new content', () => {
    const { store, writer } = createStore<Fruit>()
    const [init, one, ...rest] = list('7', 'fig@5 green', 'pear@6 red')
    for (const event of [init, one]) writer.apply(event as ResourceEvent<Fruit>)
    writer.addIndexers({ colour: (object) => object.colour })
    for (const event of rest) writer.apply(event)
    expect([...store.indexValues('colour' as never)].sort()).toEqual(['green', 'red'])
  })

  it('throws for two functions under one index name, and for an unknown index', () => {
    const colour = (object: Fruit) => object.colour
    const { store, writer } = createStore<Fruit, 'colour'>({ indexers: { colour } })
    writer.addIndexers({ colour })
    expect(() => writer.addIndexers({ colour: () => 'x' })).toThrow('"colour" is taken')
    expect(() => store.byIndex('size' as 'colour', 'x')).toThrow('"size"')
  })

  it('stores an object whose index function throws, and reports INF_INDEX', () => {
    const errors: WatchError[] = []
    const { store, writer } = createStore<Fruit, 'colour'>({
      indexers: {
        colour: (object) => (object.metadata?.name === 'fig' ? (undefined as unknown as Fruit).colour : object.colour),
      },
      onError: (error) => errors.push(error),
    })
    for (const event of list('7', 'fig@5 green', 'pear@6 green')) writer.apply(event)
    expect(store.size).toBe(2)
    expect(store.byIndex('colour', 'green').map((object) => object.metadata?.name)).toEqual(['pear'])
    expect(errors.map((error) => [error.code, error.step, error.message])).toEqual([
      ['INF_INDEX', 'index', 'index colour threw for orchard/fig at version 5'],
    ])
  })

  it('emits deleted with the last stored state for an object that the transform filters out', () => {
    const { writer } = playInto(list('7', 'fig@5 green'))
    const [event] = writer.apply({ type: 'delete', object: fruit('fig@8'), isHidden: true })
    expect(event).toMatchObject({ type: 'deleted', object: { colour: 'green' }, isFinalStateUnknown: false })
    expect(writer.apply(apply('fig@9 red'))).toMatchObject([{ type: 'added' }])
  })
})

describe('a lister', () => {
  it('lists by namespace and label selector and gets by name', () => {
    const { store, writer } = createStore<KubeObject>()
    writer.apply({ type: 'init' })
    for (const [namespace, name, ripe] of [
      ['a', 'fig', 'yes'],
      ['a', 'pear', 'no'],
      ['b', 'fig', 'yes'],
    ] as const) {
      writer.apply({ type: 'initApply', object: { metadata: { namespace, name, labels: { ripe } } } })
    }
    writer.apply({ type: 'initDone', resourceVersion: '7' })
    const lister = createLister(store)
    const names = (objects: readonly KubeObject[]) => objects.map((o) => `${o.metadata?.namespace}/${o.metadata?.name}`)
    expect(names(lister.list())).toEqual(['a/fig', 'a/pear', 'b/fig'])
    expect(names(lister.list({ labelSelector: 'ripe=yes' }))).toEqual(['a/fig', 'b/fig'])
    expect(names(lister.namespace('a').list({ labelSelector: 'ripe!=yes' }))).toEqual(['a/pear'])
    expect(lister.namespace('b').get('fig')?.metadata?.namespace).toBe('b')
    expect(lister.get('fig')).toBeUndefined()
    expect(() => lister.list({ labelSelector: '===' })).toThrow('label selector')
  })
})
