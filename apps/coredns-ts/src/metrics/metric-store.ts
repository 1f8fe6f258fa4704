// Stores the values of the DNS metrics by name and label values, and prints them in the Prometheus text format. The
// process has one store. Callers can keep a slot (one time series) that they have looked up, so that counting a query
// costs only an addition.

import type { MetricDefinition, MetricsPort } from '@kubewire/dns-core'

/**
 * One time series. For a histogram, `counts` has the non-cumulative count of each bucket, and `value` is the sum of the
 * observations.
 */
export interface MetricSlot {
  value: number
  /** The number of observations of a histogram. */
  count: number
  readonly counts: number[]
  /** The upper bounds of a histogram's buckets. Empty for counters and gauges. */
  readonly buckets: readonly number[]
}

/** The store that plugins write to and that `/metrics` prints. */
export interface MetricStore extends MetricsPort {
  slot(name: string, labels: readonly string[]): MetricSlot
  /** Deletes every time series of these metrics, so that a reload can set them from scratch. */
  forget(names: readonly string[]): void
  text(): string
}

/**
 * A slot with `heads`, the preformatted name and labels of each of its output lines. A scrape only appends the numbers.
 */
interface PrintableSlot {
  readonly slot: MetricSlot
  readonly heads: readonly string[]
}

/** One metric, with all of its time series. */
interface MetricFamily {
  readonly definition: MetricDefinition
  readonly slots: PrintableSlot[]
  index: LabelNode
}

/** A trie of time series with one level per label, so that a lookup does not have to build a string key. */
interface LabelNode {
  readonly children: Map<string, LabelNode>
  slot: MetricSlot | undefined
}

function emptyNode(): LabelNode {
  return { children: new Map(), slot: undefined }
}

/** Creates a store for the given metrics. Using any other metric name is a bug, and throws. */
export function createMetricStore(definitions: readonly MetricDefinition[]): MetricStore {
  const metrics = new Map<string, MetricFamily>(
    definitions.map((definition) => [definition.name, { definition, slots: [], index: emptyNode() }]),
  )
  const familyOf = (name: string): MetricFamily => {
    const family = metrics.get(name)
    if (family === undefined) throw new Error(`no metric ${name} is defined`)
    return family
  }
  const slot = (name: string, labels: readonly string[]): MetricSlot => {
    const { definition, slots, index } = familyOf(name)
    let node = index
    for (const label of labels) {
      let child = node.children.get(label)
      if (child === undefined) {
        child = emptyNode()
        node.children.set(label, child)
      }
      node = child
    }
    if (node.slot === undefined) {
      const created = printable(definition, labels)
      node.slot = created.slot
      slots.push(created)
    }
    return node.slot
  }
  return {
    slot,
    counter: slot,
    add: (name, labels, amount = 1) => {
      slot(name, labels).value += amount
    },
    set: (name, labels, value) => {
      slot(name, labels).value = value
    },
    observe: (name, labels, value) => addObservation(slot(name, labels), value),
    forget: (names) => {
      for (const family of names.map(familyOf)) {
        family.slots.length = 0
        family.index = emptyNode()
      }
    },
    text: () => [...metrics.values()].map(printFamily).join(''),
  }
}

/** Adds an observation to a histogram slot. */
export function addObservation(slot: MetricSlot, value: number): void {
  const { buckets, counts } = slot
  let at = 0
  while (at < buckets.length && value > (buckets[at] as number)) at++
  if (at < buckets.length) counts[at] = (counts[at] as number) + 1
  slot.count++
  slot.value += value
}

function emptySlot({ buckets = [] }: MetricDefinition): MetricSlot {
  return { value: 0, count: 0, counts: buckets.map(() => 0), buckets }
}

function printFamily({ definition, slots }: MetricFamily): string {
  const { name, kind, help, labels } = definition
  // COMPAT: a metric without labels is printed from the start. A metric with labels appears only once it has been used.
  if (slots.length === 0 && labels.length > 0) return ''
  let text = `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n`
  for (const { slot, heads } of slots.length === 0 ? [printable(definition, [])] : slots) {
    let line = 0
    let sum = 0
    for (const count of slot.counts) {
      sum += count
      text += `${heads[line++]}${sum}\n`
    }
    // A histogram ends with the `+Inf` bucket, `_sum` and `_count`.
    for (const value of kind === 'histogram' ? [slot.count, slot.value, slot.count] : [slot.value]) {
      text += `${heads[line++]}${value}\n`
    }
  }
  return text
}

function printable(definition: MetricDefinition, values: readonly string[]): PrintableSlot {
  const { name, kind, labels, buckets = [] } = definition
  const pairs = labels.map((label, i) => `${label}="${escapeLabel(values[i] ?? '')}"`)
  const bucket = (bound: number | string): string => `${name}_bucket${braces([...pairs, `le="${bound}"`])} `
  const head = (suffix: string): string => `${name}${suffix}${braces(pairs)} `
  const heads = kind === 'histogram' ? [...[...buckets, '+Inf'].map(bucket), head('_sum'), head('_count')] : [head('')]
  return { slot: emptySlot(definition), heads }
}

function braces(pairs: readonly string[]): string {
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

function escapeLabel(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}
