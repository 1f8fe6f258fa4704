// `kubewire diff` compares two directories, git revisions or a cluster, and reports what the change exposes, which
// protections it removes and which connections it cuts. `kubewire init --accept` reuses the comparison to record
// intended findings in a "file of accepted changes", so that they do not fail the diff.
//
// OLD and NEW are the two "sides". They are compared once for each environment (a named set of manifests) of
// kubewire.yaml. The report has one section for each kind of finding. Edits whose effect cannot be determined, such as
// those of some Helm values, are "uncompared" and are in the section `notCompared`.

import { diff, type NetworkDiff, printDiff } from '@kubewire/analysis'
import {
  escapeMarkdown,
  failingSections,
  fitMarkdown,
  markdownList,
  summaryNoteBytes,
} from '@kubewire/analysis/internal'
import { parseFlags } from '@kubewire/daemon-kit'
import { quoteFound } from '@kubewire/kube-model'
import { diffSections } from '@kubewire/manifests/internal'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { exitCode, InputError, UsageError } from '../exit-code.ts'
import type { AcceptedFile } from '../input/accepted-file.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import type { DiffSides } from '../input/diff-sides.ts'
import { dnsFlags, readCorefileFlag } from '../input/dns-input.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'
import { editedRangesOf, markAcceptedFindings } from './accept-changes.ts'
import { compareSides, diffFlags } from './run-diff.ts'

const flags = {
  'fail-on': {
    kind: 'list',
    default: [],
    help: `exit 1 only for these sections, of ${diffSections.join(', ')}; default: diff.failOn of OLD's kubewire.yaml, else all`,
  },
  accepted: {
    kind: 'string',
    default: '',
    help: "file of accepted changes in OLD and NEW, whose new entries do not fail; default: diff.accepted of OLD's kubewire.yaml",
  },
  ...diffFlags,
  recursive: { ...diffFlags.recursive, default: true },
  ...clusterFlags,
  corefile: dnsFlags.corefile,
  ...proxyFlags,
  ...ingressFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '(OLD NEW | --live NEW) [flags], where each is a path, REVISION or REVISION:PATH',
  takesArguments: true,
  handlesEnvFlag: true,
  flags,
  run: async (invocation) => {
    const { values, explicitFlags, output } = invocation
    const failOnFlag = explicitFlags.has('fail-on') ? parseFailOnSections(values['fail-on']) : undefined
    const { format, sides, result: unmarkedResult } = await compareEnvironments(invocation)
    // Only the entries that NEW adds to the file of accepted changes can accept a finding.
    const { result, unmatchedEntryCount } = markAcceptedFindings(unmarkedResult, sides)
    const failOn = failOnFlag ?? sides.diffSettings?.failOn
    output.writeStdout(printDiff(result, format, { failOn }))
    if (format === 'markdown')
      output.writeStdout(fitMarkdown(printSummaryNotes(unmarkedResult, sides), summaryNoteBytes))
    // Problems are errors in reading the input, not findings of the comparison.
    if (result.problems.length > 0) return reportProblems(output, result.problems)
    const failing = failingSections(result, failOn)
    if (failOn !== undefined && failing.length > 0) output.writeStderr(`fails because of: ${failing.join(', ')}\n`)
    if (sides.acceptedFile && failing.length > 0) {
      const hints = acceptHints(sides.acceptedFile, unmatchedEntryCount)
      writeStderrLines(output, hints)
      if (format === 'markdown') output.writeStdout(`\n**To accept:** ${escapeMarkdown(hints.join('; '))}.\n`)
    }
    if (failOn !== undefined && failing.includes('notCompared'))
      writeStderrLines(output, [...harmlessValuesHints(result.uncomparedValues ?? []), ...excludeHints(sides)])
    return failing.length > 0 ? exitCode.findings : exitCode.ok
  },
})

interface DiffRun {
  readonly format: 'text' | 'markdown' | 'json'
  readonly sides: DiffSides
  /** The findings of all environments, before accepted changes are marked. */
  readonly result: NetworkDiff
}

/** Runs the comparison of `kubewire diff` for the arguments `argv`, and returns the result instead of printing it. */
export function compareFromArgv(argv: readonly string[], output: Output): Promise<DiffRun> {
  const { values, given: explicitFlags, args } = parseFlags(flags, argv, { dialect: 'pflag' })
  const recordingValues = { ...values, rewritesAcceptedFile: true }
  return compareEnvironments({ values: recordingValues, explicitFlags, args, output })
}

async function compareEnvironments(invocation: Invocation<typeof flags>): Promise<DiffRun> {
  const { explicitFlags, output } = invocation
  const values = { ...invocation.values, comparesPolicies: true }
  const proxy = await readProxySettings(values, output)
  const corefile = await readCorefileFlag(values, output)
  const {
    format,
    collectChanges,
    sides,
    uncomparedValues,
    uncomparedChanges,
    notCompared,
    hasUncomparedChanges,
    problems,
  } = await compareSides({ ...invocation, values }, (before, after, environmentValues) =>
    diff(before, after, {
      ingress: ingressOptionsOf(environmentValues, explicitFlags),
      proxy: { ...proxy, clusterCidrs: environmentValues['cluster-cidr'] },
      corefile,
    }),
  )
  // `collectChanges` concatenates one section of the results of all environments.
  const sections = {
    exposed: collectChanges((result) => result.exposed),
    lostProtections: collectChanges((result) => result.lostProtections),
    cut: collectChanges((result) => result.cut),
    opened: collectChanges((result) => result.opened),
    changes: collectChanges((result) => result.changes),
  }
  const result = {
    hasChanges: hasUncomparedChanges || Object.values(sections).some(({ length }) => length > 0),
    ...sections,
    notCompared,
    hasUncomparedChanges,
    problems,
    ...(uncomparedChanges.length > 0 && { uncomparedChanges }),
    ...(uncomparedValues.length > 0 && { uncomparedValues }),
  }
  return { format, sides, result }
}

/** Returns the Markdown that follows the report: the ranges of uncompared changes, or the unstable fields. */
function printSummaryNotes({ hasUncomparedChanges, hasChanges }: NetworkDiff, sides: DiffSides): string {
  if (hasUncomparedChanges) return markdownList('Edited address ranges:', editedRangesOf(sides))
  // A report with changes lists these fields in its details.
  return hasChanges ? '' : markdownList('Not compared, since every rendering differs:', sides.unstableFields.names())
}

/** Returns hints on how to accept the findings. `oldEntries` is an error if the old side's file cannot be read. */
function acceptHints({ relativePath, oldEntries }: AcceptedFile, unmatchedEntryCount: number): readonly string[] {
  if (oldEntries instanceof InputError)
    return [`nothing is accepted until the old side's ${relativePath} is repaired: ${oldEntries.message}`]
  return [
    ...(unmatchedEntryCount > 0
      ? [
          `new entries of ${relativePath} that match no finding: ${unmatchedEntryCount}; they were recorded for another change`,
        ]
      : []),
    `if the change is intended, run kubewire init --accept TARGET_BRANCH, and commit ${relativePath}`,
  ]
}

/** Returns a hint if a file that nothing renders needs a review. The edit of such a file has the empty path. */
function excludeHints({ outsideChanges }: DiffSides): readonly string[] {
  if (!outsideChanges?.edits?.some(({ path }) => path === '')) return []
  return [
    'a file that nothing renders needs a review if a field that can affect access changes, since it may be deployed; if it never is, first merge its path under exclude of kubewire.yaml',
  ]
}

const maxSuggestions = 10

/**
 * Returns a hint on how to keep edits of uncompared Helm values from failing the diff. It lists their `paths`, such as
 * `image.tag`, as YAML items for `diff.harmlessValues` in kubewire.yaml.
 */
function harmlessValuesHints(paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return []
  const quoteIfNeeded = (path: string): string => (/^\w[\w./*[\]-]*$/.test(path) ? path : JSON.stringify(path))
  return [
    'kubewire cannot tell whether these values affect access; if your team is sure that they do not, first merge these lines under diff.harmlessValues of kubewire.yaml:',
    ...paths.slice(0, maxSuggestions).map((path) => `    - ${quoteIfNeeded(path)}`),
    ...(paths.length > maxSuggestions
      ? [`    # and ${paths.length - maxSuggestions} more; see uncomparedValues in -o json`]
      : []),
  ]
}

/**
 * Validates the section names of `--fail-on`. An empty list, as from an unset shell variable, is rejected because it
 * would let every change pass.
 */
function parseFailOnSections(names: readonly string[]): readonly string[] {
  if (names.length > 0 && names.every((name) => diffSections.some((known) => known === name))) return names
  throw new UsageError(`expected --fail-on with some of ${diffSections.join(',')}, found ${quoteFound(names.join())}`)
}
