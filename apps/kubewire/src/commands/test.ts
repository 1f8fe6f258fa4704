// `kubewire test` runs scenario files, which assert the results of DNS queries, packets, HTTP requests and connections.
// The assertions, which the results call "probes", are evaluated offline, by simulation. A scenario takes its objects
// from manifests, or from an environment: a named set of manifest sources in the project's kubewire.yaml.

import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import {
  countProbes,
  isScenarioReportFormat,
  printScenarioResults,
  type ScenarioFileResult,
} from '@kubewire/analysis/internal'
import { exampleFiles } from '../cases/example-files.ts'
import { findCaseFiles } from '../cases/find-case-files.ts'
import { hasAssertionKey, parseCase } from '../cases/read-case.ts'
import { inScenarioTerms } from '../cases/scenario-advice.ts'
import { type CliCommand, defineCommand } from '../command.ts'
import { type ExitCode, exitCode, InputError, UsageError } from '../exit-code.ts'
import { readFileOrStdin } from '../input/read-text.ts'
import type { Output } from '../output/output.ts'
import { writeStderrLines } from '../output/output.ts'
import { type ClusterLoader, createClusterLoader } from './load-scenario-cluster.ts'
import { runCase } from './run-case.ts'

const flags = {
  init: { kind: 'bool', default: false, help: 'create example scenarios in DIR (default kubewire-tests)' },
  env: {
    kind: 'string',
    default: '',
    help: 'the environment of kubewire.yaml for scenarios that name neither manifests nor an environment',
  },
  'allow-downloads': { kind: 'bool', default: false, help: 'let kubectl and helm fetch remote charts and bases' },
  'allow-skips': { kind: 'bool', default: false, help: 'pass even if some assertions cannot be evaluated offline' },
  output: { kind: 'string', default: 'tap', help: 'tap, junit or json', shorthand: 'o' },
} as const

export const command: CliCommand = defineCommand({
  usage: '[DIR…] [flags]',
  takesArguments: true,
  // This command applies `--env` itself, per scenario, so the CLI must not select an environment for it.
  handlesEnvFlag: true,
  flags,
  run: async ({ values, args, output }) => {
    const format = values.output
    if (!isScenarioReportFormat(format)) throw new UsageError('expected -o tap, junit or json')
    const paths = args.length === 0 ? [defaultDirectory] : args
    if (values.init) return writeExampleFiles(paths, output)
    const results: ScenarioFileResult[] = []
    let hasInvalidFiles = false
    let usesEnv = false
    const files = await findCaseFiles(paths)
    const loader = createClusterLoader(output, values['allow-downloads'] === true, files)
    for (const path of files) {
      const run = await runFile(path, values.env, loader, output)
      usesEnv ||= run.usesEnv === true
      hasInvalidFiles ||= run.isInvalid
      if (run.result !== undefined) results.push(run.result)
    }
    // An invalid file might have used `--env`, so the flag is reported as unused only if all files are valid.
    if (values.env !== '' && !usesEnv && !hasInvalidFiles)
      throw new UsageError('--env applies to no scenario: each names its own manifests or environment')
    output.writeStdout(printScenarioResults(results, format))
    if (hasInvalidFiles) return exitCode.unreadable
    const { passed, failed, skipped } = countProbes(results)
    if (passed + failed + skipped === 0)
      throw new InputError(`found no scenario in ${paths.join(', ')}; --init creates example scenarios`)
    const failsOnSkips = skipped > 0 && !values['allow-skips']
    if (failsOnSkips)
      output.writeStderr(
        `assertions that were not evaluated: ${skipped}; this fails the run unless --allow-skips is given\n`,
      )
    return failed > 0 || failsOnSkips ? exitCode.findings : exitCode.ok
  },
})

const defaultDirectory = 'kubewire-tests'

interface FileRun {
  /** Absent if the file is a Kubernetes manifest rather than a scenario. */
  readonly result?: ScenarioFileResult
  /** Whether the scenario is invalid, or its manifests could not be read. */
  readonly isInvalid: boolean
  /** Whether `--env` applied, because the scenario names neither manifests nor an environment. */
  readonly usesEnv?: boolean
}

async function runFile(path: string, env: string, loader: ClusterLoader, output: Output): Promise<FileRun> {
  output.showProgress?.(`running ${path}`)
  const text = await readFileOrStdin(path, output)
  if (isManifest(text)) return { isInvalid: false }
  const scenario = parseCase(path, text)
  if ('errors' in scenario) {
    writeStderrLines(output, scenario.errors)
    return { result: failedFileResult(path, scenario.errors.join('\n')), isInvalid: true }
  }
  try {
    const usesEnv = env !== '' && scenario.manifestPaths.length === 0 && scenario.environmentName === undefined
    return {
      result: await runCase(usesEnv ? { ...scenario, environmentName: env } : scenario, loader, output),
      isInvalid: false,
      usesEnv,
    }
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    const message = inScenarioTerms(error.message)
    writeStderrLines(output, [message])
    return { result: failedFileResult(path, message), isInvalid: true }
  }
}

// Recognizes Kubernetes manifests, which may be in the same directory as the scenarios and must be skipped.
function isManifest(text: string): boolean {
  return /^apiVersion:/m.test(text) && /^kind:/m.test(text) && !hasAssertionKey(text)
}

function failedFileResult(path: string, detail: string): ScenarioFileResult {
  return { path, probes: [{ probe: 'file', outcome: 'failed', detail }], durationMs: 0 }
}

async function writeExampleFiles(paths: readonly string[], output: Output): Promise<ExitCode> {
  const [dir = defaultDirectory, ...more] = paths
  if (more.length > 0) throw new UsageError('expected --init with one DIR')
  for (const [name, text] of Object.entries(exampleFiles)) {
    const path = join(dir, name)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, text, { flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EEXIST') throw new UsageError(`${path} already exists; --init does not overwrite files`)
      throw error
    })
    output.writeStdout(`${path}\n`)
  }
  output.writeStderr(`run them with: kubewire test ${dir}\n`)
  return exitCode.ok
}
