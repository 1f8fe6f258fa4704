// Pages name files; a file that is renamed or removed must not live on in them.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { sourceFiles } from '../check/source-files.mjs'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
const pages = [
  ...sourceFiles(root).filter((path) => /^docs\/(?:compat\/|development\/)?[^/]+\.md$/.test(path)),
  'CONTRIBUTING.md',
  'SECURITY.md',
  'README.md',
].filter((path) => existsSync(join(root, path)))

/** Paths that begin otherwise are relative to something the sentence says. */
const starts = new Set([
  'packages',
  'apps',
  'test',
  'tools',
  'docs',
  'examples',
  ...readdirSync(join(root, 'packages')),
  ...readdirSync(join(root, 'apps')),
])

/** `informer/watch/watch-resource.ts`, as the straight lines write it, or a path from the repository's root. */
function exists(path: string): boolean {
  const [owner = '', ...inside] = path.split('/')
  return [path, join('packages', owner, 'src', ...inside), join('apps', owner, 'src', ...inside)].some((one) =>
    existsSync(join(root, one)),
  )
}

/** Tests by the end of their path, as tables name them. */
const tests = sourceFiles(root).filter((path) => /\.(?:test|kernel)\.ts$/.test(path))

describe.each(pages)('%s', (page) => {
  const text = readFileSync(join(root, page), 'utf8')
  const prose = text.replaceAll(/```ts[\s\S]*?```/g, '')

  it('names only source files that exist', () => {
    const named = [...prose.matchAll(/(?<![\w./-])[a-z][\w-]*(?:\/[\w-]+)+\.(?:ts|mjs)\b/g)].map(([path]) => path)
    const checked = [...new Set(named)].filter((path) => starts.has(path.split('/')[0] ?? ''))
    expect(checked.filter((path) => !exists(path))).toEqual([])
  })

  it('puts new files into directories that exist, and imports what is there', () => {
    const directories = [...text.matchAll(/((?:packages|apps)\/[\w/-]+)\/(?:<\w+>|[\w-]+)(?:\.test)?\.ts\b/g)]
    expect(directories.map(([, path]) => path).filter((path) => !existsSync(join(root, path)))).toEqual([])
    // A fragment that starts with its path is a new file.
    const fragments = [...text.matchAll(/```ts fragment\n *\/\/ (packages\/\S+)\n([\s\S]*?)```/g)]
    const imported = fragments.flatMap(([, path, code]) =>
      [...code.matchAll(/from '(\.[^']+)'/g)].map(([, target]) => join(dirname(path), target)),
    )
    expect(imported.filter((path) => !existsSync(join(root, path)))).toEqual([])
  })

  it('names only tests that exist', () => {
    const named = [...prose.matchAll(/`((?:[\w.-]+\/)*[\w-]+\.(?:test|kernel)\.ts)`/g)].map(([, path]) => path ?? '')
    // `foo` stands for any name.
    const wanted = named.filter((path) => path !== 'foo.test.ts')
    expect(wanted.filter((path) => !tests.some((one) => `/${one}`.endsWith(`/${path}`)))).toEqual([])
  })

  it('links only to files that exist', () => {
    const links = [...prose.matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)/g)].map(([, path]) => path ?? '')
    expect(links.filter((path) => !existsSync(join(root, dirname(page), path)))).toEqual([])
  })
})
