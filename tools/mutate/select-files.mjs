// Which source files `pnpm test:mutations` changes, and which tests have to notice.

import { dirname } from 'node:path'

const isTest = (file) => file.endsWith('.test.ts')
const isSource = (file) => /\.(?:ts|mjs)$/.test(file) && !/\.(?:test|test-d|kernel|d)\.ts$/.test(file)
/** Source → more of its unit tests, which share servers and certificates with the kernel tests. */
const furtherTests = new Map([['packages/informer/src/client', 'test/informer/client']])
const isAt = (file, path) => file === path || file.startsWith(`${path}/`)

/**
 * @param {readonly string[]} files - all files of the checkout
 * @param {readonly string[]} paths - directories or files, the latter with an optional `:FROM-TO`
 * @param {readonly string[]} testPaths - if empty, the tests in the directories of the sources
 * @returns {{ sources: string[], tests: string[] }}
 */
export function selectFiles(files, paths, testPaths) {
  if (paths.length === 0) throw new Error('name a file or a directory')
  const found = (path, isWanted, kind) => {
    const matches = files.filter((file) => isAt(file, path) && isWanted(file))
    if (matches.length === 0) throw new Error(`there is no ${kind} at ${path}`)
    return matches
  }
  const sources = paths.flatMap((word) => {
    const [, path, lines = ''] = /^(.*?)(:\d+-\d+)?$/.exec(word)
    return found(path, isSource, 'source file').map((file) => `${file}${lines}`)
  })
  if (testPaths.length > 0) return { sources, tests: testPaths.flatMap((path) => found(path, isTest, 'unit test')) }
  const directories = new Set(sources.map(dirname))
  for (const [path, more] of furtherTests) if (sources.some((file) => isAt(file, path))) directories.add(more)
  const tests = files.filter((file) => isTest(file) && directories.has(dirname(file)))
  if (tests.length === 0) throw new Error(`there is no test beside ${paths.join(', ')}; write one, or use --tests`)
  return { sources, tests }
}
