// `kubewire diff` compares two directories, git revisions or a cluster, and reports what the change exposes, which
// protections it removes and which connections it cuts. `kubewire init --accept` reuses the comparison to record
// intended findings in a "file of accepted changes", so that they do not fail the diff.
//
// OLD and NEW are the two "sides". They are compared once for each environment (a named set of manifests) of
// kubewire.yaml. The report has one section for each kind of finding. Edits whose effect cannot be determined, such as
// those of some Helm values, are "uncompared" and are in the section `notCompared`.

import { diff, type NetworkDiff, printDiff } from '@kubewire/analysis'
import { failingSections } from '@kubewire/analysis/internal'
import { parseFlags } from '@kubewire/daemon-kit'
import { quoteFound } from '@kubewire/kube-model'
import { diffSections } from '@kubewire/manifests/internal'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { exitCode, InputError, UsageError } from '../exit-code.ts'
import type { AcceptedFile } from '../input/accepted-file.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import type { DiffSides } from '../input/diff-sides.ts'
import { dnsFlags, readCorefile } from '../input/dns-input.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { noteLines, type Output, reportProblems } from '../output/output.ts'
import { withAccepted } from './accept-changes.ts'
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
  choosesEnvironments: true,
  flags,
  run: async (invocation) => {
    // `values` has the value of every flag, and `given` has the names of those that the user set.
    const { values, given, output } = invocation
    const failOnFlag = given.has('fail-on') ? sectionsNamed(values['fail-on']) : undefined
    const { format, sides, result: found } = await compareAll(invocation)
    // Only the entries that NEW adds to the file of accepted changes can accept a finding. `unused` counts those that
    // match none.
    const { result, unused } = withAccepted(found, sides)
    const failOn = failOnFlag ?? sides.settings?.failOn
    output.data(printDiff(result, format, { failOn }))
    // Problems are errors in reading the input, not findings of the comparison.
    if (result.problems.length > 0) return reportProblems(output, result.problems)
    const failing = failingSections(result, failOn)
    if (failOn !== undefined && failing.length > 0) output.note(`fails because of: ${failing.join(', ')}\n`)
    if (sides.accepted && failing.length > 0) noteLines(output, howToAccept(sides.accepted, unused))
    if (failOn !== undefined && failing.includes('notCompared'))
      noteLines(output, howToAllow(result.uncomparedValues ?? []))
    return failing.length > 0 ? exitCode.findings : exitCode.fine
  },
})

interface Comparison {
  readonly format: 'text' | 'markdown' | 'json'
  readonly sides: DiffSides
  /** The findings of all environments, before accepted changes are marked. */
  readonly result: NetworkDiff
}

/** Runs the comparison of `kubewire diff` for the arguments `argv`, and returns the result instead of printing it. */
export function compareWith(argv: readonly string[], output: Output): Promise<Comparison> {
  const { values, given, args } = parseFlags(flags, argv, { dialect: 'pflag' })
  return compareAll({ values, given, args, output })
}

async function compareAll(invocation: Invocation<typeof flags>): Promise<Comparison> {
  const { values, given, output } = invocation
  const proxy = await readProxySettings(values, output)
  const corefile = await readCorefile(values, output)
  const { format, changesIn, sides, uncomparedValues, uncomparedChanges, ...rest } = await compareSides(
    invocation,
    (before, after, environmentValues) =>
      diff(before, after, {
        ingress: ingressOptionsOf(environmentValues, given),
        proxy: { ...proxy, clusterCidrs: environmentValues['cluster-cidr'] },
        corefile,
      }),
  )
  // `changesIn` concatenates one section of the results of all environments.
  const lists = {
    exposed: changesIn((result) => result.exposed),
    lostProtections: changesIn((result) => result.lostProtections),
    cut: changesIn((result) => result.cut),
    opened: changesIn((result) => result.opened),
    changes: changesIn((result) => result.changes),
  }
  const result = {
    hasChanges: rest.hasUncomparedChanges || Object.values(lists).some(({ length }) => length > 0),
    ...lists,
    ...rest,
    ...(uncomparedChanges.length > 0 && { uncomparedChanges }),
    ...(uncomparedValues.length > 0 && { uncomparedValues }),
  }
  return { format, sides, result }
}

/** Returns hints on how to accept the findings. `old` is an error if the old side's file cannot be read. */
function howToAccept({ name, old }: AcceptedFile, unused: number): readonly string[] {
  if (old instanceof InputError) return [`nothing is accepted until the old side's ${name} is repaired: ${old.message}`]
  return [
    ...(unused > 0
      ? [`new entries of ${name} that match no finding: ${unused}; they were recorded for another change`]
      : []),
    `if the change is intended, run kubewire init --accept TARGET_BRANCH, and commit ${name}`,
  ]
}

const maxSuggestions = 10

/**
 * Returns a hint on how to keep edits of uncompared Helm values from failing the diff. It lists their `paths`, such as
 * `image.tag`, as YAML items for `diff.harmlessValues` in kubewire.yaml.
 */
function howToAllow(paths: readonly string[]): readonly string[] {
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
function sectionsNamed(names: readonly string[]): readonly string[] {
  if (names.length > 0 && names.every((name) => diffSections.some((known) => known === name))) return names
  throw new UsageError(`expected --fail-on with some of ${diffSections.join(',')}, found ${quoteFound(names.join())}`)
}
