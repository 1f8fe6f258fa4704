import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { withTempRepository } from '../fixtures/repository.ts'
import { resolveReleasePathRefs } from './release-path-refs.ts'

it('finds the same files as trying each relative path in each source', () => {
  const files = { 'a/a/b/x': '', 'a/b/x': '', 'b/a/x': '', 'b/x': '', x: '' }
  const segments = ['..', '.', 'a', 'b', 'x', 'repository']
  const longer = (paths) => paths.flatMap((path) => segments.map((segment) => `${path}/${segment}`))
  const paths = [segments, longer(segments), longer(longer(segments)), longer(longer(longer(['..'])))].flat()
  withTempRepository(files, (root) => {
    const existing = (found) => [...new Set(found)].filter((path) => path.startsWith(root) && existsSync(path)).sort()
    for (const sources of [['a/a/b'], ['a/b', 'b/a'], ['.', 'a']])
      for (const path of [...paths, `${root}/b/x`]) {
        const refs = [{ relativeToRoot: sources, relativeToSource: [path] }]
        const tried = sources.flatMap((source) => [resolve(root, source), resolve(root, source, path)])
        expect(existing(resolveReleasePathRefs(refs, root)), path).toEqual(existing(tried))
      }
  })
})
