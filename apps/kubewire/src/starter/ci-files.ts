// Plans the files that `kubewire init --ci` writes in addition to the project configuration, kubewire.yaml: generated
// tests (YAML files of assertions for `kubewire test`), a GitHub workflow, and a copy of kubewire for the workflow to
// run.

import { existsSync, readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Config, isDirectory, readFileText } from '@kubewire/manifests/internal'
import { bundleFiles, isCopyOf } from './copy-bundle.ts'
import { type PlannedTests, passesLint, planTests, type Rendered, testsDirectory } from './plan-tests.ts'
import { copyPath, printWorkflow, workflowGaps, workflowPath } from './workflow.ts'

/** A file or directory that `init` writes, unless it already exists. */
export interface StarterFile {
  readonly path: string
  /** The text of a file, or the files of a directory. */
  readonly content: string | ReadonlyMap<string, Buffer>
  /** Messages that say how the existing file is out of date and how to update it. Meaningless if it does not exist. */
  readonly gaps: readonly string[]
}

/**
 * Returns the files to write, and notes for the user. The copy of kubewire is included only if the workflow runs it.
 *
 * @param rendered - each environment (set of manifests) of kubewire.yaml, with its objects unless rendering failed
 * @param gitPackage - the Git URL from `--install-from`. With it, a new workflow installs kubewire instead of running
 * the copy.
 */
export async function ciFiles(
  config: Config,
  rendered: readonly Rendered[],
  gitPackage: string | undefined,
): Promise<{ readonly files: readonly StarterFile[]; readonly notes: readonly string[] }> {
  const { files: planned, notes } = await planTests(config, rendered)
  const tests = planned.flatMap(testFile)
  const steps = { hasLint: passesLint(config, rendered), hasTests: tests.length > 0 || hasTests(config) }
  const path = workflowIn(config)
  const existingWorkflow = existsSync(path) ? readFileText(path) : undefined
  const content = printWorkflow(config, steps, gitPackage)
  const gaps = existingWorkflow === undefined ? [] : workflowGaps(existingWorkflow, config, steps, gitPackage)
  const workflow = { path, content, gaps: gaps.length > 0 ? [...gaps, 'edit it, or delete it and run this again'] : [] }
  const failsLint = 'kubewire lint fails today, so the workflow does not run it; add that step once it passes'
  const runsCopy = (existingWorkflow ?? content).includes(`${copyPath}/main.js`)
  const omitsLint = existingWorkflow === undefined && !steps.hasLint
  return {
    files: [...tests, workflow, ...(runsCopy ? [kubewireCopy(config)] : [])],
    notes: omitsLint ? [...notes, failsLint] : notes,
  }
}

/** Returns the workflow's path, relative to the current directory. */
export const workflowIn = ({ root }: Config): string => relative('.', join(root, workflowPath))

/** Reports whether the directory of the generated tests contains a YAML file. */
export function hasTests(config: Config): boolean {
  const directory = testsDirectory(config)
  return (
    isDirectory(directory) &&
    readdirSync(directory, { recursive: true, encoding: 'utf8' }).some((name) => /\.ya?ml$/.test(name))
  )
}

/**
 * Returns a test file as a list of one, or an empty list if there is no text for it. An existing file keeps its text
 * (`old`), and gets a message if the newly generated text (`updated`) differs.
 */
function testFile({ path, old, updated }: PlannedTests): readonly StarterFile[] {
  const content = old ?? updated?.text
  const isOutdated = old !== undefined && updated !== undefined && updated.text !== old
  const gap = 'it differs from the assertions that hold today; kubewire init --accept TARGET_BRANCH updates it'
  return content === undefined ? [] : [{ path, content, gaps: isOutdated ? [gap] : [] }]
}

function kubewireCopy({ root }: Config): StarterFile {
  const path = relative('.', join(root, copyPath))
  const content = bundleFiles()
  const gap = 'it is another build of kubewire than this one; delete it and run this again'
  return { path, content, gaps: isCopyOf(content, path) ? [] : [gap] }
}
