// `pnpm test:mutations PATH…`: plants faults in source files with Stryker, and lists those that no unit test notices.
// It works on a copy, so the checkout can be edited meanwhile.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { sourceFiles } from './check/source-files.mjs'
import { copyCheckout } from './mutate/copy-checkout.mjs'
import { installStryker } from './mutate/install-stryker.mjs'
import { printReport, scoreOf } from './mutate/report.mjs'
import { selectFiles } from './mutate/select-files.mjs'
import { quietEnv, root, withoutExtraAuthorities } from './setup/set-up.mjs'

const usage = `usage: pnpm test:mutations PATH… [--tests PATH]… [--workers N] [--seconds N] [--min PERCENT]

PATH           a directory or a file; FILE:10-40 mutates only these lines
--tests PATH   test files to run (default: those beside the source)
--workers N    test processes (default: one for each core)
--seconds N    test time for each mutant, quick tests first; unnoticed by then, it survives (default: 3)
--min PERCENT  exit 1 below this score (default: 85)`

process.exitCode = await main().catch((error) => {
  console.error(`${error.message}\n\n${usage}`)
  return 2
})

async function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      tests: { type: 'string', multiple: true, default: [] },
      workers: { type: 'string', default: String(availableParallelism()) },
      seconds: { type: 'string', default: '3' },
      min: { type: 'string', default: '85' },
    },
  })
  const inCheckout = (path) => relative(root, resolve(process.env['INIT_CWD'] ?? '.', path))
  const files = sourceFiles(root)
  const { sources, tests } = selectFiles(files, positionals.map(inCheckout), values.tests.map(inCheckout))
  const stryker = installStryker()
  const copy = mkdtempSync(join(tmpdir(), 'mutate-'))
  try {
    copyCheckout(root, files, copy)
    console.error(`Stryker changes only a copy of the checkout, in ${copy}.`)
    const limits = { workers: Number(values.workers), seconds: Number(values.seconds) }
    const report = await runStryker(stryker, copy, { sources, tests, ...limits })
    console.log(printReport(report))
    const { percent } = scoreOf(Object.values(report.files).flatMap(({ mutants }) => mutants))
    if (percent >= Number(values.min)) return 0
    console.log(`The score is below ${values.min}% (--min).`)
    return 1
  } finally {
    rmSync(copy, { recursive: true, force: true })
  }
}

async function runStryker(program, directory, { sources, tests, workers, seconds }) {
  const reportFile = join(directory, 'mutation.json')
  const config = {
    testRunner: 'kubewire',
    plugins: [join(directory, 'tools/mutate/stryker-plugin.mjs')],
    coverageAnalysis: 'perTest',
    // Stryker's own sandbox would leave imports between the packages pointing at the unchanged source.
    inPlace: true,
    allowConsoleColors: false,
    disableTypeChecks: false,
    mutate: sources,
    concurrency: workers,
    // A mutant that times out counts as killed, so a busy machine must not be enough for that.
    timeoutMS: 45_000 + 15_000 * seconds,
    timeoutFactor: 0,
    dryRunTimeoutMinutes: 20,
    reporters: ['json', 'progress-append-only'],
    jsonReporter: { fileName: reportFile },
  }
  writeFileSync(join(directory, 'stryker.conf.json'), JSON.stringify(config))
  const child = spawn(process.execPath, [program, 'run'], {
    cwd: directory,
    env: {
      ...quietEnv,
      ...withoutExtraAuthorities,
      KUBEWIRE_MUTATE_TESTS: JSON.stringify(tests),
      KUBEWIRE_MUTATE_SECONDS: String(seconds),
    },
    stdio: ['ignore', 2, 2],
  })
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill(signal))
  await once(child, 'close')
  if (!existsSync(reportFile)) throw new Error('Stryker wrote no report; its output is above')
  return JSON.parse(readFileSync(reportFile, 'utf8'))
}
