// Formats the result of `kubewire diff`, which compares the network behaviour of two sets of manifests. The result has
// one section for each kind of change, such as newly exposed hosts, and lists what could not be compared.

import { escapeLine } from '@kubewire/kube-model'
import { printJson } from '../../report/escape.ts'
import { diffSectionNames, diffSectionTitles, type NetworkDiff } from './network-diff.ts'
import { printChanges } from './print-changes.ts'
import { printPullRequestComment } from './print-comment.ts'

/**
 * Formats the result of `diff` as text for a terminal, as Markdown for a pull request comment, or as JSON. The Markdown
 * says that the CI check fails if a section in `options.failOn` (default: all) has changes that the user has not marked
 * as accepted.
 */
export function printDiff(
  result: NetworkDiff,
  format: 'text' | 'markdown' | 'json',
  options: { readonly failOn?: readonly string[] | undefined } = {},
): string {
  if (format === 'json') return printJson(result)
  if (format === 'markdown') return printPullRequestComment(result, options.failOn)
  const { notCompared } = result
  const changedSections = diffSectionNames.filter((key) => result[key].length > 0)
  const indent = (text: string): string => text.replaceAll(/^(?=.)/gm, '  ')
  const sections = changedSections.map(
    (key) => `${diffSectionTitles[key]}:\n${indent(printChanges(result[key], format))}`,
  )
  const textWithoutSections = result.hasChanges
    ? 'Something differs that could not be compared.\n'
    : `No difference${notCompared.length === 0 ? '' : ' in what was compared'}.\n`
  return (sections.join('\n') || textWithoutSections) + printNotCompared(result)
}

/**
 * Lists what was not compared, in three groups: changes that need review (only these can fail a CI check), changes that
 * the user has accepted, and the rest.
 */
function printNotCompared({ notCompared, uncomparedChanges = [], acceptedUncompared = [] }: NetworkDiff): string {
  const others = notCompared.filter((line) => !uncomparedChanges.includes(line) && !acceptedUncompared.includes(line))
  return [
    ...uncomparedChanges.map((line) => `needs review, not compared: ${escapeLine(line)}\n`),
    ...acceptedUncompared.map((line) => `accepted, not compared: ${escapeLine(line)}\n`),
    ...others.map((line) => `not compared: ${escapeLine(line)}\n`),
  ].join('')
}
