import { expect, it } from 'vitest'
import { Graph } from './graph.ts'

/**
 * Builds a graph in which one stage puts words into a table by their first letter, and a later stage lists the words of
 * each letter.
 */
function dictionary(options = {}) {
  const graph = new Graph()
  const words = new Map()
  const runs = []
  const letters = graph.table({ hasJournal: true, ...options })
  const lists = graph.table()
  const list = graph.stage('base-config', (letter) => {
    runs.push(letter)
    lists.put(letter, (letter === '*' ? letters.values() : letters.getAll(letter)).toSorted().join())
  })
  const read = graph.stage('ingresses', (key) => {
    const word = words.get(key)
    if (word === 'throw') throw new Error('no word')
    if (word === undefined) return
    graph.recordRead(`word ${key}`)
    letters.put(word[0], word)
  })
  for (const letter of ['a', 'b', '*']) list.dirtyKeys.add(letter)
  graph.run()
  const set = (key, word) => {
    words.set(key, word)
    read.dirtyKeys.add(key)
    runs.length = 0
    graph.run()
    return runs.toSorted()
  }
  return { graph, letters, lists, set, recordRead: read, words }
}

it('recomputes only the readers of what changed, in the order of the stages', () => {
  const { lists, set } = dictionary()
  expect(set('1', 'apple')).toEqual(['*', 'a'])
  expect(set('2', 'apricot')).toEqual(['*', 'a'])
  expect(set('3', 'avocado')).toEqual(['*', 'a'])
  expect(set('1', 'banana')).toEqual(['*', 'a', 'b'])
  expect([lists.get('a'), lists.get('b')]).toEqual(['apricot,avocado', 'banana'])
  expect(lists.get('*')).toMatch(/^(?:apricot|avocado),banana$/)
  expect(set('1', 'banana')).toEqual([])
})

it('does not recompute readers when isEqual considers the new value equal', () => {
  const { set } = dictionary({ isEqual: (a, b) => a.length === b.length })
  set('1', 'apple')
  expect([set('1', 'acorn'), set('1', 'apricot')]).toEqual([[], ['*', 'a']])
})

it('removes the cell, reads and table values of a deleted input', () => {
  const { graph, letters, set, recordRead: read } = dictionary()
  set('1', 'apple')
  expect([graph.hasReaders('word 1'), read.cells.size]).toEqual([true, 1])
  set('1', undefined)
  expect([graph.hasReaders('word 1'), graph.invalidate('word 1'), read.cells.size, letters.entries()]).toEqual([
    false,
    false,
    0,
    [],
  ])
})

it('recomputes a cell in the next run after it has thrown', () => {
  const { graph, lists, set, words } = dictionary()
  expect(() => set('1', 'throw')).toThrow('no word')
  words.set('1', 'apple')
  graph.run()
  expect(lists.get('a')).toBe('apple')
})

it('lists in changes() only the keys that differ from the last commit', () => {
  const { letters, lists, set } = dictionary()
  set('1', 'apple')
  set('2', 'banana')
  letters.commit(['a'])
  set('1', 'apricot')
  expect([letters.committed('a'), letters.committed('b')]).toEqual(['apple', undefined])
  set('1', 'apple')
  expect([letters.uncommittedChanges(), lists.uncommittedChanges()]).toEqual([[['b', 'banana']], []])
  letters.commit()
  expect([letters.uncommittedChanges(), letters.committed('b')]).toEqual([[], 'banana'])
})

it('keeps a key in changes() if an older value of it is committed', () => {
  const { letters, set } = dictionary()
  set('1', 'apple')
  set('2', 'banana')
  const earlier = letters.uncommittedChanges()
  set('1', 'apricot')
  letters.commitValues(earlier)
  expect([letters.uncommittedChanges(), letters.committed('a')]).toEqual([[['a', 'apricot']], 'apple'])
  letters.commitAll({ a: 'apricot', c: 'cherry' })
  expect(Object.fromEntries(letters.uncommittedChanges())).toStrictEqual({ b: 'banana', c: undefined })
})

it('recomputes readers when the second value of a key changes', () => {
  const { lists, set } = dictionary()
  set('1', 'apple')
  set('2', 'apricot')
  set('2', 'avocado')
  expect(lists.get('a')).toBe('apple,avocado')
})

it('marks every cell outside the first stage on invalidateAll()', () => {
  const { graph, recordRead: read, set } = dictionary()
  set('1', 'apple')
  graph.invalidateAll()
  expect([read.dirtyKeys.size, set('2', undefined)]).toEqual([0, ['*', 'a', 'b']])
})
