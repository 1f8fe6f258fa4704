// Finds a chart's tests for custom APIs. chart-apis.ts defines the term "guard".

import { actionsOf } from '../unstable/template-lines.ts'
import { isCustom, withGroupVersions } from './chart-apis.ts'
import { inAnySubchart, readChartTexts } from './chart-files.ts'

const apiPattern = /(?<![\w./-])[a-z0-9-]+(?:\.[a-z0-9-]+)+\/v\d+(?:(?:alpha|beta)\d+)?(?:\/[A-Z]\w*)?(?![\w/-])/g
const templateFile = inAnySubchart('templates/.*')
const defaultsFile = inAnySubchart('values\\.yaml')

/**
 * Returns the custom APIs that a chart may test for. If it computes the name of one, that can be any API in its
 * templates or values.
 *
 * @param readValues - returns the texts of the values that the chart is given
 */
export function findGuards(chart: string, readValues: () => readonly string[]): readonly string[] {
  const templates = readChartTexts(chart, templateFile)
  const tests = templates.flatMap(actionsOf).filter((action) => action.includes('APIVersions'))
  const isComputed = tests.some((action) => /APIVersions(?!\.Has\s+"[^"]*")/.test(action))
  const texts = isComputed ? [...templates, ...readChartTexts(chart, defaultsFile), ...readValues()] : tests
  return withGroupVersions(texts.flatMap((text) => text.match(apiPattern) ?? [])).filter(isCustom)
}
