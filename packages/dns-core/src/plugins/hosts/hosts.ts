// The `hosts` plugin: answers A, AAAA and PTR queries from a hosts file and from inline lines in the Corefile. The file
// is polled for changes. `Ports` is the interface through which plugins do I/O, such as reading files and logging.

import { anyArguments } from '../../chain/arity.ts'
import type { DaemonPorts } from '../../chain/daemon-ports.ts'
import type { Plugin } from '../../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import type { Directive } from '../../corefile/directive.ts'
import { foldName, hasZoneUnder, longestZone, type Name } from '../../message/name.ts'
import { failed, next, type Outcome, replied } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { addressRecord, nameRecord } from '../../message/record.ts'
import { rcode, rrType } from '../../message/record-types.ts'
import { authoritativeReply } from '../../message/reply.ts'
import { FollowedFile } from '../shared/followed-file.ts'
import { pollEvery } from '../shared/poll-every.ts'
import {
  fallsThrough,
  fallthroughZones,
  parseDurationOrError,
  parseIntegerOrError,
  pathAtRoot,
  zonesOrBlock,
} from '../shared/zone-arguments.ts'
import { addressesOf, countEntries, type HostsTable, mayHaveNamesUnder, parseHosts } from './hosts-table.ts'

interface HostsConfig {
  readonly path: string
  readonly zones: readonly Name[]
  /** The lines of the directive's block that are hosts entries, as the text of a hosts file. */
  readonly inline: string
  readonly ttlSeconds: number
  /** Whether entries also get PTR records. `no_reverse` turns this off. */
  readonly hasReverse: boolean
  readonly reloadMs: number
  /** The zones in which a query for an unknown name goes to the next plugin. */
  readonly fallthrough: readonly Name[]
  /** Whether, in those zones, a query for a known name does so too if its type is not A, AAAA or PTR. */
  readonly fallsThroughUnsupported: boolean
}

export const hosts: PluginDefinition<HostsConfig> = definePlugin({
  name: 'hosts',
  summary: 'Answers names from a hosts file and from inline lines.',
  syntax: '[FILE [ZONES...]]',
  args: anyArguments,
  // The block may contain hosts entries, so `configureHosts` checks its lines itself.
  properties: undefined,
  isOnce: true,
  configure: configureHosts,
  create: createHosts,
})

function configureHosts(input: ConfigureInput): HostsConfig {
  const [directive] = input.directives
  if (directive === undefined) throw new Error('a plugin is configured only where its directive stands')
  const [file, ...zoneArgs] = directive.args
  const path = file?.text ?? '/etc/hosts'
  const inline: string[] = []
  let config: HostsConfig = {
    path: pathAtRoot(input.block.root, path),
    zones: zonesOrBlock(input, zoneArgs),
    inline: '',
    ttlSeconds: 3600,
    hasReverse: true,
    reloadMs: 5000,
    fallthrough: [],
    fallsThroughUnsupported: false,
  }
  for (const line of directive.block ?? []) {
    switch (line.name.text) {
      case 'fallthrough':
        config = { ...config, fallthrough: fallthroughZones(line) }
        continue
      case 'fallthrough_unsupported':
        config = { ...config, fallsThroughUnsupported: true }
        if (line.args.length > 0) {
          const text = line.args.at(-1)?.text
          input.fail(`Wrong argument count or unexpected line ending after '${text}'`, line.name)
        }
        continue
      case 'no_reverse':
        config = { ...config, hasReverse: false }
        continue
      case 'ttl':
        config = { ...config, ttlSeconds: ttlOf(input, line) }
        continue
      case 'reload':
        config = { ...config, reloadMs: reloadIntervalOf(input, line) }
        continue
    }
    // COMPAT: any other line is a hosts entry, but is rejected if it comes after `fallthrough`.
    if (config.fallthrough.length > 0) input.fail(`unknown property '${line.name.text}'`, line.name)
    inline.push([line.name.text, ...line.args.map((arg) => arg.text)].join(' '))
  }
  if (config.fallsThroughUnsupported && config.fallthrough.length === 0) {
    input.fail('fallthrough_unsupported requires fallthrough', directive.end)
  }
  return { ...config, inline: inline.join('\n') }
}

function ttlOf(input: ConfigureInput, line: Directive): number {
  const [token] = line.args
  // The parser accepts what Go's strconv.Atoi does. Otherwise it returns a message, which `Number` turns into NaN.
  const ttl = token === undefined ? Number.NaN : Number(parseIntegerOrError(token.text, 'Atoi'))
  if (token === undefined) input.fail('ttl needs a time in second', line.end)
  else if (Number.isNaN(ttl)) input.fail('ttl needs a number of second', line.end)
  else if (ttl <= 0 || ttl > 65535) input.fail('ttl provided is invalid', line.end)
  return ttl
}

function reloadIntervalOf(input: ConfigureInput, line: Directive): number {
  const [token, ...others] = line.args
  // For an invalid duration, the parser returns a message, which `Number` turns into NaN.
  const ms = token === undefined ? Number.NaN : Number(parseDurationOrError(token.text))
  if (token === undefined || others.length > 0)
    input.fail('reload needs a duration (zero seconds to disable)', line.end)
  else if (Number.isNaN(ms)) input.fail(`invalid duration for reload '${token.text}'`, line.end)
  else if (ms < 0) input.fail(`invalid negative duration for reload '${token.text}'`, line.end)
  return ms
}

function createHosts(config: HostsConfig, ports: DaemonPorts): Plugin {
  // `file` tracks changes to the hosts file, and its `beginLoad` returns true if the file must be read again. After a
  // failed read, `file.error` is set. So is `file.isFailing`, unless the file is missing and has never been read.
  const file = new FollowedFile()
  ports.addReloadCheck?.(() => file.isFailing)
  // Returns the file's text, or `undefined` if it has not changed since the last read or cannot be read.
  const readChanged = (): string | undefined => {
    const text = file.beginLoad(ports) ? file.read(ports, config.path) : undefined
    if (file.isFailing)
      ports.log('warning', `plugin/hosts: Failed to read the hosts file, keeping its last contents: ${file.error}`)
    return text
  }
  let tables = parseTables(readChanged() ?? '', config, ports)
  if (file.error !== undefined && !file.isFailing)
    ports.log('warning', `plugin/hosts: File does not exist: ${config.path}`)
  const listeners: (() => void)[] = []
  const poll = (): void => {
    const text = readChanged()
    if (text === undefined) return
    tables = parseTables(text, config, ports)
    for (const listener of listeners) listener()
  }
  return {
    handle: (query) => answerFrom(tables, config, query),
    // The next three members serve the server's fast path, which resends stored responses without running any plugin.
    // A later plugin's stored response may be resent only for a query that this plugin would pass on.
    ignores: (query) => answerFrom(tables, config, query).kind === 'next',
    // One stored NXDOMAIN may cover all names below `suffix` if this plugin passes them all on.
    treatsAlike(suffix) {
      if (hasZoneUnder(suffix, config.zones)) return false
      const isOutsideZones = longestZone(config.zones, suffix) === undefined
      if (isOutsideZones) return true
      return fallsThrough(config.fallthrough, suffix) && !tables.some((table) => mayHaveNamesUnder(table, suffix))
    },
    // The server subscribes in order to drop its stored responses when the file changes.
    onChange: (listener) => void listeners.push(listener),
    close: pollEvery(ports, config.reloadMs, poll),
  }
}

/**
 * Parses the file and the inline lines, and updates the metrics. The file's table comes first, as its records do in
 * answers.
 */
function parseTables(fileText: string, config: HostsConfig, ports: Ports): readonly HostsTable[] {
  const inFile = parseHosts(fileText, config.zones, config.hasReverse)
  const inline = parseHosts(config.inline, config.zones, config.hasReverse)
  ports.metrics.set('coredns_hosts_entries', [config.path], countEntries(inline) + countEntries(inFile))
  ports.log('debug', `plugin/hosts: Parsed hosts file into ${countEntries(inFile)} entries`)
  ports.metrics.set('coredns_hosts_reload_timestamp_seconds', [], (ports.wallMs?.() ?? ports.nowMs()) / 1000)
  return [inFile, inline]
}

function answerFrom(tables: readonly HostsTable[], config: HostsConfig, query: Query): Outcome {
  const name = foldName(query.name)
  const { ttlSeconds } = config
  if (query.type === rrType.PTR) {
    const targets = tables.flatMap(({ names }) => names.get(name) ?? [])
    // COMPAT: PTR queries are answered regardless of the plugin's zones, and unknown ones always fall through (CoreDNS
    // plugin/hosts).
    if (targets.length === 0) return next
    return replied(authoritativeReply(targets.map((target) => nameRecord(name, rrType.PTR, ttlSeconds, target))))
  }
  if (longestZone(config.zones, name) === undefined) return next
  const addresses = { v4: addressesOf(tables, 'v4', name), v6: addressesOf(tables, 'v6', name) }
  if (addresses.v4.length === 0 && addresses.v6.length === 0) {
    // Without `fallthrough`, an unknown name gets SERVFAIL, because the plugin has no SOA for an NXDOMAIN.
    return fallsThrough(config.fallthrough, name) ? next : failed(rcode.SERVFAIL)
  }
  const isAddressType = query.type === rrType.A || query.type === rrType.AAAA
  if (!isAddressType && config.fallsThroughUnsupported && fallsThrough(config.fallthrough, name)) return next
  // COMPAT: a query for another type of a known name gets an empty NOERROR without a SOA.
  if (!isAddressType) return replied(authoritativeReply([]))
  const wanted = query.type === rrType.A ? addresses.v4 : addresses.v6
  return replied(authoritativeReply(wanted.map((address) => addressRecord(name, ttlSeconds, address))))
}
