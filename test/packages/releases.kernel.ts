// What the releases showed their users, taken from git history and run against today's tarballs. Programs and tests of
// the matchers count from 0.8.0 on. Scenarios, snapshots and the files that commands read are stored data, and count
// from the first release. An expectation may differ only as corrected-results.ts says.

import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { isSession, runSession } from '../../tools/docs/run-session.ts'
import { correctedResults } from './corrected-results.ts'
import { installTarballs, run } from './install-tarballs.ts'
import { extractRelease, hasHistory, promisedReleases, releases, root } from './released-files.ts'

const project = mkdtempSync(join(tmpdir(), 'kwtest-releases-'))
afterAll(() => rmSync(project, { recursive: true, force: true }))

function whyNot() {
  if (!hasHistory()) return 'this checkout lacks the git history of the releases'
  // The programs of the releases were written for client-node 1.
  const dependencies = { vitest: 'latest', rxjs: '7', yaml: '2', 'dns-packet': '5', '@kubernetes/client-node': '1' }
  const types = { '@types/node': '26', '@types/dns-packet': '5' }
  const unreachable = installTarballs(project, () => true, { ...dependencies, ...types })
  return unreachable && `the registry does not answer:\n${unreachable.slice(-500)}`
}
const reason = whyNot()
if (reason !== undefined) console.log(`releases: skipped, ${reason}`)
// Nothing below uses the registry, and Node parses these certificates at every start.
delete process.env['NODE_EXTRA_CA_CERTS']

const seen = new Set()
/** Most files are the same in several releases, and run once. */
function isNew(...parts) {
  const digest = createHash('sha256').update(JSON.stringify(parts)).digest('hex')
  return !seen.has(digest) && Boolean(seen.add(digest))
}

function inputsIn(directory) {
  const names = readdirSync(directory, { recursive: true }).filter((name) => /\.(yaml|mjs)$/.test(name))
  return names.sort().map((name) => readFileSync(join(directory, name), 'utf8'))
}

const snapshotsOf = (test) => join(dirname(test), '__snapshots__', `${basename(test)}.snap`)

/** A test with its snapshots, and the files of each directory that it reads. */
function testWithInputs(path) {
  const code = readFileSync(path, 'utf8')
  const snapshots = snapshotsOf(path)
  const relativePaths = /new URL\('([^']+)', import\.meta\.url\)|import\.meta\.dirname, '([^']+)'/g
  const inputs = [...code.matchAll(relativePaths)].map(([, url, name]) => inputsIn(join(dirname(path), url ?? name)))
  return [code, existsSync(snapshots) && readFileSync(snapshots, 'utf8'), inputs]
}

/** The layout of a trace may change. */
const unindented = (text) => text.replace(/^ +/gm, '').trimEnd()

/** Wording may change, so only the exit status of a command is compared. */
function outcomes(session) {
  const parts = session.split(/^\$ /m).slice(1)
  return parts.map((part) => ({ command: part.split('\n')[0], status: /^\(exit (\d+)\)$/m.exec(part)?.[1] ?? '0' }))
}

const extracted = new Map<string, ReturnType<typeof extractRelease>>()
let compiled: ReturnType<typeof run>

// One compilation for all releases, because most of its time goes into the declarations of the libraries.
beforeAll(() => {
  if (reason !== undefined) return
  for (const release of releases()) {
    const corrections = correctedResults.filter((one) => one.releases.includes(release))
    extracted.set(release, extractRelease(release, join(project, release), corrections))
  }
  const compilerOptions = {
    customConditions: [],
    composite: false,
    incremental: false,
    isolatedDeclarations: false,
    declaration: false,
    declarationMap: false,
    noUnusedLocals: false,
  }
  const files = promisedReleases().flatMap((release) => extracted.get(release).programs.map(({ path }) => path))
  const config = { extends: `./${releases().at(-1)}/tsconfig.base.json`, compilerOptions, files }
  writeFileSync(join(project, 'programs.json'), JSON.stringify(config))
  const flags = ['--pretty', 'false', '--singleThreaded']
  compiled = run(join(root, 'node_modules/.bin/tsc'), ['-p', 'programs.json', ...flags], project)
}, 600_000)

it.skipIf(reason !== undefined)('the programs of 0.8.0 and later releases compile', () => {
  expect(compiled).toEqual({ status: 0, text: '' })
})

describe.skipIf(reason !== undefined).each(promisedReleases())('release %s', (release) => {
  it('has programs that print what they printed', () => {
    const runnable = extracted.get(release).programs.filter(({ output }) => output !== undefined)
    expect(runnable.length).toBeGreaterThan(10)
    for (const { path, output, cwd } of runnable) {
      if (!isNew(readFileSync(path, 'utf8'), output, inputsIn(dirname(path)))) continue
      const options = { cwd, encoding: 'utf8', timeout: 120_000 }
      const { status, stdout, stderr } = spawnSync(process.execPath, [path.replace(/\.ts$/, '.js')], options)
      expect.soft([status, unindented(stdout)], `${path}\n${stderr}`).toEqual([0, unindented(output)])
    }
  }, 600_000)

  it('has tests of the matchers that pass', () => {
    const { tests } = extracted.get(release)
    expect(tests.length).toBeGreaterThan(3)
    expectToPass(join(project, release), tests)
  }, 600_000)
})

describe.skipIf(reason !== undefined).each(releases())('release %s', (release) => {
  const directory = join(project, release)

  it('has scenarios that pass, and commands that exit as they did', async () => {
    const examples = join(directory, 'examples')
    const kubewire = join(project, 'node_modules/kubewire/dist/main.js')
    const sessions = readdirSync(examples)
      .filter((name) => existsSync(join(examples, name, 'expected.txt')))
      .map((name) => ({ name, text: readFileSync(join(examples, name, 'expected.txt'), 'utf8') }))
      .filter(({ text }) => isSession(text))
    expect(sessions.length).toBeGreaterThan(3)
    for (const { name, text } of [...sessions, { name: 'ci', text: '$ kubewire test scenarios' }]) {
      const cwd = join(examples, name)
      const inputs = inputsIn(cwd)
      // The status of a pipeline is not kubewire's. Other commands prepare files.
      const wanted = outcomes(text).filter(
        (one) => !one.command.startsWith('kubewire') || (!one.command.includes(' | ') && isNew(one, inputs)),
      )
      const commands = wanted.map(({ command }) => `$ ${command}`).join('\n')
      const found = await runSession(commands, { cwd, scratch: join(directory, `session-${name}`), kubewire })
      expect.soft(outcomes(found), `examples/${name}\n${found}`).toEqual(wanted)
    }
  }, 600_000)
})

const firstWithSnapshots = releases().indexOf('ab71c910')

it.skipIf(reason !== undefined).each(releases().slice(firstWithSnapshots))(
  'release %s has snapshots that still match',
  (release) => {
    const directory = join(project, release)
    const tests = extracted.get(release).tests.filter((name) => existsSync(snapshotsOf(join(directory, name))))
    expect(tests).not.toEqual([])
    expectToPass(directory, tests)
  },
  600_000,
)

function expectToPass(directory, names) {
  const tests = names.filter((name) => isNew(testWithInputs(join(directory, name))))
  if (tests.length === 0) return
  const options = ['--update=none', '--maxWorkers=1', '--testTimeout=120000', '--no-color']
  const { status, text } = run(join(project, 'node_modules/.bin/vitest'), ['run', ...options, ...tests], directory)
  expect(status, text).toBe(0)
  expect(text).toContain(`Test Files  ${tests.length} passed`)
}
