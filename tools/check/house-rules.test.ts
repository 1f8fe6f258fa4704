// Problem codes are documented, and tracked files hold no machine paths, download addresses or stray versions.

import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { sourceFiles } from './source-files.mjs'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))

const paths = sourceFiles(root)
const textOf = (path: string): string => readFileSync(join(root, path), 'utf8')
const sources = paths.filter((path) => /^(packages|apps)\/[^/]+\/src\/.*\.ts$/.test(path))
const code = sources.filter((path) => !/\.test(-d)?\.ts$/.test(path))

describe('problem codes', () => {
  it('every problem code in use is explained in a problem-codes.ts', () => {
    const lists = code.filter((path) => path.endsWith('/problem-codes.ts')).map(textOf)
    const known = new Set(
      lists.flatMap((text) => [...text.matchAll(/^ {2}([A-Z]+_[A-Z0-9_]+):/gm)].map(([, one]) => one)),
    )
    const bad = code.flatMap((path) =>
      [...textOf(path).matchAll(/(?<!startsWith\()'((?:MODEL|INF|DNS|IPT|NGX|KIT|API|CLI)_[A-Z0-9_]+)'/g)]
        .filter(([, one]) => !known.has(one))
        .map(([, one]) => `${path}: ${one}`),
    )
    expect(bad).toEqual([])
  })
})

describe('nothing about one machine', () => {
  const machine = new RegExp(['/wor' + 'k/(main|shared|\\.)', '/tm' + 'p/kw', '/home/[a-z]+/', '/Users/'].join('|'))

  it('no file names a path of somebody’s machine', () => {
    const texts = paths.filter((path) => !/\.(png|ico|gz|der|p12)$/.test(path) && path !== 'pnpm-lock.yaml')
    expect(texts.filter((path) => path !== 'tools/check/house-rules.test.ts' && machine.test(textOf(path)))).toEqual([])
  })

  it('the lockfile holds no download addresses', () => {
    expect(textOf('pnpm-lock.yaml')).not.toMatch(/tarball:|https?:/)
  })

  it('package.json files pin nothing by themselves: versions live in the catalog', () => {
    const bad = paths
      .filter((path) => basename(path) === 'package.json')
      .flatMap((path) => {
        const { dependencies, devDependencies, optionalDependencies } = JSON.parse(textOf(path)) as Record<
          string,
          Record<string, string>
        >
        return (
          Object.entries({ ...dependencies, ...devDependencies, ...optionalDependencies })
            .filter(([, range]) => !/^(catalog:|workspace:)/.test(range))
            // npm reads the root's file when it installs from git, and knows no catalog; there the versions are repeated.
            .filter(
              ([name, range]) =>
                path !== 'package.json' || parse(textOf('pnpm-workspace.yaml')).catalog[name] !== range,
            )
            .map(([name]) => `${path}: ${name}`)
        )
      })
    expect(bad).toEqual([])
  })
})
