// `kubewire up` runs a demo cluster from manifests until it is interrupted. With `--once`, it runs checks against the
// cluster and exits. The full demo needs root, and runs in network namespaces. Where that is not possible, a reduced
// demo runs on unprivileged ports.

import { existsSync } from 'node:fs'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type CliCommand, defineCommand } from '../command.ts'
import { type ExitCode, exitCode, InputError, UsageError } from '../exit-code.ts'
import { selectEnvironments } from '../input/environment-values.ts'
import { inputFlags, inputPathsOf } from '../input/read-input.ts'
import type { Output } from '../output/output.ts'
import { editedFile } from '../up/checks/changes.ts'
import { selectChecks } from '../up/checks/registry.ts'
import { type Demo, startFullDemo } from '../up/demo.ts'
import { startHighPortDemo } from '../up/high-port-demo.ts'
import { DemoError } from '../up/netns.ts'
import { buildDemoLayout } from '../up/plan.ts'
import { runChecks } from '../up/run-checks.ts'
import { printTour } from '../up/tour.ts'
import { watchShutdownSignals } from '../up/until-signal.ts'
import { whyFullDemoCannotRun, whyIngressCannotRun } from '../up/why-no-demo.ts'

const flags = {
  filename: {
    kind: 'array',
    default: [],
    help: 'manifest file, directory, kustomization or Helm chart; changes are applied while the demo runs',
    shorthand: 'f',
  },
  kustomize: inputFlags.kustomize,
  values: inputFlags.values,
  set: inputFlags.set,
  release: inputFlags.release,
  env: { kind: 'string', default: '', help: 'the environment to run, if the directory has a kubewire.yaml' },
  once: { kind: 'bool', default: false, help: 'run the checks and exit, with status 0 if all pass' },
  name: { kind: 'string', default: '', help: 'prefix of the network namespaces; default kubewire' },
} as const

export const command: CliCommand = defineCommand({
  usage: '(-f PATH | -k DIRECTORY) [flags]',
  // This command interprets `--env` itself, so the CLI's shared handling of that flag does not apply.
  handlesEnvFlag: true,
  flags,
  run: async ({ values, output }) => {
    const [path, ...otherPaths] = inputPathsOf({ ...values, recursive: true })
    if (path === undefined || otherPaths.length > 0) throw new UsageError('expected one -f PATH or -k DIRECTORY')
    if (!existsSync(path)) throw new InputError(`expected a directory or a file at ${path}`)
    // Rejects the flags that do not apply to this input, before anything is started.
    selectEnvironments({ ...values, recursive: true })
    const helm = {
      values: values.values.map((file) => (existsSync(file) ? resolve(file) : file)),
      set: values.set,
      release: values.release,
    }
    // On Debian, an ordinary user's PATH lacks the sbin directories, where nginx is installed.
    process.env['PATH'] = `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/local/sbin:/usr/sbin:/sbin`
    const defaultName = values.once ? `kw${process.pid}` : 'kubewire'
    const name = values.name || defaultName
    if (!/^[a-z][a-z0-9-]{0,30}$/.test(name)) throw new UsageError('expected --name of letters, digits and dashes')
    // Each `why…CannotRun` function returns a message about what this machine lacks, or `undefined` if it lacks
    // nothing.
    const whyNoNamespaces = whyFullDemoCannotRun()
    const missingPrerequisite = whyNoNamespaces ?? whyIngressCannotRun()
    const startVariant = whyNoNamespaces === undefined ? startFullDemo : startHighPortDemo
    const start: StartDemo = (manifests, signal) =>
      startVariant(
        buildDemoLayout(name),
        { path: manifests, env: values.env, isKustomization: values.kustomize.length > 0, helm },
        (text) => output.writeStderr(`${text}\n`),
        signal,
      )
    if (!values.once)
      return withDemoErrorReporting(output, () => runUntilSignal(start, resolve(path), output, missingPrerequisite))
    if (missingPrerequisite !== undefined) output.writeStderr(`${missingPrerequisite}\n`)
    return withDemoErrorReporting(output, () => runOnce(start, path, output))
  },
})

type StartDemo = (manifests: string, signal: AbortSignal) => Promise<Demo>

/** Runs `run`, and turns a DemoError into a message and exit code 1. */
async function withDemoErrorReporting(output: Output, run: () => Promise<ExitCode>): Promise<ExitCode> {
  try {
    return await run()
  } catch (error) {
    if (!(error instanceof DemoError)) throw error
    output.writeStderr(`kubewire up: ${error.message}\n`)
    return exitCode.findings
  }
}

async function runOnce(start: StartDemo, path: string, output: Output): Promise<ExitCode> {
  const copy = await mkdtemp(join(tmpdir(), 'kubewire-'))
  const shutdown = watchShutdownSignals()
  try {
    // The checks for the bundled examples/shop edit one of its manifests, `editedFile`. A directory that has this file
    // is therefore copied first. Other input is used in place, because it may refer to files outside its directory.
    const runsFromCopy = existsSync(join(path, editedFile))
    if (runsFromCopy) await cp(path, copy, { recursive: true })
    const demo = await start(runsFromCopy ? copy : path, shutdown.signal)
    const stopped = Promise.race([demo.crashed, shutdown.signalled])
    try {
      return await runChecks(await selectChecks(demo), demo.context, output, stopped)
    } finally {
      await demo.close()
    }
  } finally {
    shutdown.removeHandlers()
    await rm(copy, { recursive: true, force: true })
  }
}

/** Starts the demo, prints the "tour" (commands for the user to try), and waits for a signal or a crash. */
async function runUntilSignal(
  start: StartDemo,
  path: string,
  output: Output,
  missingPrerequisite: string | undefined,
): Promise<ExitCode> {
  const shutdown = watchShutdownSignals()
  const demo = await start(path, shutdown.signal)
  try {
    await printTour(demo, output, missingPrerequisite)
    const reason = await Promise.race([demo.crashed, shutdown.signalled])
    output.writeStderr(`\n${reason}; cleaning up the demo\n`)
    // A signal is the normal way to stop. Otherwise a daemon has crashed, which gives exit code 1.
    return shutdown.signal.aborted ? exitCode.ok : exitCode.findings
  } finally {
    await demo.close()
    shutdown.removeHandlers()
  }
}
