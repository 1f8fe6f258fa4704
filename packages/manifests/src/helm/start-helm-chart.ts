// Renders a chart on disk with the custom APIs of its environment. chart-apis.ts defines the term "guard".

import { existsSync, statSync } from 'node:fs'
import { InputError } from '@kubewire/analysis'
import { isVendorNetworking } from '@kubewire/analysis/internal'
import { groupBy } from '@kubewire/kube-model'
import { readFileText } from '../read-file.ts'
import { type ChartOnDisk, type HelmArguments, startHelmTemplate, type WaitForOutput } from '../render.ts'
import type { Workspace } from '../workspace.ts'
import { groupOfApi } from './chart-apis.ts'
import { findGuards } from './find-guards.ts'
import { withLocalSchemas } from './local-schemas.ts'

/** A chart whose rendering has started. */
export interface StartedChart {
  readonly waitForOutput: WaitForOutput
  /** Renders the chart as in clusters that serve further APIs. Returns nothing if all its guards are open. */
  readonly renderGuarded: () => readonly string[]
}

/** Starts `helm template`. Errors name `name`. */
export function startHelmChart(
  workspace: Workspace,
  name: string,
  source: ChartOnDisk,
  options: HelmArguments,
  allowsDownloads: boolean,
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
    : []
  const served = workspace.chartApis.servedFor(guards)
  const startWith = (opened: readonly string[]): WaitForOutput => {
    const apiVersions = [...served, ...opened]
    return workspace.once(['template', name, chart, options, apiVersions], () =>
      startHelmTemplate(workspace, name, { ...options, apiVersions }, { ...source, chart }),
    )
  }
  const closed = guards.filter((api) => !served.includes(api))
  const groups = [...groupBy(closed, groupOfApi).values()]
  /** Opens each of these groups alone, and then all guards. Returns the outputs of those attempts that render. */
  const renderWithEach = (candidates: readonly (readonly string[])[]): readonly string[] =>
    closed.length === 0 ? [] : [...candidates, closed].map(startWith).flatMap(outputIfAny)

  const waitForClosed = startWith([])
  const waitForOutput = (): string => {
    try {
      return waitForClosed()
    } catch (error) {
      // A chart that fails without an API can only be deployed to a cluster that serves it.
      const [output] = error instanceof InputError ? renderWithEach(groups) : []
      if (output === undefined) throw error
      return output
    }
  }
  // A chart chooses one of several networking APIs, so opening all guards at once would hide the others.
  const networkingGroups = groups.filter(([apiVersion = '']) => isVendorNetworking({ apiVersion }))
  const renderGuarded = (): readonly string[] => {
    const outputs = renderWithEach(networkingGroups)
    const rendersWithAll = closed.length === 0 || outputIfAny(startWith(closed)).length > 0
    return [...new Set(rendersWithAll ? outputs : renderWithEach(groups))]
  }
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
