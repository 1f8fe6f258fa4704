// The `file` plugin: answers from the zone files that the Corefile names, and reloads them when they change.

import { oneOrMoreArguments } from '../../chain/arity.ts'
import type { DaemonPorts } from '../../chain/daemon-ports.ts'
import type { Plugin } from '../../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Name } from '../../message/name.ts'
import { drop } from '../../message/outcome.ts'
import { opcode } from '../../message/record-types.ts'
import { pollEvery } from '../shared/poll-every.ts'
import { fallthroughZones, pathAtRoot, zonesOrBlock } from '../shared/zone-arguments.ts'
import { createSerialAnnouncer } from './announce-serials.ts'
import {
  defaultReloadMs,
  loadZone,
  reloadInterval,
  type ServedZone,
  servedZone,
  serveZones,
  type ZoneSource,
  zoneFileProperties,
} from './served-zones.ts'

/** The combined settings of all `file` directives in a server block. */
export interface FileConfig {
  readonly sources: readonly (ZoneSource & { readonly zones: readonly Name[] })[]
  readonly fallthrough: readonly Name[]
}

export const file: PluginDefinition<FileConfig> = definePlugin({
  name: 'file',
  summary: 'Answers names from RFC 1035 zone files.',
  syntax: 'FILE [ZONES...]',
  args: oneOrMoreArguments,
  properties: {
    ...zoneFileProperties,
    // `min` and `max` bound the number of arguments. A `max` of 99 is in effect no limit.
    reload_by_mtime: {
      min: 0,
      max: 99,
      syntax: '',
      summary: 'Reloads a modified file even if its SOA serial is unchanged.',
    },
    fallthrough: {
      min: 0,
      max: 99,
      syntax: '[ZONES...]',
      summary: 'Passes names that do not exist to the next plugin.',
    },
  },
  configure: configureFile,
  create: (config, ports) => createFile(config, ports),
})

function configureFile(input: ConfigureInput): FileConfig {
  // COMPAT: the reload settings of one `file` directive carry over to the later ones in the server block, and the
  // last `fallthrough` line applies to all `file` directives.
  let reloadMs = defaultReloadMs
  let reloadsByMtime = false
  let fallthrough: readonly Name[] = []
  const sources = input.directives.map(({ args, block = [] }) => {
    const [path, ...zones] = args
    reloadMs = reloadInterval(input, block, reloadMs)
    reloadsByMtime ||= block.some(({ name }) => name.text === 'reload_by_mtime')
    for (const line of block) if (line.name.text === 'fallthrough') fallthrough = fallthroughZones(line)
    const source = { path: pathAtRoot(input.block.root, path?.text ?? ''), reloadMs, reloadsByMtime }
    return { ...source, zones: zonesOrBlock(input, zones) }
  })
  return { sources, fallthrough }
}

function createFile({ sources, fallthrough }: FileConfig, ports: DaemonPorts): Plugin {
  const zones = new Map<Name, ServedZone>()
  for (const source of sources) {
    for (const zone of source.zones) zones.set(zone, servedZone(source))
  }
  // Loads each zone whose file is new or has changed. The result has an error message or `undefined` for each zone.
  const load = (): (string | undefined)[] => [...zones].map(([name, zone]) => loadZone(name, zone, ports))
  const startError = load().find((error) => error !== undefined)
  ports.addReloadCheck?.(() => [...zones.values()].some(({ file }) => file.isFailing))
  // One timer polls all zones, even those with `reload 0`, at the shortest interval above 0. If there is no such
  // interval, `Math.min` returns infinity, for which `pollEvery` starts no timer.
  const reloadMs = Math.min(...sources.map((source) => source.reloadMs).filter((ms) => ms > 0))
  const { join, announceChanges } = createSerialAnnouncer(zones)
  const poll = (): void => {
    for (const error of load()) if (error !== undefined) ports.log('error', `plugin/file: ${error}`)
    announceChanges()
  }
  const served = serveZones(zones, { fallthrough })
  return {
    ...served,
    join,
    handle(query, context) {
      const outcome = served.handle?.(query, context)
      // `handle` is optional in the `Plugin` type, but `serveZones` always defines it.
      if (outcome === undefined) return drop
      const isReply = !(outcome instanceof Promise) && outcome.kind === 'reply'
      // Discard the reply to a NOTIFY, as CoreDNS's file plugin does: NOTIFY is for secondary zones, which are not
      // supported. Failures, and outcomes that are still pending, are passed on unchanged.
      return isReply && query.opcode === opcode.NOTIFY ? drop : outcome
    },
    startError,
    // `pollEvery` starts the timer and returns the function that stops it.
    close: pollEvery(ports, reloadMs, poll),
  }
}
