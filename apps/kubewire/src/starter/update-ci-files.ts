// Maintains the files that `kubewire init --ci` generated, for `kubewire init --accept`. The test files of `kubewire
// test` are rewritten. The GitHub workflow is only checked, and a note says what to edit.

import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type RepositoryConfig, readFileText } from '@kubewire/manifests/internal'
import { guardWrite, writeTextFile } from '../output/write-file.ts'
import { hasTests } from './ci-files.ts'
import { isOtherBuild } from './copy-bundle.ts'
import type { PlannedScenarioFile } from './plan-tests.ts'
import { describeOutdatedSteps, vendoredKubewirePath, workflowPathOf } from './workflow.ts'

/**
 * Writes or removes one generated test file, and returns the messages for the user. `updated` is the file's new
 * content, or `undefined` if the file cannot be edited automatically.
 */
export function applyTestFileUpdate({ path, oldText, updated }: PlannedScenarioFile): readonly string[] {
  if (updated === undefined)
    return [`did not update ${path}: it must parse, name its environment, and have its lists in block style`]
  const { text, handWrittenCount, dropped } = updated
  const droppedNotes = dropped.map((assertion) => `dropped from ${path}: ${assertion}`)
  const handWrittenNotes =
    handWrittenCount > 0
      ? [
          `assertions in ${path} that are not marked as generated: ${handWrittenCount}; edit them if kubewire test fails`,
        ]
      : []
  if (text === oldText) return handWrittenNotes
  // Without `text`, no assertion is left, so the file is not needed.
  if (text === undefined) {
    guardWrite(path, () => rmSync(path))
    return [`removed ${path}`, ...droppedNotes, ...handWrittenNotes]
  }
  guardWrite(path, () => mkdirSync(dirname(path), { recursive: true }))
  writeTextFile(path, text)
  return [`updated ${path}`, ...droppedNotes, ...handWrittenNotes]
}

/**
 * Returns a message for each step that the existing GitHub workflow lacks or should not have, and for a committed
 * copy of another build. It checks neither the lint step nor where kubewire is installed from.
 */
export function workflowNotes(config: RepositoryConfig): readonly string[] {
  const path = workflowPathOf(config)
  const steps = { hasLint: false, hasTests: hasTests(config) }
  const installSource = undefined
  const gaps = existsSync(path) ? describeOutdatedSteps(readFileText(path), config, steps, installSource) : []
  const copyNote = `${vendoredKubewirePath} is another build, which may reject these entries; delete it and run kubewire init --ci`
  return [
    ...gaps.map((gap) => `${path} needs an edit: ${gap}`),
    ...(isOtherBuild(join(config.root, vendoredKubewirePath)) ? [copyNote] : []),
  ]
}
