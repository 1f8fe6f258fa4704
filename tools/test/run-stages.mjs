// Runs the vitest stages of `npm test` and counts their tests. Plain Node without dependencies.

import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { quietEnv, root, withoutExtraAuthorities } from '../setup/set-up.mjs'
import { canHaveOwnNetwork } from './network-namespace.mjs'
import { filesToRepeat } from './repeatable.mjs'
import { runInOrder } from './run-in-order.mjs'
import { planStages } from './stages.mjs'

// Not node_modules/.bin/vitest: packing runs `pnpm install`, which rewrites that file.
const vitest = join(root, 'node_modules/vitest/vitest.mjs')
/** Where bundles find koffi, as when pnpm starts vitest. */
const hoistedModules = join(root, 'node_modules/.pnpm/node_modules')
/** The bundles and tarballs that all files of this run share. test/harness/daemon.ts removes those of dead processes. */
const bundles = join(root, `node_modules/.cache/test-bundles/${process.pid}`)

/**
 * Runs the test files whose path contains one of `filters`, or all of them.
 *
 * Only the files of repeatable.mjs get a second run.
 *
 * @param {readonly string[]} filters
 * @param {readonly { name: string, run: () => Promise<unknown> }[]} otherJobs - run beside the stages, which may wait for them
 * @param {readonly string[]} leftOut - stages that do not run
 * @returns {Promise<{ file: string, passed: number, failed: number, skipped: number, isRepeated?: boolean }[]>}
 */
export async function runStages(filters, otherJobs, leftOut) {
  const read = (file) => readFileSync(join(root, file), 'utf8')
  const stages = planStages(listFiles(filters), read, {
    cores: availableParallelism(),
    ownNetwork: canHaveOwnNetwork(),
  }).filter(({ name }) => !leftOut.includes(name))
  const removeBundles = () => rmSync(bundles, { recursive: true, force: true })
  // A killed run with the same process ID may have left some.
  removeBundles()
  process.once('exit', removeBundles)
  const results = new Map()
  const jobs = stages.map((stage) => ({ ...stage, run: async () => results.set(stage, await runStage(stage)) }))
  await runInOrder([...otherJobs, ...jobs], Number.POSITIVE_INFINITY)
  const counts = []
  for (const [stage, files] of results) {
    const include = filesToRepeat(files)
    const again = await runStage({ ...stage, name: `${stage.name}, repeated`, include, maxWorkers: 1 })
    counts.push(...files.filter(({ file }) => !include.includes(file)))
    counts.push(...again.map((one) => ({ ...one, isRepeated: true })))
  }
  return counts
}

function listFiles(filters) {
  const listing = execFileSync(process.execPath, [vitest, 'list', ...filters, '--filesOnly', '--json'], {
    cwd: root,
    env: quietEnv,
  })
  const all = JSON.parse(listing)
  if (all.length === 0) throw new Error(`no test file matches ${filters.join(' ')}`)
  const of = (project) => all.filter((one) => one.projectName === project).map(({ file }) => relative(root, file))
  return { unit: of('unit'), kernel: of('kernel') }
}

async function runStage({ name, project, include, maxWorkers, isolate, ownNetwork, usesRegistry }) {
  if (include.length === 0) return []
  const stage = JSON.stringify({ include, maxWorkers, isolate, ownNetwork })
  const env = { ...(usesRegistry ? {} : withoutExtraAuthorities), KUBEWIRE_STAGE: stage, NODE_PATH: hoistedModules }
  const { status, report } = await runCounted(name, [vitest, 'run', '--project', project], env)
  const oneFailure = (file) => ({ file, passed: 0, failed: 1, skipped: 0 })
  const files = include.map((file) => report?.files.find((one) => one.file === file) ?? oneFailure(file))
  const isUnexplained = report?.errors > 0 || (status !== 0 && files.every(({ failed }) => failed === 0))
  return isUnexplained ? [...files, oneFailure(name)] : files
}

/** Runs a Node program that writes a JSON report to the file named in KUBEWIRE_COUNTS. */
export async function runCounted(name, args, env = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'counts-'))
  const file = join(directory, 'counts.json')
  console.log(`\n== ${name}`)
  const startMs = Date.now()
  const stdio = ['ignore', 'inherit', 'inherit']
  const child = spawn(process.execPath, args, {
    cwd: root,
    env: { ...quietEnv, ...env, KUBEWIRE_BUNDLES: bundles, KUBEWIRE_COUNTS: file },
    stdio,
  })
  const status = await new Promise((resolve) => child.once('close', resolve).once('error', resolve))
  const report = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined
  rmSync(directory, { recursive: true })
  console.log(`== ${name}: ${status === 0 ? 'ok' : 'not ok'} (${Math.round((Date.now() - startMs) / 1000)} s)`)
  return { status, report }
}
