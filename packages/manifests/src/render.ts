// Builds and starts the `kubectl kustomize` and `helm template` commands, using the programs on the user's PATH.

import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { InputError } from '@kubewire/analysis'
import { helmApiVersions } from '@kubewire/analysis/internal'
import type { Release } from './gitops/release.ts'
import { readChartTexts } from './helm/chart-files.ts'
import { hashFile, readFileText } from './read-file.ts'
import { hashFilesAt, startCached } from './render-cache.ts'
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
  /** Whether Helm must not check values, because the schema of a chart would be downloaded. */
  readonly skipsSchemas?: boolean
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
    const helmFlags = options.skipsSchemas ? ' --skip-schema-validation' : ''
    const script = `#!/bin/sh\n[ "$1" = version ] && echo v3.0.0 && exit\nexec helm "$@"${helmFlags}\n`
    if (process.platform !== 'win32') flags.push(`--helm-command=${workspace.writeTempFile('helm', script, 0o700)}`)
  }
  // kustomize clones remote repositories with git. `none` matches no protocol, so git refuses every clone.
  const environment = options.allowsDownloads ? {} : { GIT_ALLOW_PROTOCOL: 'none' }
  const start = (env?: object): WaitForOutput =>
    startProgram(workspace, directory, 'kubectl', ['kustomize', ...flags, target], { ...environment, ...env })
  return options.usesHelm ? startPinned(workspace.unstableFields, start, options.readInputs) : start()
}

/** All that `helm template` is told besides the chart. */
export interface HelmArguments extends HelmTemplateOptions {
  readonly setString?: readonly string[]
  /** The custom APIs that the cluster serves. */
  readonly apiVersions?: readonly string[]
}

/** A chart's directory or archive. */
export interface ChartOnDisk {
  readonly chart: string
  /** Where it was downloaded from. */
  readonly remoteChart?: Release['remoteChart']
}

const kubernetesMinor = 37

/**
 * Starts `helm template`.
 *
 * @param source - the chart to render instead of `directory`: a download or a temporary copy
 */
export function startHelmTemplate(
  workspace: Workspace,
  directory: string,
  { values = [], set = [], setString = [], apiVersions = [], release, namespace }: HelmArguments,
  { chart, remoteChart }: ChartOnDisk = { chart: resolve(directory) },
): WaitForOutput {
  const args = [
    // Without a cluster, helm knows no API kinds and may assume Kubernetes 1.20, so charts would fall back to removed
    // API versions. `helmApiVersions` lists the current built-in APIs, such as `apps/v1` and `apps/v1/Deployment`.
    ...[...helmApiVersions, ...apiVersions].map((api) => `--api-versions=${api}`),
    ...values.map((file) => `--values=${file}`),
    ...set.map((pair) => `--set=${pair}`),
    ...setString.map((pair) => `--set-string=${pair}`),
    `--namespace=${namespace || 'default'}`,
    '--',
    release || 'release-name',
    chart,
  ]
  const start = (env?: object): WaitForOutput =>
    startForSupportedVersion((version) =>
      startProgram(
        workspace,
        directory,
        'helm',
        ['template', '--skip-tests', `--kube-version=${version}`, ...args],
        env,
      ),
    )
  // Values from a pipe or a URL cannot be read again, so what is behind a field would be unknown.
  if (!values.every((file) => existsSync(file) && statSync(file).isFile())) return start()
  const readInputs = (): RenderInputs => ({
    // A downloaded chart is identified by its address and version.
    ...(remoteChart
      ? { files: new Map(), downloadedTexts: readChartTexts(chart, /./) }
      : { files: readInputFiles(chart, [chart]) }),
    values: values.map((file) => readFileText(file)),
    set: [...set, ...setString],
    parameters: [release, namespace, remoteChart ?? false],
    isRemote: false,
  })
  return startCached(
    workspace,
    () => [
      hashFilesAt(workspace, chart, [chart]),
      values.map(hashFile),
      set,
      setString,
      apiVersions,
      release,
      namespace,
      remoteChart,
    ],
    () => startPinned(workspace.unstableFields, start, readInputs),
  )
}

/**
 * Renders for the current Kubernetes version or, if the chart's `kubeVersion` excludes that, for the newest version
 * that it allows. That version is at a bound of the constraint, or just below one.
 */
function startForSupportedVersion(start: (version: string) => WaitForOutput): WaitForOutput {
  const waitForCurrent = start(`1.${kubernetesMinor}.0`)
  const constraintIn = (error: unknown): string | undefined =>
    /chart requires kubeVersion: (.*) which is incompatible/.exec(String(error))?.[1]
  const render = (): string => {
    try {
      return waitForCurrent()
    } catch (error) {
      const bounds = [...(constraintIn(error) ?? '').matchAll(/(?<![.\d])1\.(\d+)(?:\.(\d+))?/g)]
      const versions = bounds
        .flatMap(([, minor, patch = 0]) => [`1.${minor}.${patch}`, `1.${minor}.0`, `1.${Number(minor) - 1}.0`])
        .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
      for (const version of new Set(versions)) {
        try {
          return start(version)()
        } catch (other) {
          if (constraintIn(other) === undefined) throw other
        }
      }
      throw error
    }
  }
  let output: string | undefined
  return () => {
    output ??= render()
    return output
  }
}

/** Starts `helm` or `kubectl`. Errors name `directory`. */
export function startProgram(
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
    if (stderr.includes('unknown flag: --skip-schema-validation'))
      throw new InputError(
        `cannot render ${directory}: the values.schema.json of a chart needs a download; pass --allow-downloads, or install Helm 3.16 or later, which can skip it`,
      )
    const errorText = stderr
      .replaceAll(/^# Warning.*/gm, '')
      // The header of a klog line has the time and the process ID, which would differ in each run.
      .replaceAll(/^[IWEF]\d{4} [\d:.]+ +\d+ \S+\] /gm, '')
      .trim()
      .replaceAll(/\s+/g, ' ')
    throw new InputError(`${program} ${args[0]} failed for ${directory}: ${errorText || failure.message}`)
  }
}
