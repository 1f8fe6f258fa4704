// Formats the result of `dns compare`, `proxy compare` or `ingress compare` as text, Markdown or JSON.
// These commands evaluate samples (DNS queries, packets or HTTP requests) for both the running program and Kubewire. A
// sample's `question` is its text, its `subject` is the host or Service that it is addressed to, and `running` and
// `kubewire` are the two results.

import { escapeLine } from '@kubewire/kube-model'
import { markdownList, markdownRow, printJson } from '../report/escape.ts'
import { printUpgradeAdvice } from '../versions/running-version.ts'
import type { CauseGroup, ComparedSample, Comparison } from './comparison.ts'

/**
 * Formats a comparison. JSON lists every sample that differs or was not compared, grouped by cause (a group's
 * `witnesses`). Unless `isVerbose` is set, text and Markdown show at most one sample for each host or Service under
 * each cause.
 */
export function printComparison(result: Comparison, format: 'text' | 'markdown' | 'json', isVerbose = false): string {
  if (format === 'json') return printJson(result)
  const { counts, unit, limits, read: inputNotes, changes } = result
  const total = counts.same + counts.different + counts.notCompared
  const totalsLine = `${total} ${unit}: ${counts.same} same, ${counts.different} different, ${counts.notCompared} not compared`
  const [printGroup, printList] =
    format === 'text' ? [printGroupAsText, printListAsText] : [printGroupAsMarkdown, markdownList]
  const printCause = (heading: string, group: CauseGroup): string => {
    const examples = firstPerSubject(group.witnesses)
    const title = `${heading}: ${group.cause} (${examples.length} affected)`
    return printGroup(title, isVerbose ? group : { ...group, witnesses: mergeEqualResults(examples) })
  }
  // `changes` are the behaviour changes since the running version. One with a `setting` can be undone by that ConfigMap
  // key or flag.
  return [
    printList(totalsLine, inputNotes).trimStart(),
    printList(
      "Settings that keep today's behaviour:",
      changes.filter(({ setting }) => setting).map(printUpgradeAdvice),
    ),
    ...result.different.map((group) => printCause(group.isCorrection ? 'Correction' : 'Different', group)),
    ...result.notCompared.map((group) => printCause('Not compared', group)),
    printList(
      'Other changes since the running version:',
      changes.filter(({ setting }) => !setting).map(printUpgradeAdvice),
    ),
    printList('This comparison cannot show:', limits),
  ].join('')
}

function subjectOf({ subject, question }: ComparedSample): string {
  return subject ?? question
}

function firstPerSubject(samples: readonly ComparedSample[]): readonly ComparedSample[] {
  return [...Map.groupBy(samples, subjectOf).values()].flatMap((group) => group.slice(0, 1))
}

/** Merges samples that have the same pair of results into one example, which names the others. */
function mergeEqualResults(samples: readonly ComparedSample[]): readonly ComparedSample[] {
  const byResults = Map.groupBy(samples, ({ running, kubewire }) => `${running}\n${kubewire}`)
  const merged: ComparedSample[] = []
  for (const [first, ...others] of byResults.values()) {
    if (first === undefined) continue
    const names = others.map(subjectOf).join(', ')
    merged.push({ ...first, question: names === '' ? first.question : `${first.question}; likewise ${names}` })
  }
  return merged
}

function printListAsText(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : `\n${escapeLine(title)}\n${lines.map((line) => `  ${escapeLine(line)}\n`).join('')}`
}

function remarksOn({ known, fix }: CauseGroup): readonly string[] {
  return [...(known ? [`known difference between versions: ${known}`] : []), ...(fix ? [`fix: ${fix}`] : [])]
}

function printGroupAsText(title: string, group: CauseGroup): string {
  const lines = group.witnesses.flatMap(({ question, running, kubewire }) => [
    question,
    `  running:  ${running}`,
    `  kubewire: ${kubewire}`,
  ])
  return printListAsText(title, [
    ...(group.intended ? [`intended: ${group.intended}`] : []),
    ...remarksOn(group),
    ...lines,
  ])
}

function printGroupAsMarkdown(title: string, group: CauseGroup): string {
  const rows = group.witnesses.map(
    ({ question, running, kubewire }) => `${markdownRow([question, running, kubewire])}\n`,
  )
  const link = group.intended ? `This is [intended](${group.intended}).\n\n` : ''
  // Reuse the escaping of a table cell, and strip the surrounding `| ` and ` |`.
  const paragraphs = [title, ...remarksOn(group)].map((text) => `${markdownRow([text]).slice(2, -2)}\n\n`)
  return `\n### ${paragraphs.join('')}${link}| question | running | Kubewire |\n| --- | --- | --- |\n${rows.join('')}`
}
