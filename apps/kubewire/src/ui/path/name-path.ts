// Converts a simulated DNS lookup into the web UI's diagram. Each name that the client queried, for example through its
// search list, gets a row of cards (boxes): the query, each plugin of the Corefile's server block, and the outcome.
// Wires (lines) connect the cards. Those on the query's path are highlighted.

import type { NameLookupResult } from '@kubewire/analysis/internal'
import type { Listener, QueryExplanation, RunningBlock } from '@kubewire/dns-core'
import { isUnder } from '@kubewire/dns-core/internal'
import { type Explanation, printRef } from '@kubewire/kube-model'
import { describeResponse, parseResponseSummary, rdataOf, responseCodeNote } from './dns-response.ts'
import type { ObjectIndex } from './object-index.ts'
import { type Card, cardDefaults, type ResultTone, type TraceResult, type Wire } from './path.ts'
import { uniqueRefs } from './unique-refs.ts'

/** Returns the diagram and headline of a DNS trace. The last query determines the headline. */
export function buildDnsResult(
  listener: Listener,
  type: string,
  lookup: NameLookupResult,
  objectIndex: ObjectIndex,
): Omit<TraceResult, 'explanation'> {
  if (lookup.attempts.length === 0) {
    const headline = 'Not known: this Pod does not use the cluster DNS'
    return { headline, tone: 'plain', remarks: lookup.notes, diagram: { cards: [], wires: [], isList: true } }
  }
  const cards: Card[] = []
  const wires: Wire[] = []
  for (const [row, attempt] of lookup.attempts.entries()) {
    const queryRow = buildQueryRow(listener, type, attempt, row, objectIndex)
    cards.push(...queryRow.cards)
    wires.push(...queryRow.wires)
  }
  const last = lookup.attempts.at(-1)
  const { code, records } = parseResponseSummary(last?.explanation)
  const count = lookup.attempts.length
  return {
    headline: describeResponse(code, records),
    tone: toneByOutcome(last?.explanation, records),
    remarks: [
      // `usesSearchList` means that the name was expanded with the client's search list.
      ...(lookup.usesSearchList ? [`${count} ${count === 1 ? 'query' : 'queries'} through the search list`] : []),
      ...lookup.notes,
    ],
    diagram: { cards, wires },
  }
}

/** A forwarded query has neither failed nor succeeded, because the upstream's response is not known. */
function toneByOutcome(explanation: QueryExplanation | undefined, records: readonly string[]): ResultTone {
  if (explanation?.outcome === 'forwarded') return 'plain'
  return records.length > 0 ? 'good' : 'bad'
}

function buildQueryRow(
  listener: Listener,
  type: string,
  { name, explanation }: NameLookupResult['attempts'][number],
  row: number,
  objectIndex: ObjectIndex,
): { readonly cards: Card[]; readonly wires: Wire[] } {
  const reached = reachedPlugins(explanation)
  // The block's plugins, including those that the query did not reach, followed by any other plugin that it reached.
  const pluginNames = [...new Set([...blockPlugins(listener, name), ...reached.keys()])]
  const queryCardId = `question ${row}`
  const cards: Card[] = [
    { ...cardDefaults, id: queryCardId, kind: 'question', label: type, title: name, column: 0, row },
  ]
  const wires: Wire[] = []
  // A step's `result` is `next` if the plugin only passed the query on. If the last plugin did that, none answered.
  const [lastPlugin, lastStep] = [...reached].at(-1) ?? []
  const answering = lastStep?.result === 'next' ? undefined : lastPlugin
  let lastReachedId = queryCardId
  for (const [at, plugin] of pluginNames.entries()) {
    const step = reached.get(plugin)
    const id = `plugin ${row} ${plugin}`
    cards.push(pluginCard(plugin, step, plugin === answering, { id, row, column: at + 1 }))
    const previousId = at === 0 ? queryCardId : `plugin ${row} ${pluginNames[at - 1]}`
    wires.push({ from: previousId, to: id, isHighlighted: step !== undefined && lastReachedId === previousId })
    if (step !== undefined) lastReachedId = id
  }
  const end = outcomeCard(explanation, objectIndex, { id: `outcome ${row}`, row, column: pluginNames.length + 1 })
  cards.push(end)
  wires.push({ from: lastReachedId, to: end.id, isHighlighted: true })
  return { cards, wires }
}

function pluginCard(
  plugin: string,
  step: Explanation | undefined,
  isAnswering: boolean,
  position: Pick<Card, 'id' | 'row' | 'column'>,
): Card {
  const note = pluginNote(step, isAnswering)
  return {
    ...cardDefaults,
    ...position,
    kind: 'plugin',
    label: 'plugin',
    title: plugin,
    note,
    isHighlighted: step !== undefined,
    tone: 'plain',
    detailLines: [
      ...(step?.changed === undefined ? [] : [{ text: step.changed, isHighlighted: true }]),
      ...(step === undefined ? [] : [{ text: step.what, isHighlighted: isAnswering }]),
    ],
  }
}

function pluginNote(step: Explanation | undefined, isAnswering: boolean): string {
  if (step === undefined) return 'not reached'
  if (isAnswering) return 'answers'
  // A plugin with another result, such as `cache` on a miss, called the next plugin and returned its response.
  return step.result === 'next' ? 'passes the query on' : 'calls the next plugin'
}

function outcomeCard(
  explanation: QueryExplanation,
  objectIndex: ObjectIndex,
  position: Pick<Card, 'id' | 'row' | 'column'>,
): Card {
  const { code, records } = parseResponseSummary(explanation)
  // The objects that own the addresses in the answer. An address is the last field of its record.
  const objects = uniqueRefs(
    records.flatMap((record) => objectIndex.objectsWithAddress(record.split(/\s+/).at(-1) ?? '')),
  )
  const [owner] = objects
  const ownerNote = owner === undefined ? responseCodeNote(code) : printRef(owner)
  const note = records.length > 1 ? records.map(rdataOf).join(', ') : ownerNote
  return {
    ...cardDefaults,
    ...position,
    kind: 'outcome',
    label: records.length > 0 ? 'answer' : 'no answer',
    title: outcomeTitle(code, records),
    ...(note === '' ? {} : { note }),
    tone: toneByOutcome(explanation, records),
    detailLines: records.map((text) => ({ text, isHighlighted: true })),
    objects,
  }
}

function outcomeTitle(code: string, records: readonly string[]): string {
  if (records.length === 0) return code
  return records.length === 1 ? rdataOf(records[0] ?? '') : `${records.length} records`
}

/** Walks the tree of trace steps, and returns the first step of each plugin that the query reached, in order. */
function reachedPlugins(explanation: Explanation): ReadonlyMap<string, Explanation> {
  const reached = new Map<string, Explanation>()
  const walk = (step: Explanation): void => {
    const plugin = step.kind === 'plugin' ? step.name : undefined
    if (plugin !== undefined && !reached.has(plugin)) reached.set(plugin, step)
    for (const inner of step.steps ?? []) walk(inner)
  }
  walk(explanation)
  return reached
}

/** Returns the names of the query-handling plugins in the server block whose zone is the longest match for `name`. */
function blockPlugins(listener: Listener, name: string): readonly string[] {
  let best: RunningBlock | undefined
  let bestLength = -1
  for (const block of listener.blocks) {
    // A block's keys are what precedes its braces in the Corefile, such as `cluster.local:53`.
    for (const { zone } of block.plan.facts.keys) {
      if (!isUnder(name.toLowerCase(), zone) || zone.length <= bestLength) continue
      best = block
      bestLength = zone.length
    }
  }
  return (best?.plugins ?? []).filter(({ plugin }) => plugin.handle !== undefined).map(({ name }) => name)
}
