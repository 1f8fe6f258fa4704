// Recognizes the values files of a Helm chart. Teams name them freely, so they are recognized by their keys.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { fieldsOf } from './fields.ts'
import { listFilesAt, readFileText } from './read-file.ts'

/** Returns the top-level values that a chart has a default for, or that its templates read. */
export function readChartValueKeys(chart: string): ReadonlySet<string> {
  const defaults = join(chart, 'values.yaml')
  const templates = join(chart, 'templates')
  const defaultKeys = existsSync(defaults) ? Object.keys(fieldsOf(parseYamlOrKeepText(readFileText(defaults)))) : []
  const texts = existsSync(templates) ? listFilesAt(templates).map(readFileText) : []
  const templateKeys = texts.flatMap((text) => [...text.matchAll(/\.Values\.(\w+)/g)].map(([, key = '']) => key))
  return new Set([...defaultKeys, ...templateKeys])
}

/**
 * Returns how many of a file's top-level keys are in `chartKeys`. Returns 0 if that is not a majority, or if the file
 * is a Kubernetes manifest.
 */
export function valuesMatchScore(text: string, chartKeys: ReadonlySet<string>): number {
  const fields = fieldsOf(parseYamlOrKeepText(text))
  const keys = Object.keys(fields)
  const matchingKeyCount = keys.filter((key) => chartKeys.has(key)).length
  const isManifest = 'apiVersion' in fields && 'kind' in fields
  if (isManifest) return 0
  return matchingKeyCount > keys.length / 2 ? matchingKeyCount : 0
}

/** Reports whether helm reads this path in a chart without being told to. */
export function isReadByHelm(pathInChart: string): boolean {
  return /^(?:(?:templates|charts|crds)\/|(?:values|Chart|requirements)\.yaml$)/.test(pathInChart)
}

/** Reports whether a path in a chart belongs to the chart's own tests, and so is not deployed. */
export function isChartTest(pathInChart: string): boolean {
  return /(?:^|\/)(?:ci|tests?|unittests?)\//.test(pathInChart)
}
