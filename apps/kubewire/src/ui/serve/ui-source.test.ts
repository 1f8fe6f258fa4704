import { Subject } from 'rxjs'
import { describe, expect, test, vi } from 'vitest'
import { createUiSource } from './ui-source.ts'

const read = async () => ({ document: { source: 'examples/shop' } })

describe('the cluster of the page', () => {
  test('a change is a new generation, and a page that loads is none', async () => {
    const changes = new Subject<void>()
    const source = await createUiSource({ read, changes, rereadsOnRefresh: false })
    await source.refresh()
    await source.refresh()
    expect(source.current().document.generation).toBe(1)
    changes.next()
    await vi.waitFor(() => expect(source.current().document.generation).toBe(2), 10_000)
    source.close()
  })

  test('a reading that fails says why, until one succeeds', async () => {
    const changes = new Subject<void>()
    let isGone = false
    const readUnlessGone = () => (isGone ? Promise.reject(new Error('the folder is gone')) : read())
    const source = await createUiSource({ read: readUnlessGone, changes, rereadsOnRefresh: false })
    isGone = true
    changes.next()
    await vi.waitFor(
      () => expect(source.current().document).toMatchObject({ generation: 2, failure: 'the folder is gone' }),
      10_000,
    )
    isGone = false
    changes.next()
    await vi.waitFor(
      () => expect(source.current().document).toEqual({ source: 'examples/shop', generation: 3 }),
      10_000,
    )
    source.close()
  })

  test('a cluster is read again for each page that loads after the first', async () => {
    const source = await createUiSource({ read, changes: new Subject(), rereadsOnRefresh: true })
    for (const generation of [1, 2]) {
      await source.refresh()
      expect(source.current().document.generation).toBe(generation)
    }
    source.close()
  })
})
