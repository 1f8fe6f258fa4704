// The harmless fields in `docs/reference/diff-rules.md`, from the table that `diff` uses.

import { harmlessFields, releaseLabels, toolPrefixes } from '@kubewire/analysis/internal'
import { withGeneratedPart } from './generated-part.ts'
import { table } from './registry-pages.ts'

/** The page with its generated part renewed. */
export function printDiffRules(page: string): string {
  const codes = (words: readonly string[]): string => words.map((word) => `\`${word}\``).join(', ')
  const rows = harmlessFields.map(({ kinds, parents, fields, reason, needsSimulation }) => [
    kinds.join(', ') + (needsSimulation ? ', if simulated' : ''),
    (parents[0] ? `Below ${codes(parents)}: ` : '') + codes(fields),
    reason,
  ])
  const ofKeys = [
    ['any', `The release labels ${codes(releaseLabels)}`, 'They change with every release'],
    ['any', `Labels and annotations of ${codes(toolPrefixes)}`, 'No networking product acts on them'],
  ]
  return withGeneratedPart(
    page,
    'harmless fields',
    table(['Objects', 'Fields', 'Reason'], [...rows, ...ofKeys]).join('\n'),
  )
}
