import { expect, it } from 'vitest'
import { chooseTests } from './choose-tests.ts'
import { printReport, scoreOf } from './report.mjs'
import { selectFiles } from './select-files.mjs'

const files = ['a/x.ts', 'a/x.test.ts', 'a/b/y.ts', 'a/b/y.test.ts', 'ab/z.ts', 'a/README.md', 'test/z.test.ts']

it.each([
  ['a directory', ['a'], [], ['a/x.ts', 'a/b/y.ts'], ['a/x.test.ts', 'a/b/y.test.ts']],
  ['lines of a file', ['a/x.ts:3-9'], [], ['a/x.ts:3-9'], ['a/x.test.ts']],
  ['named tests', ['ab'], ['test'], ['ab/z.ts'], ['test/z.test.ts']],
])('selects %s', (_, paths, testPaths, sources, tests) => {
  expect(selectFiles(files, paths, testPaths)).toEqual({ sources, tests })
})

it.each([
  [[], [], 'name a file'],
  [['c'], [], 'no source file at c'],
  [['ab'], [], 'no test beside ab'],
  [['a'], ['ab'], 'no unit test at ab'],
])('rejects %j with the tests %j', (paths, testPaths, message) => {
  expect(() => selectFiles(files, paths, testPaths)).toThrow(message)
})

it('counts a mutant that no test runs as missed, and no mutants as no success', () => {
  const mutants = ['Killed', 'Timeout', 'Survived', 'NoCoverage', 'RuntimeError'].map((status) => ({ status }))
  expect(scoreOf(mutants)).toEqual({ killed: 2, total: 4, percent: 50 })
  expect(scoreOf([]).percent).toBe(0)
})

it('shows the code that a survivor replaced', () => {
  const location = { start: { line: 2, column: 5 }, end: { line: 3, column: 4 } }
  const mutants = [{ status: 'Survived', replacement: 'true', location }]
  const report = printReport({ files: { 'a.ts': { source: '\nif (a &&\n  b) deny()', mutants } } })
  expect(report).toContain('a.ts:2 survived: a && b → true')
})

it.each([
  ['the quickest first', [], 1000, ['quick', 'middle', 'slow']],
  ['first the one that noticed a mutant nearby', [{ test: 'middle', line: 11 }], 1000, ['middle', 'quick', 'slow']],
  ['only those that fit into the time', [], 100, ['quick', 'middle']],
])('runs %s', (_, kills, budgetMs, ids) => {
  const tests = Object.entries({ slow: 500, quick: 5, middle: 50 }).map(([id, ms]) => ({ id, ms }))
  expect(chooseTests(tests, 10, kills, budgetMs).map(({ id }) => id)).toEqual(ids)
})
