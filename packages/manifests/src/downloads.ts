// Downloads charts with helm. All renderings within `withSharedDownloads` use the same downloads.

import { AsyncLocalStorage } from 'node:async_hooks'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { InputError } from '@kubewire/analysis'
import { startProgram } from './render.ts'
import { createWorkspace, type Workspace } from './workspace.ts'

/** A download was allowed, and failed. What needs it is never skipped, or an outage could make a check pass. */
export class DownloadError extends InputError {}

/** A chart to download. Without `repo`, `chart` is an OCI reference. `version` may be a range. */
export interface ChartAddress {
  readonly chart: string
  readonly repo?: string | undefined
  readonly version?: string | undefined
}

/**
 * Waits for a download, and returns the path of the chart's archive.
 *
 * @throws DownloadError
 */
export type WaitForArchive = () => string

const sharedWorkspace = new AsyncLocalStorage<Workspace>()

/** Keeps the charts that `run` downloads until it ends, so that a range also means one version throughout. */
export async function withSharedDownloads<T>(run: () => Promise<T>): Promise<T> {
  const workspace = createWorkspace()
  try {
    return await sharedWorkspace.run(workspace, run)
  } finally {
    workspace.close()
  }
}

/** Starts `helm pull`, unless the chart's download has already started. */
export function startPull(workspace: Workspace, address: ChartAddress): WaitForArchive {
  const { chart, repo, version } = address
  return startDownload(workspace, address, (directory) => {
    const flags = [...(repo ? [`--repo=${repo}`] : []), ...(version ? [`--version=${version}`] : [])]
    return { args: ['pull', `--destination=${directory}`, ...flags, '--', chart], destination: directory }
  })
}

/** The helm command that puts one archive into `destination`. */
interface DownloadCommand {
  readonly args: readonly string[]
  readonly destination: string
  readonly env?: object
}

/**
 * Starts a download, unless one of the same address has already started.
 *
 * @param prepare - is given an empty directory
 */
export function startDownload(
  own: Workspace,
  { chart, repo = '', version = '' }: ChartAddress,
  prepare: (directory: string) => DownloadCommand,
): WaitForArchive {
  const workspace = sharedWorkspace.getStore() ?? own
  const url = [repo.replace(/\/+$/, ''), chart].filter(Boolean).join('/')
  return workspace.once(['download', url, version || '*'], () => {
    const { args, destination, env } = prepare(workspace.createTempDirectory())
    const waitForHelm = startProgram(workspace, `chart ${chart}`, 'helm', args, env)
    return () => {
      try {
        waitForHelm()
      } catch (error) {
        throw error instanceof InputError ? new DownloadError(error.message) : error
      }
      const [archive = ''] = readdirSync(destination)
      return join(destination, archive)
    }
  })
}
