// Formats the result of `kubewire diff` as a pull request comment: whether the CI check passes, up to ten sentences on
// changes of access (which clients can reach which backends), and everything else in a collapsed block.
//
// A change has a `subject` (such as a host), a `question` (the request or setting) and its result `before` and `after`.
// Its `witness` is an example request that demonstrates it. `isAccepted` means that the team has recorded it as
// intended. Its `environment`, such as `staging`, is one of those named in the project file kubewire.yaml.
//
// The result also lists the input whose effect could not be compared (`notCompared`). Of those entries, the changed
// ones are in `uncomparedChanges` or, if accepted, in `acceptedUncompared`.

import { printProblem } from '@kubewire/kube-model'
import { escapeMarkdown, markdownCode, markdownList } from '../../report/escape.ts'
import { fitMarkdown, summaryBytes, summaryNoteBytes } from '../../report/fit-markdown.ts'
import type { EffectChange } from './effect.ts'
import { groupByEdit, type LabelledChange, mergeAcrossEnvironments, printEnvironments } from './merge-changes.ts'
import { failingSections, type NetworkDiff } from './network-diff.ts'
import { printChanges } from './print-changes.ts'
import { uncomparedSentence } from './uncompared-sentence.ts'

const sectionLabels = { lostProtections: 'Protection lost', cut: 'Cut', exposed: 'Exposed', opened: 'Opened' } as const
/** For each section, why the check fails if that section has changes. */
const failureReasons: { readonly [section: string]: string } = {
  exposed: 'something is newly reachable from outside',
  lostProtections: 'a protection is lost',
  cut: 'a connection is cut',
  opened: 'a NetworkPolicy admits more',
  changes: 'routes, rules or records differ',
  notCompared: 'a change could not be compared',
}
const maxSentences = 10
const maxCharacters = 250

/**
 * Returns the comment as Markdown for GitHub and GitLab. `failOn` lists the sections that fail the check; by default
 * all do.
 */
export function printPullRequestComment(result: NetworkDiff, failOn: readonly string[] | undefined): string {
  const entries = accessChanges(result)
  const allSentences = summarySentences(result, entries)
  const sentences = allSentences.slice(0, maxSentences)
  // The sentences beyond the limit move into the collapsed block.
  const overflowSentences = allSentences.slice(maxSentences)
  const details = fitMarkdown(overflowSentences.join('') + printDetails(result, entries), summaryBytes).trim()
  const collapsed = (summary: string): string => `<details><summary>${summary}</summary>\n\n${details}\n\n</details>\n`
  const failureMessages = [
    ...(result.problems.length > 0 ? ['a file cannot be read'] : []),
    ...failingSections(result, failOn).map((name) => failureReasons[name]),
  ]
  if (failureMessages.length === 0 && sentences.length === 0) {
    const line = `Kubewire passes: no change of access${result.notCompared.length > 0 ? ' in what was compared' : ''}.`
    return result.changes.length === 0 ? `${line}\n` : collapsed(line)
  }
  const verdict =
    failureMessages.length > 0
      ? `**Kubewire fails:** ${failureMessages.join('; ')}.`
      : '**Kubewire passes:** the gate allows these changes.'
  const summary = overflowSentences.length > 0 ? `${overflowSentences.length} more, and details` : 'Details'
  return `${verdict}\n\n${fitMarkdown(sentences.join(''), summaryNoteBytes)}\n${collapsed(summary)}`
}

/** Returns the changes of access, each labelled with its section. */
function accessChanges(result: NetworkDiff): readonly LabelledChange[] {
  return (Object.keys(sectionLabels) as (keyof typeof sectionLabels)[]).flatMap((section) =>
    result[section].map((change) => ({
      ...change,
      label: `${sectionLabels[section]}${change.isAccepted ? ' (accepted)' : ''}`,
    })),
  )
}

/** Returns the list items at the top of the comment. Unreadable input comes first, and accepted changes last. */
function summarySentences(
  { problems, uncomparedChanges = [], acceptedUncompared = [] }: NetworkDiff,
  entries: readonly LabelledChange[],
): readonly string[] {
  return [
    ...new Set(problems.map((problem) => `- **Cannot be read:** ${truncateAndEscape(printProblem(problem))}\n`)),
    ...sentencePerEdit(entries.filter(({ isAccepted }) => !isAccepted)),
    ...uncomparedChanges.map((line) => `- **Not compared:** ${truncateAndEscape(uncomparedSentence(line))}\n`),
    ...sentencePerEdit(entries.filter(({ isAccepted }) => isAccepted)),
    ...acceptedUncompared.map(
      (line) => `- **Not compared (accepted):** ${truncateAndEscape(uncomparedSentence(line))}\n`,
    ),
  ]
}

/** Formats the collapsed block. `uncomparedValues` are paths, such as `image.tag`, that the user may want to ignore. */
function printDetails(
  { changes, notCompared, uncomparedValues = [] }: NetworkDiff,
  entries: readonly LabelledChange[],
): string {
  return [
    entries.length === 0 ? '' : `\nWitnesses:\n\n${[...new Set(entries.map(printWitness))].join('')}`,
    markdownList(
      'If these values cannot affect access, first merge them under `diff.harmlessValues` of kubewire.yaml:',
      uncomparedValues,
    ),
    changes.length === 0 ? '' : `\nOther changes:\n\n${printChanges(mergeAcrossEnvironments(changes), 'markdown')}`,
    markdownList('Not compared:', notCompared.map(uncomparedSentence)),
  ].join('')
}

/**
 * Returns one sentence for each edit to the manifests, which may have caused several entries.
 */
function sentencePerEdit(entries: readonly LabelledChange[]): readonly string[] {
  return groupByEdit(entries).map(describeEdit)
}

/** Describes the first entry of an edit, with the environments of all entries and the number of other hosts. */
function describeEdit(entries: readonly LabelledChange[]): string {
  const first = entries[0] as LabelledChange
  const environments = printEnvironments(entries)
  const environmentSuffix = environments === '' ? '' : ` in ${truncateAndEscape(environments)}`
  const otherHosts = new Set(entries.map(({ subject }) => subject)).size - 1
  const noun = otherHosts === 1 ? 'host' : 'hosts'
  const otherHostsSuffix = otherHosts === 0 ? '' : `; likewise on ${otherHosts} more ${noun}`
  // The ranges are never truncated, because the widest may come last.
  const ranges = (first.witness?.rangeChanges ?? []).map((phrase) => `; ${escapeMarkdown(phrase)}`).join('')
  return `- **${first.label}**${environmentSuffix}: ${truncateAndEscape(describeChange(first))}${ranges}${otherHostsSuffix}.\n`
}

/** Describes a change in one sentence, without a full stop. */
export function describeChange({
  subject,
  verdict,
  question,
  url,
  before = 'closed',
  after = 'closed',
  witness,
}: EffectChange): string {
  // The subject of a `lost-protection` change is only the heading `lost protections`, so it is omitted.
  if (url === undefined || witness === undefined || witness.before === witness.after)
    return `${verdict === 'lost-protection' ? '' : `${subject}, `}${question} (before: ${before}; now: ${after})`
  return `${witness.request} from ${witness.client} now ${witness.after} (before: ${witness.before})`
}

/** Formats a change as a list item, with the changed fields and the commands that reproduce it. */
function printWitness(change: LabelledChange): string {
  const { label, environment, witness: { fields = [], command } = {}, curl } = change
  const explainCommand = command && environment ? `${command} --env ${environment}` : command
  const parts = [
    ...fields.map((field) => `changed: ${escapeMarkdown(field)}`),
    ...[explainCommand, curl].flatMap((line) => (line ? markdownCode(line) : [])),
  ]
  const head = escapeMarkdown(`${label}${environment ? ` in ${environment}` : ''}: ${describeChange(change)}`)
  return `- ${head}\n${parts.map((part) => `  - ${part}\n`).join('')}`
}

function truncateAndEscape(text: string): string {
  return escapeMarkdown(text.length > maxCharacters ? `${text.slice(0, maxCharacters)} …` : text)
}
