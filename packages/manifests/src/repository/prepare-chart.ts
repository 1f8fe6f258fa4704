// Puts a chart on disk as it would be deployed: downloaded, or copied and modified. The repository stays unchanged.

import { cpSync, rmSync } from 'node:fs'
import { basename, join, relative, resolve } from 'node:path'
import { startPull } from '../downloads.ts'
import type { Release } from '../gitops/release.ts'
import type { ChartOnDisk } from '../render.ts'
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
  const waitForArchive = startPull(workspace, remoteChart)
  return { isDownloading: true, waitForChart: () => ({ chart: waitForArchive(), remoteChart }) }
}

/** Starts applying `edits` to a copy of a chart. A chart without edits is used in place. */
export function startPreparingChart(workspace: Workspace, chart: string, edits: ChartEdits): PendingChart {
  const { dependencies, allowsDownloads, ignoredFiles = [], dropsDefaults = false } = edits
  if (dependencies.length === 0 && ignoredFiles.length === 0 && !dropsDefaults)
    return { isDownloading: false, waitForChart: () => ({ chart: resolve(chart) }) }
  const remote = dependencies.filter(({ localChartPath }) => localChartPath === undefined)
  const downloads = allowsDownloads ? remote.map((one) => startDependencyDownload(workspace, chart, one)) : []
  const createCopy = (): ChartOnDisk => {
    const archives = downloads.map((waitForArchive) => waitForArchive())
    const copy = copyChart(workspace, chart)
    addLocalDependencies(copy, dependencies)
    for (const archive of archives) cpSync(archive, join(copy, 'charts', basename(archive)))
    if (archives.length === 0 && dependencies.length > 0) removeDependencies(copy, remote)
    const removed = [...ignoredFiles.map((file) => relative(chart, file)), ...(dropsDefaults ? ['values.yaml'] : [])]
    for (const path of removed) rmSync(join(copy, path), { force: true })
    return { chart: copy }
  }
  return {
    isDownloading: downloads.length > 0,
    waitForChart: () => workspace.once(['copy', resolve(chart), edits], createCopy),
  }
}
