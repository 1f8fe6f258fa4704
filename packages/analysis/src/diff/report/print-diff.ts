// Formats the result of `diff` for the command line and for programs.

import { escapeLine } from '@kubewire/kube-model'
import { printJson } from '../../report/escape.ts'
import { printChanges } from './effect.ts'
import { type NetworkDiff, sectionNames, titles } from './network-diff.ts'
import { printComment } from './print-comment.ts'

/**
 * Formats the result of `diff` as text for a terminal, as Markdown for a pull request comment, or as JSON. The Markdown
 * says that the check fails if a section in `options.failOn` (default: all) has changes that are not accepted.
 */
export function printDiff(
  result: NetworkDiff,
  format: 'text' | 'markdown' | 'json',
  options: { readonly failOn?: readonly string[] | undefined } = {},
): string {
  if (format === 'json') return printJson(result)
  if (format === 'markdown') return printComment(result, options.failOn)
  const { notCompared } = result
  const keys = sectionNames.filter((key) => result[key].length > 0)
  const indent = (text: string): string => text.replaceAll(/^(?=.)/gm, '  ')
  const sections = keys.map((key) => `${titles[key]}:\n${indent(printChanges(result[key], format))}`)
  const none = result.hasChanges
    ? 'Something differs that could not be compared.\n'
    : `No difference${notCompared.length === 0 ? '' : ' in what was compared'}.\n`
  return (sections.join('\n') || none) + printNotCompared(result)
}

/** Lists what was not compared. Entries that changed come first, because only they can fail a CI check. */
function printNotCompared({ notCompared, uncomparedChanges = [], acceptedUncompared = [] }: NetworkDiff): string {
  const others = notCompared.filter((line) => !uncomparedChanges.includes(line) && !acceptedUncompared.includes(line))
  return [
    ...uncomparedChanges.map((line) => `needs review, not compared: ${escapeLine(line)}\n`),
    ...acceptedUncompared.map((line) => `accepted, not compared: ${escapeLine(line)}\n`),
    ...others.map((line) => `not compared: ${escapeLine(line)}\n`),
  ].join('')
}
