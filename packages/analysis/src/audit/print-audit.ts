// Formats the report of `kubewire audit` as Markdown or JSON. The report helps to plan a migration from ingress-nginx
// to ingress-ts (this project's controller) or to Gateway API. Each entry is one object's use of an annotation, a
// ConfigMap key or an implicit behaviour of ingress-nginx.

import { printRef, quoteFound } from '@kubewire/kube-model'
import { markdownList, markdownRow, printJson } from '../report/escape.ts'
import type { AuditEntry, SupportStatus } from './audit-entry.ts'

/**
 * Formats the entries of `audit` as Markdown tables or as JSON.
 *
 * @param notAudited - The skipped input, from `AuditResult`. Only the Markdown report lists it.
 */
export function printAudit(
  entries: readonly AuditEntry[],
  format: 'markdown' | 'json',
  notAudited: readonly string[] = [],
): string {
  if (format === 'json') return printJson(entries)
  const sections = [
    printSummary(entries),
    ...(notAudited.length > 0
      ? ['**These totals are incomplete.** The last section lists the input that was skipped.\n']
      : []),
    printSection(
      'Annotations',
      entries.filter(({ kind }) => kind === 'annotation'),
    ),
    printSection(
      'ConfigMap keys',
      entries.filter(({ kind }) => kind === 'setting'),
    ),
    printSection(
      'Implicit behaviours',
      entries.filter(({ kind }) => kind === 'behaviour'),
    ),
  ]
  return sections.join('\n') + markdownList('## Not audited', notAudited)
}

const maxObjectsPerRow = 5

/** The values of an entry's `here`, which is the feature's support status in ingress-ts. */
const statuses: readonly SupportStatus[] = ['supported', 'changed', 'refused', 'unavailable', 'unknown']

/** Prints the title and the totals, which count the uses of annotations and ConfigMap keys only. */
function printSummary(entries: readonly AuditEntry[]): string {
  const explicitEntries = entries.filter(({ kind }) => kind !== 'behaviour')
  const counts = statuses.map((status) => `${explicitEntries.filter(({ here }) => here === status).length} ${status}`)
  const riskyCount = explicitEntries.filter(isRisky).length
  return `# ingress-nginx features in use\n\nSupport in ingress-ts: ${counts.join(', ')}. Risky: ${riskyCount}.\n`
}

/** `risk` is the security risk level that ingress-nginx assigns to the feature. */
function isRisky({ risk }: AuditEntry): boolean {
  return risk === 'High' || risk === 'Critical'
}

/** Prints one titled table. Entries with the same name, status and description share a row. */
function printSection(title: string, entries: readonly AuditEntry[]): string {
  if (entries.length === 0) return `## ${title}\n\nNone.\n`
  const groups = Map.groupBy(entries, ({ name, here, detail }) => JSON.stringify([name, here, detail]))
  const rows = [...groups.values()].map((group) => printRow(group))
  return [
    `## ${title}`,
    '',
    '| name | support | risk | description | in Gateway API | used by |',
    '| --- | --- | --- | --- | --- | --- |',
    ...rows,
    '',
  ].join('\n')
}

function printRow(group: readonly AuditEntry[]): string {
  const [first] = group
  if (first === undefined) throw new Error('a group has a member')
  const values = [...new Set(group.map(({ value }) => value).filter((value) => value !== undefined))]
  const objectNames = group.map(({ object }) => printRef(object))
  const omitted = objectNames.length - maxObjectsPerRow
  const usedBy = objectNames.slice(0, maxObjectsPerRow).join(', ') + (omitted > 0 ? ` and ${omitted} more` : '')
  const name = values.length === 1 ? `${first.name}: ${quoteFound(values[0])}` : first.name
  // `elsewhere` is the feature's equivalent in Gateway API.
  const cells = [name, first.here, first.risk ?? '', first.detail, first.elsewhere, usedBy]
  return markdownRow(cells)
}
