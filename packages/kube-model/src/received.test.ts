import { expect, it } from 'vitest'
import { manifestSnapshot } from './infer/index.ts'
import { normalizeObjects, withoutNulls } from './received.ts'
import { snapshotOf } from './snapshot.ts'

it('null fields go at every depth, and the argument stays as it is', () => {
  const given = { a: null, b: [{ c: null, d: 0 }], e: { f: '' }, when: new Date(0) }
  const clean = withoutNulls(given)
  expect(clean).toStrictEqual({ b: [{ d: 0 }], e: { f: '' }, when: new Date(0) })
  expect(clean.e).toBe(given.e)
  expect(given.a).toBeNull()
  expect(withoutNulls(clean)).toBe(clean)
})

it('an item of a client-node list gets the kind of its class', () => {
  class V1Service {
    metadata = { name: 'tea', namespace: 'shop' }
  }
  expect(snapshotOf([new V1Service()]).services.get('tea', 'shop')?.kind).toBe('Service')
})

it('what has no kind is an error', () => {
  const given = [{ metadata: { name: 'tea' } }, null, 'text']
  expect(normalizeObjects(given).problems.map(({ object }) => object.name)).toEqual(['tea', 'number 1', 'number 2'])
  expect(manifestSnapshot(given).problems.map(({ severity }) => severity)).toEqual(['error', 'error', 'error'])
})
