// Finds a chart's tests for custom APIs. chart-apis.ts defines the term "guard".

import { isCustom, withGroupVersions } from '../helm/chart-apis.ts'
import { inAnySubchart, readChartTexts } from '../helm/chart-files.ts'
import { actionsOf } from '../unstable/template-lines.ts'

const apiPattern = /(?<![\w./-])[a-z0-9-]+(?:\.[a-z0-9-]+)+\/v\d+(?:(?:alpha|beta)\d+)?(?:\/[A-Z]\w*)?(?![\w/-])/g
const templateFile = inAnySubchart('templates/.*')
const defaultsFile = inAnySubchart('values\\.yaml')

/** A chart's tests for custom APIs. */
export interface Guards {
  readonly apis: readonly string[]
  /** The start of the message of each `fail` that a test for an API directly decides. */
  readonly failureMessages: readonly string[]
  /** Whether one test is reached only if another fails, or is combined with its negation. */
  readonly hasAlternatives: boolean
}

export const noGuards: Guards = { apis: [], failureMessages: [], hasAlternatives: false }

/**
 * Returns the custom APIs that a chart may test for. If it computes the name of one, that can be any API in its
 * templates or values.
 *
 * @param readValues - returns the texts of the values that the chart is given
 */
export function findGuards(chart: string, readValues: () => readonly string[]): Guards {
  const templates = readChartTexts(chart, templateFile)
  const actions = templates.flatMap(actionsOf)
  const tests = actions.filter((action) => action.includes('APIVersions'))
  const isComputed = tests.some((action) => /APIVersions(?!\.Has\s+"[^"]*")/.test(action))
  const texts = isComputed ? [...templates, ...readChartTexts(chart, defaultsFile), ...readValues()] : tests
  return { apis: withGroupVersions(texts.flatMap(customApisIn)), ...followBranches(actions) }
}

const customApisIn = (text: string): readonly string[] => (text.match(apiPattern) ?? []).filter(isCustom)

function followBranches(actions: readonly string[]): Omit<Guards, 'apis'> {
  const failureMessages: string[] = []
  let hasAlternatives = false
  // The open blocks. `isGuard` is about the last condition, and `followsGuard` about those before an `else`.
  const blocks: { isGuard: boolean; followsGuard: boolean }[] = []
  for (const action of actions) {
    const [, keyword = '', rest = ''] = /^\{\{-?\s*(\w*)\s*(\w*)/.exec(action) ?? []
    const apis = customApisIn(action)
    const isGuard = apis.length > 0 || /APIVersions\.Has\s+[^\s"]/.test(action)
    const block = blocks.at(-1)
    if (keyword === 'end') blocks.pop()
    else if (/^(?:if|with|range|define|block)$/.test(keyword)) blocks.push({ isGuard, followsGuard: false })
    else if (keyword === 'else' && block !== undefined) {
      block.followsGuard ||= block.isGuard
      if (rest !== '') block.isGuard = isGuard
    }
    const negatesOne = apis.length > 1 && /\bnot\b/.test(action)
    hasAlternatives ||= negatesOne || (isGuard && blocks.some(({ followsGuard }) => followsGuard))
    const [, message] = block?.isGuard ? (/\bfail\s[^"`]*["`](?:\\n|\s)*([^"`%\\\n]+)/.exec(action) ?? []) : []
    if (message !== undefined) failureMessages.push(message.trim().replaceAll(/\s+/g, ' '))
  }
  return { failureMessages, hasAlternatives }
}
