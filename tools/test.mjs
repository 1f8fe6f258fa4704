// `npm test`: sets up a fresh machine, runs the checks and every suite, and ends with one plain line that counts them
// all: `N passed, N failed, N skipped`. Plain Node without dependencies.
//   npm test -- --require-programs   also gets the upstream programs; a skipped test is then a failure
//   npm test -- PATH…                only the test files whose path contains one of these, and no checks
// Packing and installing the packages is tested only with KUBEWIRE_THOROUGH, or where a PATH names those tests.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { root, setUp } from './setup/set-up.mjs'
import { systemPackages, testPackages } from './setup/system-packages.mjs'
import { missingUpstreamPrograms, provideUpstreamPrograms, removeSubstitutes } from './setup/upstream-programs.mjs'
import { runCounted, runStages } from './test/run-stages.mjs'

const requiresPrograms = process.argv.includes('--require-programs')
const filters = process.argv.slice(2).filter((word) => !word.startsWith('--'))
const testsPackages = Boolean(process.env['KUBEWIRE_THOROUGH']) || filters.length > 0
const sums = { passed: 0, failed: 0, skipped: 0 }

try {
  await main()
} finally {
  if (requiresPrograms) removeSubstitutes()
}
console.log(`${sums.passed} passed, ${sums.failed} failed, ${sums.skipped} skipped`)
process.exitCode = sums.failed > 0 ? 1 : 0

async function main() {
  // Runs beside the set-up and the checks.
  const upstream = requiresPrograms ? provideUpstreamPrograms() : undefined
  const { ok, missing } = setUp(console.log, new Map([...systemPackages, ...testPackages]))
  if (!ok) {
    await upstream
    return fail('set-up: the dependencies could not be installed')
  }
  const programs = { name: 'programs', run: () => awaitPrograms(upstream, missing) }
  const otherJobs = filters.length === 0 ? [programs, { name: 'checks', run: runChecks }] : [programs]
  const files = await runStages(filters, otherJobs, testsPackages ? [] : ['packages'])
  files.forEach(add)
  console.log()
  for (const { file, failed, isRepeated } of files)
    if (failed > 0) console.log(`not ok ${file}`)
    else if (isRepeated) console.log(`unstable: ${file} passed only on its second run`)
  reportSkips(files.filter(({ skipped }) => skipped > 0))
  if (!testsPackages) console.log('not run: packing and installing the packages; `.ci/run` tests that too')
}

async function awaitPrograms(upstream, missingPackages) {
  await upstream
  await once(spawn('node_modules/.bin/tsx', ['tools/setup/kube-tools.ts'], { cwd: root, stdio: 'inherit' }), 'close')
  const lacking = [...missingPackages, ...missingUpstreamPrograms()]
  if (requiresPrograms && lacking.length > 0) fail(`set-up: programs are missing: ${lacking.join(', ')}`)
}

async function runChecks() {
  const without = testsPackages ? [] : ['--without=packages', '--without=version']
  const { status, report } = await runCounted('checks', ['tools/check/check.mjs', ...without])
  if (report !== undefined) add(report)
  if (status !== 0 && !report?.failed) fail('checks: they ended without a report')
}

function reportSkips(files) {
  if (files.length === 0) return
  const list = files.map(({ file, skipped }) => `${file} (${skipped})`).join(', ')
  const hint = missingUpstreamPrograms().length > 0 ? '; `pnpm originals` builds the upstream programs' : ''
  if (requiresPrograms) fail(`no test may be skipped here: ${list}`)
  else console.log(`skipped: ${list}${hint}`)
}

function fail(message) {
  console.log(`not ok ${message}`)
  sums.failed += 1
}

function add(counts) {
  for (const key of Object.keys(sums)) sums[key] += counts[key]
}
