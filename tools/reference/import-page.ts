// The import table of `docs/ARCHITECTURE.md`, from the table that the check uses.

import { type ImportRule, importTable } from '../check/import-table.ts'
import { withGeneratedPart } from './generated-part.ts'

/** The page with its generated part renewed. */
export function printArchitecture(page: string): string {
  const rows = Object.entries(importTable).map(([owner, rule]) => `| \`${owner}\` | ${printAllowed(rule)} |`)
  return withGeneratedPart(
    page,
    'import table',
    ['| sources of | may import |', '| --- | --- |', ...rows, ''].join('\n'),
  )
}

function printAllowed(rule: ImportRule): string {
  const lazy = new Set(rule.lazy)
  const parts = [
    rule.ours.map(code).join(', '),
    rule.thirdParty.map((name) => `${code(name)}${lazy.has(name) ? ' (lazily)' : ''}`).join(', '),
    ...(rule.only ?? []).map(({ module, below }) => `${code(module)} in ${below.map(code).join(', ')} alone`),
    rule.node === true ? '`node:*`' : '',
    Array.isArray(rule.node) ? `\`node:*\` in ${rule.node.map(code).join(', ')} alone` : '',
  ]
  const allowed = parts.filter((part) => part !== '').join('; ')
  return allowed === '' ? 'nothing' : allowed
}

function code(name: string): string {
  return `\`${name}\``
}
