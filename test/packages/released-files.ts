// Takes a release's examples, documented programs and tests of the matchers out of git history.

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { extractCode } from '../../tools/docs/extract-code.ts'
import type { CorrectedResult } from './corrected-results.ts'

export const root: string = fileURLToPath(new URL('../..', import.meta.url))

/** Later releases have a tag. */
const untagged = [
  ...['cafb2d5', '4d7ba9f', 'ab71c910', 'a6ea4c83'], // 0.1.0
  'a60a79a9', // 0.2.0
  '5ae877ea', // 0.3.0
  'b5726832', // 0.4.0
  'e573e0ea', // 0.5.0
  '9fbab0ca',
  '96e21053', // 0.6.0
  '3905d44f', // 0.7.0
  '8241bca03', // 0.8.0
  '3e80ae2dc', // 0.9.0
  '212b6b785', // 0.10.0
]
/** Released after 0.5.0, without a version of its own. */
const unversioned = '9fbab0ca'
const matcherTest = /^packages\/(?:[\w-]+\/src\/testing\/vitest|testing\/src\/[\w-]+)\.test\.ts$/
const program = /^(?:examples\/[\w-]+\/[\w-]+|test\/packages\/(?:consumer\/use|inputs\.test-d))\.ts$/
const page = /^(?!docs\/api\/|\.changeset\/|test\/).*\.md$/

interface Program {
  readonly path: string
  readonly cwd: string
  /** Without one, the program is only compiled. */
  readonly output: string | undefined
}

/** The git names of the releases, oldest first. */
export function releases(): readonly string[] {
  return [...untagged, ...gitLines('tag', '--list', 'v[0-9]*', '--sort=version:refname', '--merged')]
}

/** The releases that have images and charts, oldest first. */
export function versionedReleases(): readonly string[] {
  return releases().filter((name) => name !== unversioned)
}

/** The releases whose documented programs must keep working, oldest first. Stored data must open from all releases. */
export function promisedReleases(): readonly string[] {
  return releases().slice(releases().indexOf('8241bca03'))
}

/** False in a source archive and in a shallow clone. */
export function hasHistory(): boolean {
  return untagged.every((commit) => gitLines('cat-file', '-t', commit)[0] === 'commit')
}

/** Writes the files of a release into a directory, with its wrong expectations corrected. */
export function extractRelease(
  release: string,
  directory: string,
  corrections: readonly CorrectedResult[],
): { readonly programs: readonly Program[]; readonly tests: readonly string[] } {
  const kinds = [/^examples\/|^tsconfig\.base\.json$/, matcherTest, program, page]
  const names = gitLines('ls-tree', '-r', '--name-only', release).filter((name) =>
    kinds.some((kind) => kind.test(name)),
  )
  const matching = (kind: RegExp): readonly string[] => names.filter((name) => kind.test(name))
  const read = (name: string): string => readFileSync(join(directory, name), 'utf8')
  mkdirSync(join(directory, 'documented'), { recursive: true })
  const archive = execFileSync('git', ['archive', release, ...names], { cwd: root, maxBuffer: 1e9 })
  execFileSync('tar', ['-x', '-C', directory], { input: archive })

  for (const { file, was, now } of corrections) {
    if (!read(file).includes(was)) throw new Error(`${file} of ${release} does not contain: ${was}`)
    writeFileSync(join(directory, file), read(file).split(was).join(now))
  }
  for (const name of matching(matcherTest)) writeFileSync(join(directory, name), withPackageImports(name, read(name)))

  const examples = matching(program).map((name) => ({
    path: join(directory, name),
    cwd: join(directory, dirname(name)),
    output: name.endsWith('/main.ts') ? read(join(dirname(name), 'expected.txt')) : undefined,
  }))
  const documented = matching(page)
    .flatMap((name) => extractCode(name, read(name)))
    .filter(({ isFragment }) => !isFragment)
    .map(({ file, line, code, output }) => {
      const path = join(directory, 'documented', `${file.replaceAll('/', '-')}-${line}.ts`)
      writeFileSync(path, `${code}\nexport {}\n`)
      return { path, cwd: directory, output }
    })
  return { programs: [...examples, ...documented], tests: matching(/\.test\.ts$/) }
}

/** A test next to the source imports files; a user imports the entry point that exports them. */
function withPackageImports(name: string, code: string): string {
  const library = name.split('/')[1]
  const entry = library === 'testing' ? '@kubewire/testing' : `@kubewire/${library}/testing`
  return code.replaceAll("'./vitest.ts'", `'${entry}/vitest'`).replaceAll(/from '\.\/[\w-]+\.ts'/g, `from '${entry}'`)
}

function gitLines(...args: readonly string[]): readonly string[] {
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 1e8 })
  return status === 0 ? stdout.split('\n').filter((line) => line !== '') : []
}
