// Plans the files that `kubewire init --ci` writes in addition to the project configuration, kubewire.yaml: generated
// tests (YAML files of assertions for `kubewire test`), a GitHub workflow, and a copy of kubewire for the workflow to
// run.

import { existsSync, readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isDirectory, type RepositoryConfig, readFileText } from '@kubewire/manifests/internal'
import { isCopyOf, readBundleFiles } from './copy-bundle.ts'
import { type DownloadPlan, downloadsForTests } from './plan-downloads.ts'
import {
  type PlannedScenarioFile,
  passesLint,
  planTests,
  type RenderedEnvironment,
  testsDirectory,
} from './plan-tests.ts'
import {
  describeOutdatedSteps,
  printWorkflow,
  vendoredKubewirePath,
  type WorkflowSteps,
  workflowPathOf,
} from './workflow.ts'

/** A file or directory that `init` writes, unless it already exists. */
export interface StarterFile {
  readonly path: string
  /** The text of a file, or the files of a directory. */
  readonly content: string | ReadonlyMap<string, Buffer>
  /** Messages that say how the existing file is out of date and how to update it. Meaningless if it does not exist. */
  readonly outdatedNotes: readonly string[]
}

/**
 * Returns the files to write, and notes for the user. The copy of kubewire is included only if the workflow runs it.
 *
 * @param renderedEnvironments - each environment (set of manifests) of kubewire.yaml as the tests see it, with its
 * objects unless rendering failed
 * @param renderOffline - returns the same environments without downloads
 * @param gitPackage - the Git URL from `--install-from`. With it, a new workflow installs kubewire instead of running
 * the copy.
 */
export async function planCiFiles(
  config: RepositoryConfig,
  renderedEnvironments: readonly RenderedEnvironment[],
  renderOffline: () => readonly RenderedEnvironment[],
  gitPackage: string | undefined,
  downloads: DownloadPlan,
): Promise<{ readonly files: readonly StarterFile[]; readonly notes: readonly string[] }> {
  const { files: planned, notes } = await planTests(config, renderedEnvironments, downloads)
  const tests = planned.flatMap(toStarterFiles)
  const lintsDownloads = downloadsForTests(downloads) && passesLint(config, renderedEnvironments, true)
  const steps = {
    ...(lintsDownloads ? { hasLint: true } : planOfflineLint(config, renderOffline(), downloads)),
    hasTests: tests.length > 0 || hasTests(config),
    downloads: { lint: lintsDownloads, test: downloads.test || downloads.isRequested, diff: downloads.diff },
  }
  const path = workflowPathOf(config)
  const existingWorkflow = existsSync(path) ? readFileText(path) : undefined
  const content = printWorkflow(config, steps, gitPackage)
  const outdatedSteps =
    existingWorkflow === undefined
      ? []
      : [
          ...describeOutdatedSteps(existingWorkflow, config, steps, gitPackage),
          ...(existingWorkflow.includes('merge_group') ? [] : ['it does not run in a merge queue']),
        ]
  const workflow = {
    path,
    content,
    outdatedNotes: outdatedSteps.length > 0 ? [...outdatedSteps, 'edit it, or delete it and run this again'] : [],
  }
  const lintFailsNote = 'kubewire lint fails today, so the workflow does not run it; add that step once it passes'
  const runsVendoredKubewire = (existingWorkflow ?? content).includes(`${vendoredKubewirePath}/main.js`)
  const lintOfflineNote = 'kubewire lint --allow-downloads fails today, so the workflow runs lint without that flag'
  const lintNotes = steps.hasLint
    ? downloads.isRequested && !lintsDownloads
      ? [lintOfflineNote]
      : []
    : [lintFailsNote]
  return {
    files: [...tests, workflow, ...(runsVendoredKubewire ? [planKubewireCopy(config)] : [])],
    notes: existingWorkflow === undefined ? [...notes, ...lintNotes] : notes,
  }
}

/** Plans a `lint` that downloads nothing. It would fail for an environment that renders only with downloads. */
function planOfflineLint(
  config: RepositoryConfig,
  environments: readonly RenderedEnvironment[],
  downloads: DownloadPlan,
): Pick<WorkflowSteps, 'hasLint' | 'lintedNames'> {
  const linted = environments.filter(({ needsDownloads }) => !(needsDownloads && downloads.diff))
  return {
    hasLint: linted.length > 0 && passesLint(config, linted),
    ...(linted.length < environments.length && { lintedNames: linted.map((one) => one.environment.name) }),
  }
}

/** Reports whether the directory of the generated tests contains a YAML file. */
export function hasTests(config: RepositoryConfig): boolean {
  const directory = testsDirectory(config)
  return (
    isDirectory(directory) &&
    readdirSync(directory, { recursive: true, encoding: 'utf8' }).some((name) => /\.ya?ml$/.test(name))
  )
}

/**
 * Returns a test file as a list of one, or an empty list if there is no text for it. An existing file keeps its text
 * (`oldText`), and gets a message if the newly generated text (`updated`) differs.
 */
function toStarterFiles({ path, oldText, updated }: PlannedScenarioFile): readonly StarterFile[] {
  const content = oldText ?? updated?.text
  const isOutdated = oldText !== undefined && updated !== undefined && updated.text !== oldText
  const outdatedNote = 'it differs from the assertions that hold today; kubewire init --accept TARGET_BRANCH updates it'
  return content === undefined ? [] : [{ path, content, outdatedNotes: isOutdated ? [outdatedNote] : [] }]
}

function planKubewireCopy({ root }: RepositoryConfig): StarterFile {
  const path = relative('.', join(root, vendoredKubewirePath))
  const content = readBundleFiles()
  const outdatedNote = 'it is another build of kubewire than this one; delete it and run this again'
  return { path, content, outdatedNotes: isCopyOf(content, path) ? [] : [outdatedNote] }
}
