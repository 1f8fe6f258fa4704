// Which files are values for a chart. Teams name them as they like, so their content decides.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseOrText } from '@kubewire/analysis/internal'
import { fieldsOf } from './fields.ts'
import { filesAt, readFileText } from './read-file.ts'

/** The top-level values that a chart has a default for, or that its templates read. */
export function valueKeysOf(chart: string): ReadonlySet<string> {
  const [defaults, templates] = [join(chart, 'values.yaml'), join(chart, 'templates')]
  const written = existsSync(defaults) ? Object.keys(fieldsOf(parseOrText(readFileText(defaults)))) : []
  const texts = existsSync(templates) ? filesAt(templates).map(readFileText) : []
  const read = texts.flatMap((text) => [...text.matchAll(/\.Values\.(\w+)/g)].map(([, key = '']) => key))
  return new Set([...written, ...read])
}

/** How many top-level keys of a file a chart knows; 0 unless that is most of them. A manifest fits no chart. */
export function fitOf(text: string, chartKeys: ReadonlySet<string>): number {
  const fields = fieldsOf(parseOrText(text))
  const keys = Object.keys(fields)
  const known = keys.filter((key) => chartKeys.has(key)).length
  return 2 * known > keys.length && !('apiVersion' in fields && 'kind' in fields) ? known : 0
}

/** Whether a path in a chart is one that helm reads by itself. */
export function isReadByHelm(pathInChart: string): boolean {
  return /^(?:(?:templates|charts|crds)\/|(?:values|Chart|requirements)\.yaml$)/.test(pathInChart)
}

/** Whether a path in a chart is for its own tests, and so for no deployment. */
export function isChartTest(pathInChart: string): boolean {
  return /(?:^|\/)(?:ci|tests?|unittests?)\//.test(pathInChart)
}
