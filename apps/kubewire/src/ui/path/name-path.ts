// Converts a simulated DNS lookup into the web UI's diagram. Each name that the client queried, for example through its
// search list, gets a row of cards (boxes): the question, each plugin of the Corefile's server block, and the outcome.
// A card's `layer` is its column. Wires (lines) connect the cards. Those on the query's path are highlighted (`isLit`).

import { explainNameAnswer, type NameLookupResult } from '@kubewire/analysis/internal'
import { isUnder, type Listener, type QueryExplanation, type RunningBlock } from '@kubewire/dns-core'
import { type Explanation, printRef } from '@kubewire/kube-model'
import type { ObjectIndex } from './object-index.ts'
import { type Card, type PathAnswer, plainCard, type Wire } from './path.ts'
import { uniqueRefs } from './unique-refs.ts'

/** Returns the diagram, headline and steps of a DNS trace. The last query determines the headline. */
export function namePath(listener: Listener, type: string, answer: NameLookupResult, index: ObjectIndex): PathAnswer {
  const cards: Card[] = []
  const wires: Wire[] = []
  for (const [row, tried] of answer.tried.entries()) {
    const drawn = drawRow(listener, type, tried, row, index)
    cards.push(...drawn.cards)
    wires.push(...drawn.wires)
  }
  const last = answer.tried.at(-1)
  const { code, records } = readReply(last?.explanation)
  const count = answer.tried.length
  return {
    headline: headline(code, records),
    tone: records.length > 0 ? 'good' : 'bad',
    remarks: [
      // `isWalk` means that the name was expanded with the client's search list.
      ...(answer.isWalk ? [`${count} ${count === 1 ? 'query' : 'queries'} through the search list`] : []),
      ...answer.notes,
    ],
    path: { cards, wires },
    explanation: explainNameAnswer(answer),
  }
}

function drawRow(
  listener: Listener,
  type: string,
  { name, explanation }: NameLookupResult['tried'][number],
  row: number,
  index: ObjectIndex,
): { readonly cards: Card[]; readonly wires: Wire[] } {
  const reached = reachedPlugins(explanation)
  // The block's plugins, including those that the query did not reach, followed by any other plugin that it reached.
  const names = [...new Set([...blockPlugins(listener, name), ...reached.keys()])]
  const questionId = `question ${row}`
  const cards: Card[] = [{ ...plainCard, id: questionId, kind: 'question', label: type, title: name, layer: 0, row }]
  const wires: Wire[] = []
  // A step's `result` is `next` if the plugin only passed the query on. The last plugin with another result answered.
  const answering = [...reached].findLast(([, step]) => step.result !== 'next')?.[0]
  let lastLit = questionId
  for (const [at, plugin] of names.entries()) {
    const step = reached.get(plugin)
    const id = `plugin ${row} ${plugin}`
    cards.push(pluginCard(plugin, step, plugin === answering, { id, row, layer: at + 1 }))
    const previousId = at === 0 ? questionId : `plugin ${row} ${names[at - 1]}`
    wires.push({ from: previousId, to: id, isLit: step !== undefined && lastLit === previousId })
    if (step !== undefined) lastLit = id
  }
  const end = outcomeCard(explanation, index, { id: `outcome ${row}`, row, layer: names.length + 1 })
  cards.push(end)
  wires.push({ from: lastLit, to: end.id, isLit: true })
  return { cards, wires }
}

function pluginCard(
  plugin: string,
  step: Explanation | undefined,
  isAnswering: boolean,
  position: Pick<Card, 'id' | 'row' | 'layer'>,
): Card {
  const note = pluginNote(step, isAnswering)
  return {
    ...plainCard,
    ...position,
    kind: 'plugin',
    label: 'plugin',
    title: plugin,
    note,
    isLit: step !== undefined,
    tone: 'plain',
    lines: [
      ...(step?.changed === undefined ? [] : [{ text: step.changed, isLit: true }]),
      ...(step === undefined ? [] : [{ text: step.what, isLit: isAnswering }]),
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
  index: ObjectIndex,
  position: Pick<Card, 'id' | 'row' | 'layer'>,
): Card {
  const { code, records } = readReply(explanation)
  // The objects that own the addresses in the answer. An address is the last field of its record.
  const objects = uniqueRefs(records.flatMap((record) => index.ofAddress(record.split(/\s+/).at(-1) ?? '')))
  const [owner] = objects
  const ownerNote = owner === undefined ? noteOf(code) : printRef(owner)
  const note = records.length > 1 ? records.map(dataOf).join(', ') : ownerNote
  return {
    ...plainCard,
    ...position,
    kind: 'outcome',
    label: records.length > 0 ? 'answer' : 'no answer',
    title: outcomeTitle(code, records),
    ...(note === '' ? {} : { note }),
    tone: records.length > 0 ? 'good' : 'bad',
    lines: records.map((text) => ({ text, isLit: true })),
    objects,
  }
}

function outcomeTitle(code: string, records: readonly string[]): string {
  if (records.length === 0) return code
  return records.length === 1 ? dataOf(records[0] ?? '') : `${records.length} records`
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

/**
 * Parses the response code and records from a trace's summary line, which has the form
 * `QUESTION → CODE, RECORD | RECORD`. An example is `A x. → NOERROR, x. 30 IN A 10.96.0.1`.
 */
function readReply(explanation: QueryExplanation | undefined): {
  readonly code: string
  readonly records: readonly string[]
} {
  const summaryText = explanation?.what ?? ''
  if (explanation?.outcome === 'forwarded') return { code: forwardedCode, records: [] }
  const reply = summaryText.slice(summaryText.indexOf('→') + 1).trim()
  const [, code = reply, records] = /^([A-Z]+), (.*)$/s.exec(reply) ?? []
  return { code, records: records === undefined ? [] : records.split(' | ') }
}

// Used instead of a response code when the query is forwarded, because the upstream's response is not known.
const forwardedCode = 'forwarded'

function headline(code: string, records: readonly string[]): string {
  const [first = ''] = records
  if (records.length === 1) return `Answers ${dataOf(first)}`
  if (records.length > 1) return `Answers ${records.length} records: ${records.map(dataOf).join(', ')}`
  if (code === forwardedCode) return 'Forwarded to an upstream resolver; its response is not known offline'
  if (code === 'NXDOMAIN') return 'The name does not exist (NXDOMAIN)'
  if (code.startsWith('NODATA')) return 'The name exists, but has no record of this type'
  return `Answers ${code}`
}

function noteOf(code: string): string {
  return code === 'NXDOMAIN' ? 'the name does not exist' : ''
}

/** Returns the data of a record: `tea. 30 IN A 10.96.10.1` gives `10.96.10.1`. */
function dataOf(record: string): string {
  return /^\S+\s+\d+\s+\S+\s+\S+\s+(.*)$/s.exec(record)?.[1] ?? record
}
