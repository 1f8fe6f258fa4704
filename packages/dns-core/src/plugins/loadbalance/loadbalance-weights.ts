// The `weighted` policy of the loadbalance plugin, which picks one address at random by weight and puts it first
// (CoreDNS plugin/loadbalance/weighted.go). The weight file lists domain names, each followed by lines of the form
// `ADDRESS WEIGHT`.

import type { DaemonPorts } from '../../chain/daemon-ports.ts'
import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { DirectiveToken } from '../../corefile/directive.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import { absoluteName, foldName, type Name } from '../../message/name.ts'
import type { DnsRecord } from '../../message/record.ts'
import { rrType } from '../../message/record-types.ts'
import { FollowedFile } from '../shared/followed-file.ts'
import { pollEvery } from '../shared/poll-every.ts'
import { durationArgument, pathAtRoot } from '../shared/zone-arguments.ts'

/** The weight file and its reload interval. */
export interface WeightedSource {
  readonly path: string
  /** 0 disables reloading. */
  readonly reloadMs: number
}

/** Weights by name and address. */
type WeightTable = ReadonlyMap<Name, ReadonlyMap<string, number>>

/** The weights of a file, which are reloaded when it changes. */
export interface Weights {
  /** Reorders the records so that an address picked at random by weight comes before the other addresses. */
  arrange(records: readonly DnsRecord[]): readonly DnsRecord[]
  /** Set if the file was invalid at startup, which prevents the server from starting. */
  readonly startError: string | undefined
  close(): void
}

const defaultReloadMs = 30_000

/** The weight of an address that the file does not list. */
const defaultWeight = 1

/** Builds the settings from the directive's file argument and `reload` value. */
export function weightedSource(
  input: ConfigureInput,
  file: string,
  reload: DirectiveToken | undefined,
): WeightedSource {
  const reloadMs = durationArgument(input, reload) ?? defaultReloadMs
  if (reloadMs < 0 && reload !== undefined) input.fail(`invalid reload duration '${reload.text}'`, reload)
  return { path: pathAtRoot(input.block.root, file), reloadMs }
}

/**
 * Loads the weight file and polls it for changes. If a changed file is invalid, the previous weights stay active.
 * `ports` provides file access, timers, logging and random numbers.
 */
export function createWeights({ path, reloadMs }: WeightedSource, ports: DaemonPorts): Weights {
  let table: WeightTable = new Map()
  const file = new FollowedFile()
  ports.addReloadCheck?.(() => file.isFailing)
  // Returns an error message if the file is invalid. An unreadable file only causes a warning.
  const loadIfChanged = (): string | undefined => {
    // False if the last load could read the file, and its size and modification time are unchanged.
    const needsLoad = file.beginLoad(ports)
    if (!needsLoad) return undefined
    const text = file.read(ports, path)
    if (text === undefined) {
      const retryNote = `Will try again in ${reloadMs / 1000}s`
      ports.log('warning', `plugin/loadbalance: Failed to open weight file:weight file open error. ${retryNote}`)
      return undefined
    }
    const parsed = parseWeights(text)
    if ('error' in parsed) return `${parsed.error} in weight file ${path}`
    table = parsed.table
    return undefined
  }
  const poll = (): void => {
    const error = loadIfChanged()
    if (error === undefined) return
    file.fail(ports) // Counts the failed reload in the metrics.
    ports.log('error', `plugin/loadbalance: ${error}`)
  }
  const startError = loadIfChanged()
  return {
    arrange: (records) => arrangeByWeight(records, table, ports.random),
    startError,
    close: pollEvery(ports, reloadMs, poll),
  }
}

/** Parses a weight file. `#` starts a comment. */
function parseWeights(text: string): { readonly table: WeightTable } | { readonly error: string } {
  const table = new Map<Name, Map<string, number>>()
  let domainWeights: Map<string, number> | undefined
  for (const line of text.split('\n')) {
    const fields = line.replace(/#.*$/, '').trim().split(/\s+/)
    const [first = '', second] = fields
    if (first === '') continue
    if (second === undefined) {
      // A line with one field names the domain to which the following lines apply.
      domainWeights = new Map()
      table.set(foldName(absoluteName(first)), domainWeights)
      continue
    }
    // The address in canonical form, or `undefined` if it is invalid.
    const address = parseGoIp(first)
    // Text that is not a number of up to three digits becomes 0, which the range check below rejects.
    const weight = /^[0-9]{1,3}$/.test(second) ? Number(second) : 0
    if (fields.length > 2) return { error: `could not parse weight line:"${line.trim()}"` }
    if (domainWeights === undefined) return { error: 'missing domain name' }
    if (address === undefined) return { error: `wrong IP address:"${first}"` }
    if (weight < 1 || weight > 255) return { error: `wrong weight value:"${second}"` }
    domainWeights.set(address, weight)
  }
  return { table }
}

/**
 * Picks one address at random by weight and moves it before the other addresses, which keep their order. The weights
 * are those for the name of the first address record. If that name has none, the records are returned unchanged.
 */
function arrangeByWeight(
  records: readonly DnsRecord[],
  table: WeightTable,
  random: () => number,
): readonly DnsRecord[] {
  const addresses = records.filter((record) => record.type === rrType.A || record.type === rrType.AAAA)
  const weights = table.get(foldName(addresses[0]?.name ?? '.'))
  if (weights === undefined || addresses.length < 2) return records
  const chosen = pickByWeight(addresses, weights, random)
  if (chosen === undefined) return records
  const ordered = [chosen, ...addresses.filter((record) => record !== chosen)]
  const others = records.filter((record) => !addresses.includes(record))
  // The order is that of the plugin's `round_robin` policy: other records such as CNAMEs, then addresses, then MX.
  return [...others.filter((r) => r.type !== rrType.MX), ...ordered, ...others.filter((r) => r.type === rrType.MX)]
}

/** Picks a record at random, with a probability proportional to the weight of its address. */
function pickByWeight(
  addresses: readonly DnsRecord[],
  weights: ReadonlyMap<string, number>,
  random: () => number,
): DnsRecord | undefined {
  const weightOf = ({ data }: DnsRecord): number =>
    data.kind === 'address' ? (weights.get(data.address) ?? defaultWeight) : defaultWeight
  const totalWeight = addresses.reduce((sum, record) => sum + weightOf(record), 0)
  let remainingWeight = Math.floor(random() * totalWeight)
  for (const record of addresses) {
    remainingWeight -= weightOf(record)
    if (remainingWeight < 0) return record
  }
  return undefined
}
