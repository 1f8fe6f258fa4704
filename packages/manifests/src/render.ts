// Builds and starts the `kubectl kustomize` and `helm template` commands, using the programs on the user's PATH.

import { existsSync, statSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import { InputError } from '@kubewire/analysis'
import { helmApiVersions } from '@kubewire/analysis/internal'
import { readFileText } from './read-file.ts'
import type { RenderInputs } from './unstable/field-sources.ts'
import { readInputFiles, startPinned } from './unstable/render-twice.ts'
import type { Workspace } from './workspace.ts'

/**
 * Waits for a program that has been started, and returns its output.
 *
 * @throws InputError when the program is missing or fails
 */
export type WaitForOutput = () => string

/** The options that are passed to `helm template`. */
export interface HelmTemplateOptions {
  readonly values?: readonly string[]
  readonly set?: readonly string[]
  readonly release?: string
  readonly namespace?: string
}

/** The options for `kubectl kustomize`. */
export interface KustomizeOptions {
  readonly usesHelm: boolean
  /** Whether a kustomization may read files outside its own directory. */
  readonly allowsAnyPath: boolean
  readonly allowsDownloads: boolean
  readonly readInputs: () => RenderInputs
}

/**
 * Starts `kubectl kustomize` on `target`, which is `directory` or a temporary copy of it. Errors name `directory`.
 *
 * @param workspace - runs the program in the background, and holds temporary files
 */
export function startKustomize(
  workspace: Workspace,
  directory: string,
  target: string,
  options: KustomizeOptions,
): WaitForOutput {
  const flags = [
    ...(options.usesHelm ? ['--enable-helm'] : []),
    ...(options.allowsAnyPath ? ['--load-restrictor=LoadRestrictionsNone'] : []),
  ]
  if (options.usesHelm && workspace.isInstalled('helm')) {
    // Older versions of kubectl accept only Helm 3, and query its version with a flag that Helm 4 lacks. This wrapper
    // answers that query itself.
    const script = '#!/bin/sh\n[ "$1" = version ] && echo v3.0.0 && exit\nexec helm "$@"\n'
    if (process.platform !== 'win32') flags.push(`--helm-command=${workspace.writeTempFile('helm', script, 0o700)}`)
  }
  // kustomize clones remote repositories with git. `none` matches no protocol, so git refuses every clone.
  const environment = options.allowsDownloads ? {} : { GIT_ALLOW_PROTOCOL: 'none' }
  const start = (env?: object): WaitForOutput =>
    startProgram(workspace, directory, 'kubectl', ['kustomize', ...flags, target], { ...environment, ...env })
  return options.usesHelm ? startPinned(workspace.unstableFields, start, options.readInputs) : start()
}

/**
 * Starts `helm template`.
 *
 * @param source - the chart to render instead of `directory`: a remote chart or a temporary copy
 */
export function startHelmTemplate(
  workspace: Workspace,
  directory: string,
  {
    values = [],
    set = [],
    setString = [],
    release,
    namespace,
  }: HelmTemplateOptions & { readonly setString?: readonly string[] },
  source?: {
    readonly chart: string
    readonly repo?: string
    readonly version?: string | undefined
    readonly updatesDependencies?: boolean
  },
): WaitForOutput {
  const flags = [
    ...values.map((file) => `--values=${file}`),
    ...set.map((pair) => `--set=${pair}`),
    ...setString.map((pair) => `--set-string=${pair}`),
    `--namespace=${namespace || 'default'}`,
    ...(source?.repo ? [`--repo=${source.repo}`] : []),
    ...(source?.version ? [`--version=${source.version}`] : []),
    ...(source?.updatesDependencies ? ['--dependency-update'] : []),
  ]
  // Without a cluster, helm knows no API kinds and may assume Kubernetes 1.20, so charts would fall back to removed API
  // versions. `helmApiVersions` lists the current built-in APIs, such as `apps/v1` and `apps/v1/Deployment`.
  const capabilities = ['--kube-version=1.37.0', ...helmApiVersions.map((api) => `--api-versions=${api}`)]
  const chart = source?.chart ?? resolve(directory)
  const args = ['template', '--skip-tests', ...capabilities, ...flags, '--', release || 'release-name', chart]
  const start = (env?: object): WaitForOutput => startProgram(workspace, directory, 'helm', args, env)
  // Values from a pipe or a URL cannot be read again, so what is behind a field would be unknown.
  if (!values.every((file) => existsSync(file) && statSync(file).isFile())) return start()
  const isRemote = !isAbsolute(chart)
  return startPinned(workspace.unstableFields, start, () => ({
    files: readInputFiles(chart, isRemote ? [] : [chart]),
    values: values.map((file) => readFileText(file)),
    set: [...set, ...setString],
    parameters: [release, namespace, isRemote && source],
    isRemote,
  }))
}

function startProgram(
  workspace: Workspace,
  directory: string,
  program: string,
  args: readonly string[],
  env?: object,
): WaitForOutput {
  const wait = workspace.start(program, args, env)
  return () => {
    const { stdout, stderr, failure } = wait()
    if (failure === undefined) return stdout
    if (failure.code === 'ENOENT')
      throw new InputError(
        `cannot render ${directory}: ${program} is not on PATH; install it, or pipe rendered manifests to -f -`,
      )
    const errorText = stderr
      .replaceAll(/^# Warning.*/gm, '')
      .trim()
      .replaceAll(/\s+/g, ' ')
    throw new InputError(`${program} ${args[0]} failed for ${directory}: ${errorText || failure.message}`)
  }
}
