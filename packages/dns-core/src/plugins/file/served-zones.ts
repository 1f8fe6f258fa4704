// The code that the `file` and `auto` plugins share: loading and reloading zone files, and answering queries and
// zone transfers from them. `Ports` is the plugins' interface for files, logs and metrics. COMPAT marks behaviour that
// exists only to match CoreDNS.

import type { Plugin } from '../../chain/plugin.ts'
import type { ConfigureInput, PropertySpec } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import type { Directive } from '../../corefile/directive.ts'
import { foldName, longestZone, type Name } from '../../message/name.ts'
import { failed, next, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import { followingAlias, hasTooManyAliases } from '../../message/query.ts'
import { rcode, rrType } from '../../message/record-types.ts'
import { emptyReply } from '../../message/reply.ts'
import { decodeZoneText } from '../../zone/split-zone-text.ts'
import { parseZoneFile, type ZoneData, zoneSerial } from '../../zone/zone-data.ts'
import { lookupZoneData, type ZoneResult } from '../../zone/zone-lookup.ts'
import { FollowedFile } from '../shared/followed-file.ts'
import { fallsThrough, parseDurationOrError } from '../shared/zone-arguments.ts'

/** How often zone files are checked for changes if the Corefile has no `reload` line. */
export const defaultReloadMs = 60_000

/** The options that both plugins accept in their Corefile block. `min` and `max` limit the number of arguments. */
export const zoneFileProperties: { readonly [name: string]: PropertySpec } = {
  reload: {
    min: 0,
    max: 99,
    syntax: 'DURATION',
    summary: 'How often zone files are checked for changes, default 1m; 0 disables it.',
  },
  upstream: { min: 0, max: 99, syntax: '', summary: 'Accepted and ignored.' },
}

/** The file of a zone, and its reload settings. */
export interface ZoneSource {
  readonly path: string
  /** The interval at which the file is checked for changes. 0 disables reloading. */
  readonly reloadMs: number
  /** Whether a modified file is reloaded even if its SOA serial is unchanged. */
  readonly reloadsByMtime: boolean
}

/** A zone and the data that was last loaded for it. */
export interface ServedZone {
  readonly source: ZoneSource
  data: ZoneData | undefined
  /** Reads the zone file and those that it includes, and detects when one of them has changed. */
  readonly file: FollowedFile
}

/** Creates a zone that has not been loaded yet. */
export function servedZone(source: ZoneSource): ServedZone {
  return { source, data: undefined, file: new FollowedFile() }
}

/** Returns the interval of the last `reload` line, or `defaultMs` if there is none. */
export function reloadInterval(input: ConfigureInput, lines: readonly Directive[], defaultMs: number): number {
  const line = lines.filter(({ name }) => name.text === 'reload').pop()
  if (line === undefined) return defaultMs
  const [token] = line.args
  if (token === undefined) {
    input.failPlain('reload duration value is expected')
    return defaultMs
  }
  const parsed = parseDurationOrError(token.text)
  if (typeof parsed === 'number' && parsed >= 0) return parsed
  // `parsed` is a negative duration or an error message. COMPAT: `failPlain` already adds the prefix `plugin/NAME: `,
  // but the message has a second one, which is `plugin/file` even in `auto`.
  input.failPlain(`plugin/file: ${typeof parsed === 'number' ? 'invalid duration' : parsed}`)
  return defaultMs
}

/**
 * Loads a zone's file if it has changed. Returns an error message if the file does not parse, or if it is unreadable
 * and reloading is disabled. The previous data is kept after a failure, and also if the serial is unchanged and
 * `reloadsByMtime` is off.
 */
export function loadZone(name: Name, zone: ServedZone, ports: Ports): string | undefined {
  const { path, reloadMs, reloadsByMtime } = zone.source
  const { file } = zone
  // Skip the load if neither the zone file nor a file that it includes has changed.
  if (!file.beginLoad(ports)) return undefined
  const read = (filePath: string): string | undefined => file.read(ports, filePath, decodeZoneText)
  const text = read(path)
  if (text === undefined) {
    // COMPAT: an unreadable file prevents startup only if reloading is disabled (CoreDNS plugin/file).
    if (reloadMs === 0) return `plugin/file: ${file.error}`
    ports.log('warning', `plugin/file: Failed to open "${file.error}": trying again in ${reloadMs / 1000}s`)
    return undefined
  }
  const parsed = parseZoneFile(text, path, name, read)
  if ('error' in parsed) {
    // Count a failed reload in the metrics.
    if (zone.data !== undefined) file.fail(ports)
    return parsed.error
  }
  const hasNewSerial = zone.data === undefined || zoneSerial(zone.data) !== zoneSerial(parsed.zone)
  if (!hasNewSerial && !reloadsByMtime) return undefined
  if (zone.data !== undefined) {
    const serial = zoneSerial(parsed.zone)
    ports.log('info', `plugin/file: Successfully reloaded zone "${name}" in "${path}" with ${serial} SOA serial`)
  }
  zone.data = parsed.zone
  return undefined
}

/** Options of `serveZones`. */
export interface ServeZonesOptions {
  /** The zones in which a query for a nonexistent name goes to the next plugin. */
  readonly fallthrough: readonly Name[]
  /** If set, queries outside these zones go to the next plugin. */
  readonly allowedZones?: readonly Name[]
}

/**
 * Returns a plugin that answers queries and transfers from `zones`. The caller may add and remove zones at any time.
 */
export function serveZones(
  zones: ReadonlyMap<Name, ServedZone>,
  { fallthrough, allowedZones }: ServeZonesOptions,
): Plugin {
  return {
    handle(query, context) {
      const name = foldName(query.name)
      if (allowedZones !== undefined && longestZone(allowedZones, name) === undefined) return next
      const zoneName = longestZone([...zones.keys()], name)
      const zone = zoneName === undefined ? undefined : zones.get(zoneName)
      // COMPAT: the last plugin of a chain answers REFUSED for names outside its zones (CoreDNS plugin/file and
      // plugin/auto).
      if (zone === undefined) return context.hasNext ? next : failed(rcode.REFUSED)
      if (zone.data === undefined) return failed(rcode.SERVFAIL)
      // Transfers are served by the `transfer` plugin, which calls the `transfer` method below.
      if (query.type === rrType.AXFR || query.type === rrType.IXFR) return failed(rcode.REFUSED)
      // A query that arose from following too many CNAMEs fails, unless it asks for the zone's own SOA or NS records.
      const asksForApexSoaOrNs = name === zoneName && (query.type === rrType.SOA || query.type === rrType.NS)
      if (!asksForApexSoaOrNs && hasTooManyAliases(query)) return failed(rcode.SERVFAIL)
      const lookupExternal = (target: Name) => context.lookup(followingAlias(query, target))
      const dnssecOk = query.edns?.dnssecOk ?? false
      const zoneQuery = { zone: zone.data, type: query.type, dnssecOk, external: lookupExternal }
      return whenReady(lookupZoneData(zoneQuery, name), (result) => outcomeOf(result, fallthrough, name))
    },
    transfer(zoneName) {
      const data = zones.get(zoneName)?.data
      if (data === undefined) return undefined
      const apex = [data.soa, ...data.soaSignatures, ...data.apexNs, ...data.apexNsSignatures]
      return [...apex, ...data.sortedOwners.flatMap((owner) => data.records.get(owner) ?? [])]
    },
  }
}

function outcomeOf(result: ZoneResult, fallthrough: readonly Name[], name: Name): Outcome {
  const isEmpty = result.answer.length === 0
  // As in CoreDNS, `fallthrough` applies to NXDOMAIN and to a `success` without answers, which is the result for a name
  // that only has names below it. It does not apply to a `nodata` result.
  const mayFallThrough = isEmpty && (result.kind === 'nxdomain' || result.kind === 'success')
  if (mayFallThrough && fallsThrough(fallthrough, name)) return next
  if (result.kind === 'servfail' && isEmpty) return failed(rcode.SERVFAIL)
  const { answer, authority, additional } = result
  const isReferral = result.kind === 'delegation' && isEmpty
  return replied({ ...emptyReply, rcode: rcodeOf(result), authoritative: !isReferral, answer, authority, additional })
}

function rcodeOf({ kind }: ZoneResult): number {
  if (kind === 'nxdomain') return rcode.NXDOMAIN
  return kind === 'servfail' ? rcode.SERVFAIL : rcode.NOERROR
}
