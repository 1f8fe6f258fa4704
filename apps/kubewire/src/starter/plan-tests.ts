// Plans the test files that `kubewire init` generates for `kubewire test`, without writing them. Each environment (a
// named set of manifests in kubewire.yaml) gets one "scenario file", which asserts how its URLs behave today. This
// module also checks whether `kubewire lint` would pass.

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Input, lint, type RuleFinding } from '@kubewire/analysis'
import {
  generateCurrentAssertions,
  isFailingProblem,
  isUnreadableInput,
  needsDownload,
} from '@kubewire/analysis/internal'
import {
  controllerOptionsIn,
  type Environment,
  isDirectory,
  type RepositoryConfig,
  readFileText,
  severities,
} from '@kubewire/manifests/internal'
import { matchBaseline } from '../input/baseline.ts'
import { type GeneratedAssertions, type UpdatedTests, updateTests } from './generated-tests.ts'
import type { DownloadPlan } from './plan-downloads.ts'

/** An environment of kubewire.yaml. `input` is absent if it failed to render. */
export interface RenderedEnvironment {
  readonly environment: Environment
  readonly input?: Input
  /** Whether it failed only because the dependencies of a chart were not downloaded. */
  readonly needsDownloads?: boolean
}

/** The planned update of one scenario file. */
export interface PlannedScenarioFile {
  readonly path: string
  /** The file's current text, if it exists. */
  readonly oldText: string | undefined
  /**
   * The update, or `undefined` if the existing file does not parse, is for another environment, or has a list that is
   * not in YAML block style.
   */
  readonly updated: UpdatedTests | undefined
}

/** Returns the directory of the generated tests, next to kubewire.yaml. */
export const testsDirectory = ({ directory }: RepositoryConfig): string => join(directory, 'kubewire-tests')

const isReadable = (input: Input | undefined): input is Input =>
  input !== undefined && !input.problems.some(isUnreadableInput)

/**
 * Plans one scenario file per readable environment. Files of environments that are no longer declared lose their
 * generated assertions.
 */
export async function planTests(
  config: RepositoryConfig,
  renderedEnvironments: readonly RenderedEnvironment[],
  downloads: DownloadPlan,
): Promise<{ readonly files: readonly PlannedScenarioFile[]; readonly notes: readonly string[] }> {
  const directory = testsDirectory(config)
  const plan = (file: string, name: string, assertions: GeneratedAssertions): PlannedScenarioFile => {
    const path = join(directory, file)
    const oldText = existsSync(path) ? readFileText(path) : undefined
    return { path, oldText, updated: updateTests(name, assertions, oldText) }
  }
  const fileOf = (name: string): string => `${encodeURIComponent(name)}.yaml`
  const environmentOf = (file: string): string => file.slice(0, -'.yaml'.length).replaceAll('%2F', '/')
  const files: PlannedScenarioFile[] = []
  const notes: string[] = []
  for (const { environment, input, needsDownloads } of renderedEnvironments) {
    const { name } = environment
    // The workflow's tests see more than this run has rendered, so an update would drop true assertions.
    if (downloads.test && (needsDownloads || input?.skipped?.some(needsDownload))) {
      notes.push(`the tests of ${name} are left as they are, since generating them needs --allow-downloads`)
      continue
    }
    if (needsDownloads) {
      notes.push(
        `environment ${name} gets no tests until the workflow runs kubewire test with --allow-downloads, which fetches the dependencies of its chart`,
      )
      continue
    }
    if (!isReadable(input)) {
      notes.push(
        `environment ${name} gets no tests, since a part of it cannot be read; kubewire lint --env ${name} names it`,
      )
      continue
    }
    // The assertions are true for this input. The notes explain the URLs that they do not fully cover.
    const { uncoveredUrlNotes, ...assertions } = await generateCurrentAssertions(input, analysisOptionsOf(environment))
    notes.push(...uncoveredUrlNotes.map((note) => `in ${name}, not fully tested: ${note}`))
    if (uncoveredUrlNotes.length > 0 && environment.sources.some(({ chart }) => chart !== undefined))
      notes.push(`if you deploy ${name} with --set, add those values to its chart in kubewire.yaml: set: {KEY: VALUE}`)
    files.push(plan(fileOf(name), name, assertions))
  }
  const declaredFileNames = Object.keys(config.settings.environments).map(fileOf)
  // Planning with empty lists removes the generated assertions from the files of undeclared environments.
  const orphans = (isDirectory(directory) ? readdirSync(directory) : [])
    .filter((file) => file.endsWith('.yaml') && !declaredFileNames.includes(file))
    .map((file) => plan(file, environmentOf(file), { connections: [], requireLogin: [] }))
    .filter(({ updated }) => updated !== undefined)
  return { files: [...files, ...orphans], notes }
}

/**
 * Reports whether `kubewire lint` would pass in every environment, with the `lint` settings of kubewire.yaml. If a
 * baseline (a file of known findings) is configured, all findings are assumed to be in it. Invalid input still fails.
 *
 * @param isDownloaded - whether remote charts were rendered. The baseline may predate that, so it is then checked.
 */
export function passesLint(
  { settings, directory }: RepositoryConfig,
  renderedEnvironments: readonly RenderedEnvironment[],
  isDownloaded = false,
): boolean {
  const { failOn = 'warning', skip = [], baseline } = settings.lint ?? {}
  // `severities` starts with the most severe, so the slice is `failOn` and everything more severe.
  const failingSeverities: readonly string[] = severities.slice(0, severities.indexOf(failOn) + 1)
  const areKnown = (findings: readonly RuleFinding[]): boolean => {
    if (!baseline || findings.length === 0) return findings.length === 0
    const file = join(directory, baseline)
    return (
      !isDownloaded ||
      (existsSync(file) && matchBaseline(file, findings, () => true).baselined.size === findings.length)
    )
  }
  return renderedEnvironments.every(({ environment, input }) => {
    if (!isReadable(input)) return false
    const { findings, problems } = lint(input, { ...analysisOptionsOf(environment), skip })
    const failing = findings.filter(({ suppression, severity }) => !suppression && failingSeverities.includes(severity))
    return (
      !problems.some(isFailingProblem) && areKnown(failing.map((one) => ({ ...one, environment: environment.name })))
    )
  })
}

function analysisOptionsOf(environment: Environment): Parameters<typeof generateCurrentAssertions>[1] {
  return {
    isComplete: environment.complete ?? false,
    private: environment.private,
    reviewed: environment.reviewed,
    ingress: controllerOptionsIn(environment),
  }
}
