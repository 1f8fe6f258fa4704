// The tables in `docs/reference/known-keys.md`, from those that the rule tests use.

import { knownKeyTables } from '@kubewire/analysis/internal'
import { withGeneratedPart } from './generated-part.ts'

/** The page with its generated parts renewed. */
export function printKnownKeys(page: string): string {
  return Object.entries(knownKeyTables).reduce((text, [name, table]) => {
    const lines = Object.entries(table).map(([prefix, names]) => {
      const codes = names.split(/\s+/).map((one) => `\`${one}\``)
      return `${prefix && `- \`${prefix}\`: `}${codes.join(', ')}\n`
    })
    return withGeneratedPart(text, name, lines.join(''))
  }, page)
}
