// Renders a chart on disk with the custom APIs of its environment. chart-apis.ts defines the term "guard".

import { existsSync, statSync } from 'node:fs'
import { InputError } from '@kubewire/analysis'
import { isVendorNetworking } from '@kubewire/analysis/internal'
import { groupOfApi } from '../helm/chart-apis.ts'
import { readFileText } from '../read-file.ts'
import { type ChartOnDisk, type HelmArguments, startHelmTemplate, type WaitForOutput } from '../render.ts'
import type { Workspace } from '../workspace.ts'
import { findGuards, noGuards } from './find-guards.ts'
import { withLocalSchemas } from './local-schemas.ts'

/** A chart whose rendering has started. */
export interface StartedChart {
  readonly waitForOutput: WaitForOutput
  /** Renders the chart as in clusters that serve more or fewer APIs. Returns nothing if it has no guards. */
  readonly renderGuarded: () => readonly string[]
}

/** Starts `helm template`. Errors name `name`. `cluster` is where Flux or Argo CD deploys the chart. */
export function startHelmChart(
  workspace: Workspace,
  name: string,
  source: ChartOnDisk,
  options: HelmArguments,
  allowsDownloads: boolean,
  cluster?: string,
): StartedChart {
  const { values = [], set = [], setString = [] } = options
  const chart = allowsDownloads
    ? source.chart
    : workspace.once(['schemas', source.chart], () => withLocalSchemas(workspace, source.chart))
  const valuesFiles = values.filter((file) => existsSync(file))
  const readValues = (): readonly string[] => [...valuesFiles.map(readFileText), ...set, ...setString]
  // Values from a pipe can be read only once, so the chart cannot be rendered again.
  const guards = valuesFiles.every((file) => statSync(file).isFile())
    ? workspace.once(['guards', chart, options], () => findGuards(chart, readValues))
    : noGuards
  const served = workspace.chartApis.servedFor(guards.apis, cluster)
  const startWithOnly = (apiVersions: readonly string[]): WaitForOutput =>
    workspace.once(['template', name, chart, options, apiVersions.toSorted()], () =>
      startHelmTemplate(workspace, name, { ...options, apiVersions }, { ...source, chart }),
    )
  const startWith = (opened: readonly string[]): WaitForOutput => startWithOnly([...served, ...opened])
  const closed = guards.apis.filter((api) => !served.includes(api))
  const groups = [...Map.groupBy(closed, groupOfApi).values()]
  /** Opens each of these groups alone, and then all guards. Returns the outputs of those attempts that render. */
  const renderWithEach = (candidates: readonly (readonly string[])[]): readonly string[] =>
    [...candidates, closed].map(startWith).flatMap(outputIfAny)

  const waitForClosed = startWith([])
  // A comparison, which is what collects unstable fields, will need this rendering too.
  if (workspace.unstableFields !== undefined) startWith(closed)
  const waitForOutput = (): string => {
    try {
      return waitForClosed()
    } catch (error) {
      if (!(error instanceof InputError) || closed.length === 0) throw error
      // A chart that refuses to render without an API can only be deployed to a cluster that serves it.
      const refusals = [...guards.failureMessages, ...closed]
      const [output] = refusals.some((text) => error.message.includes(text)) ? renderWithEach(groups) : []
      if (output !== undefined) return output
      // The failing branch may not be the deployed one.
      if (workspace.chartApis.postponeFailure()) return ''
      throw error
    }
  }
  const renderWithMore = (): readonly string[] => {
    const [withAll] = outputIfAny(startWith(closed))
    if (withAll === undefined) return renderWithEach(groups)
    if (withAll === waitForOutput() && !guards.hasAlternatives) return []
    // A chart chooses one of several networking APIs, so opening all guards at once would hide the others.
    return renderWithEach(groups.filter(([apiVersion = '']) => isVendorNetworking({ apiVersion })))
  }
  // An open guard is only inferred, so its other branch may be the deployed one.
  const renderGuarded = (): readonly string[] => [
    ...new Set([
      ...(closed.length > 0 ? renderWithMore() : []),
      ...(served.length > 0 ? outputIfAny(startWithOnly([])) : []),
    ]),
  ]
  return { waitForOutput, renderGuarded }
}

function outputIfAny(waitForOutput: WaitForOutput): readonly string[] {
  try {
    return [waitForOutput()]
  } catch (error) {
    if (error instanceof InputError) return []
    throw error
  }
}
