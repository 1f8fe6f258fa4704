import { unpackChart } from '../helm/chart-files.ts'
import { isDirectory } from '../read-file.ts'
import { copyInto, type Workspace } from '../workspace.ts'

/** Copies a chart into a temporary directory, which it returns. An archive is unpacked. */
export function copyChart(workspace: Workspace, chart: string): string {
  const directory = workspace.createTempDirectory()
  if (isDirectory(chart)) return copyInto(directory, chart)
  unpackChart(chart, directory)
  return directory
}
