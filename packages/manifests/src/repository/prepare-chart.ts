// Puts a chart on disk as it would be deployed: downloaded, or copied and modified. The repository stays unchanged.

import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import type { Release } from '../gitops/release.ts'
import { type ChartOnDisk, startProgram } from '../render.ts'
import { copyChart } from '../templating/copy-chart.ts'
import type { Workspace } from '../workspace.ts'
import {
  addLocalDependencies,
  type ChartDependency,
  removeDependencies,
  startDependencyDownload,
} from './chart-dependencies.ts'

/** A chart that is on disk once its downloads have finished. */
export interface PendingChart {
  readonly isDownloading: boolean
  readonly waitForChart: () => ChartOnDisk
}

/** How the deployed chart differs from the one in the repository. */
interface ChartEdits {
  /** The dependencies that are not in its `charts` directory. */
  readonly dependencies: readonly ChartDependency[]
  /** If false, the remote dependencies are removed. */
  readonly allowsDownloads: boolean
  /** The absolute paths of its files that are not deployed. */
  readonly ignoredFiles?: readonly string[]
  /** Whether its values.yaml is not used. */
  readonly dropsDefaults?: boolean
}

/** Starts downloading a chart, once for all releases. */
export function startChartDownload(
  workspace: Workspace,
  remoteChart: NonNullable<Release['remoteChart']>,
): PendingChart {
  const { chart, repo, version } = remoteChart
  const { directory, waitForHelm } = workspace.once(['pull', chart, repo, version], () => {
    const destination = workspace.createTempDirectory()
    const flags = [...(repo ? [`--repo=${repo}`] : []), ...(version ? [`--version=${version}`] : [])]
    const args = ['pull', `--destination=${destination}`, ...flags, '--', chart]
    return { directory: destination, waitForHelm: startProgram(workspace, `chart ${chart}`, 'helm', args) }
  })
  const waitForChart = (): ChartOnDisk => {
    waitForHelm()
    const [archive = ''] = readdirSync(directory)
    return { chart: join(directory, archive), remoteChart }
  }
  return { isDownloading: true, waitForChart }
}

/** Starts applying `edits` to a copy of a chart. A chart without edits is used in place. */
export function startPreparingChart(workspace: Workspace, chart: string, edits: ChartEdits): PendingChart {
  const { dependencies, allowsDownloads, ignoredFiles = [], dropsDefaults = false } = edits
  if (dependencies.length === 0 && ignoredFiles.length === 0 && !dropsDefaults)
    return { isDownloading: false, waitForChart: () => ({ chart: resolve(chart) }) }
  const remote = dependencies.filter(({ localChartPath }) => localChartPath === undefined)
  const waitForArchives =
    allowsDownloads && remote.length > 0 ? startDependencyDownload(workspace, chart, remote) : undefined
  const createCopy = (): ChartOnDisk => {
    const archives = waitForArchives?.()
    const copy = copyChart(workspace, chart)
    addLocalDependencies(copy, dependencies)
    if (archives !== undefined) cpSync(archives, join(copy, 'charts'), { recursive: true })
    else if (dependencies.length > 0) removeDependencies(copy, remote)
    const removed = [...ignoredFiles.map((file) => relative(chart, file)), ...(dropsDefaults ? ['values.yaml'] : [])]
    for (const path of removed) rmSync(join(copy, path), { force: true })
    return { chart: copy }
  }
  return {
    isDownloading: waitForArchives !== undefined,
    waitForChart: () => workspace.once(['copy', resolve(chart), edits], createCopy),
  }
}
