// Decides what `kubewire init` downloads. Generated tests must hold as the workflow runs them, so an existing `test`
// step decides whether they cover remote charts.

import { existsSync } from 'node:fs'
import { type RepositoryConfig, readFileText } from '@kubewire/manifests/internal'
import { stepAllowsDownloads, workflowPathOf } from './workflow.ts'

export interface DownloadPlan {
  /** Whether `diff` downloads. */
  readonly diff: boolean
  /** Whether the tests download in the workflow, and so are generated with downloads. */
  readonly test: boolean
  /** Whether the workflow should pass the flag to all its commands, as the user has just asked. */
  readonly isRequested: boolean
  /** Whether this run must not download: `--ci` needs the flag, whereas `--accept` follows the workflow. */
  readonly isForbidden: boolean
}

/**
 * @param flag - the value of `--allow-downloads`, if it is given
 * @param writesWorkflow - true for `--ci`, which proposes a `test` step if there is none
 */
export function planDownloads(
  config: Pick<RepositoryConfig, 'root'>,
  flag: boolean | undefined,
  writesWorkflow: boolean,
): DownloadPlan {
  const path = workflowPathOf(config)
  const workflow = existsSync(path) ? readFileText(path) : ''
  const isRequested = writesWorkflow && flag === true
  return {
    diff: flag ?? stepAllowsDownloads(workflow, 'diff') ?? false,
    test: stepAllowsDownloads(workflow, 'test') ?? isRequested,
    isRequested,
    isForbidden: !(flag ?? !writesWorkflow),
  }
}

/** Reports whether the tests are generated with downloads in this run. */
export const downloadsForTests = ({ test, isForbidden }: DownloadPlan): boolean => test && !isForbidden
