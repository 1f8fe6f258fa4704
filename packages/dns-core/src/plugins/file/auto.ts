// The `auto` plugin: serves each file in a directory whose name matches a pattern as a zone, and rescans the directory
// periodically (CoreDNS plugin/auto). By default, the file `db.example.org` becomes the zone `example.org`.
// `Ports` is the interface through which plugins do I/O, such as reading files and logging.

import { anyArguments } from '../../chain/arity.ts'
import type { DaemonPorts } from '../../chain/daemon-ports.ts'
import type { Plugin } from '../../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import type { DirectiveToken } from '../../corefile/directive.ts'
import { parseZones } from '../../corefile/zones.ts'
import { compileGoRegexp, fillGroups, type GoRegexp, mustCompile } from '../../go/regexp/go-regexp.ts'
import { isUnder, type Name } from '../../message/name.ts'
import { pollEvery } from '../shared/poll-every.ts'
import { pathAtRoot, zonesOrBlock } from '../shared/zone-arguments.ts'
import { createSerialAnnouncer } from './announce-serials.ts'
import {
  defaultReloadMs,
  loadZone,
  reloadInterval,
  type ServedZone,
  servedZone,
  serveZones,
  zoneFileProperties,
} from './served-zones.ts'

interface AutoConfig {
  /** Only zones at or below these names are served. */
  readonly zones: readonly Name[]
  readonly directory: string
  readonly pattern: GoRegexp
  /** The template of the zone name, in which `{1}` is the pattern's first group. */
  readonly template: string
  readonly reloadMs: number
}

const defaultPattern = 'db\\.(.*)'
const defaultTemplate = '{1}'

export const auto: PluginDefinition<AutoConfig> = definePlugin({
  name: 'auto',
  summary: 'Answers names from the zone files of a directory.',
  syntax: '[ZONES...]',
  args: anyArguments,
  properties: {
    directory: { min: 1, max: 3, syntax: 'DIR [REGEXP ORIGIN_TEMPLATE]', summary: 'Where the zone files are.' },
    ...zoneFileProperties,
  },
  configure: configureAuto,
  create: (config, ports) => createAuto(config, ports),
})

function configureAuto(input: ConfigureInput): AutoConfig {
  // COMPAT: with several directives, the zones come from the last one, and later properties override earlier ones.
  const directive = input.directives[input.directives.length - 1]
  const lines = input.directives.flatMap(({ block = [] }) => block)
  const line = lines.filter(({ name }) => name.text === 'directory').pop()
  const [directory, expression, template] = line?.args ?? []
  // In `directory DIR [REGEXP ORIGIN_TEMPLATE]`, the last two arguments must be given together.
  if (line?.args.length === 2)
    input.fail(`Wrong argument count or unexpected line ending after '${expression?.text}'`, line.end)
  return {
    zones: zonesOrBlock(input, directive?.args ?? []),
    directory: pathAtRoot(input.block.root, directory?.text ?? ''),
    pattern: expression === undefined ? mustCompile(defaultPattern) : patternOf(input, expression),
    template: template?.text ?? defaultTemplate,
    reloadMs: reloadInterval(input, lines, defaultReloadMs),
  }
}

/** Compiles REGEXP, which has Go's syntax as in CoreDNS. If it does not compile, reports that and uses the default. */
function patternOf(input: ConfigureInput, token: DirectiveToken): GoRegexp {
  const pattern = compileGoRegexp(token.text)
  if ('error' in pattern) {
    input.failPlain(pattern.error)
    return mustCompile(defaultPattern)
  }
  if (pattern.groupCount === 0) input.fail('Need at least one sub expression', token)
  return pattern
}

function createAuto(config: AutoConfig, ports: DaemonPorts): Plugin {
  const { directory, reloadMs } = config
  const zones = new Map<Name, ServedZone>()
  const { join, announceChanges } = createSerialAnnouncer(zones)
  let isListingFailing = false
  ports.addReloadCheck?.(() => isListingFailing || [...zones.values()].some(({ file }) => file.isFailing))
  const scan = (): void => {
    const pathsByZone = listZoneFiles(config, ports)
    const listingError = ports.fileError?.(directory)
    // A missing directory counts as empty. Any other listing error is logged.
    isListingFailing = listingError !== undefined && !listingError.isAbsent
    if (isListingFailing) {
      ports.metrics.add('coredns_reload_failed_total', [])
      ports.log('warning', `plugin/auto: Failed to list the zone files, keeping the zones: ${listingError?.message}`)
    }
    for (const [name, { source }] of zones) {
      // Keep a zone whose file was not listed, unless the file is known to be gone.
      if (!pathsByZone.has(name) && !isAbsent(source.path, ports)) pathsByZone.set(name, source.path)
      if (pathsByZone.has(name)) continue
      zones.delete(name)
      ports.log('info', `plugin/auto: Deleting zone \`${name}'`)
    }
    for (const [name, path] of pathsByZone) load(name, path)
    announceChanges()
  }
  // Reloads a zone that is already served from this file, or else adds it.
  const load = (name: Name, path: string): void => {
    const current = zones.get(name)
    const isSameFile = current?.source.path === path
    // With `reloadsByMtime: false`, a modified file takes effect only if its SOA serial has changed.
    const zone = isSameFile ? current : servedZone({ path, reloadMs, reloadsByMtime: false })
    const error = loadZone(name, zone, ports)
    if (error !== undefined) ports.log('warning', `plugin/auto: Parse zone \`${name}': ${error}`)
    // `loadZone` updates `zone.data` only on success, so a zone that is already served keeps its last valid data, and a
    // new file that fails to load has none and is not added.
    if (isSameFile || zone.data === undefined) return
    zones.set(name, zone)
    ports.log('info', `plugin/auto: Inserting zone \`${name}' from: ${path}`)
  }
  scan()
  return {
    ...serveZones(zones, { fallthrough: [], allowedZones: config.zones }),
    join,
    close: pollEvery(ports, reloadMs, scan),
  }
}

/** Returns the path of each zone's file. If several files give the same zone name, the first in name order wins. */
function listZoneFiles(config: AutoConfig, ports: Ports): Map<Name, string> {
  const pathsByZone = new Map<Name, string>()
  for (const fileName of [...ports.listDirectory(config.directory)].sort()) {
    const name = zoneNameOf(fileName, config)
    if (name !== undefined && !pathsByZone.has(name)) pathsByZone.set(name, `${config.directory}/${fileName}`)
  }
  return pathsByZone
}

/** Reports whether a file is really gone. A file is also missing from the listing while its directory is unreadable. */
function isAbsent(path: string, ports: Ports): boolean {
  // If the I/O implementation cannot say why a read failed, trust the listing.
  if (ports.fileError === undefined) return true
  // `fileError` describes the last read of a path, so the file is read first.
  return ports.readFile(path) === undefined && ports.fileError(path)?.isAbsent === true
}

/**
 * Returns the zone name for a file, or `undefined` if the file name does not match or the zone is outside the plugin's
 * zones.
 */
function zoneNameOf(path: string, { pattern, template, zones }: AutoConfig): Name | undefined {
  const match = pattern.exec(path.slice(path.lastIndexOf('/') + 1))
  if (match === undefined) return undefined
  const [name] = parseZones(fillGroups(template, match)) ?? []
  return name !== undefined && zones.some((zone) => isUnder(zone, name)) ? name : undefined
}
