// Finds the edits of Corefiles that need review: all but those that tune a server or add a name.

import { type ClusterSnapshot, deepEqual } from '@kubewire/kube-model'
import { clusterZoneOf, kubeadmCorefile } from '../../cluster/corefile.ts'
import type { Input } from '../../input/input.ts'
import { significantLines } from '../fields/dns-effects.ts'
import { printPaths, titledListLines } from './compare-digests.ts'
import { nameWithoutKustomizeHash } from './known-proxies.ts'

/** The plugins, and their options as `PLUGIN.OPTION`, that may be added, edited and removed. */
export const tuningDirectives: readonly string[] = [
  ...['cache', 'log', 'errors', 'prometheus', 'loop', 'reload', 'loadbalance', 'health.lameduck', 'kubernetes.ttl'],
  ...[
    'hosts.ttl',
    'hosts.reload',
    'forward.max_concurrent',
    'forward.health_check',
    'forward.expire',
    'forward.policy',
  ],
]

/** The plugins that a new server block may have, if its zones do not overlap the cluster domain. */
export const newZonePlugins: readonly string[] = ['forward', 'hosts', 'file', 'template', 'rewrite']

/** The lines that may be added to any server block, but not edited or removed. */
export const harmlessAdditions: readonly { readonly addition: string; readonly pattern: RegExp }[] = [
  { addition: '`health` or `ready`', pattern: /^(?:health|ready)\b/ },
  { addition: 'A `rewrite name` of one exact name', pattern: /^rewrite (?:stop |continue )?name (?:exact )?\S+ \S+$/ },
  {
    addition: 'An address with its names in `hosts`, or a whole `hosts` block with `fallthrough`',
    pattern: /^(?:hosts.*\n)?(?:[\d.]+|[\da-f]*:[\da-f:]+) .*$|^hosts\nfallthrough$/,
  },
]

interface Line {
  /** The addresses of the enclosing server block. Empty outside one, as in a file that a server block imports. */
  readonly server: string
  readonly plugin: string
  /** The line, after those that open the blocks around it. */
  readonly path: string
}

/** Returns a report line that names each file and plugin with an edit that is not harmless. */
export function describeCorefileEdits([before, after]: readonly [Input, Input]): readonly string[] {
  const [oldFiles, newFiles] = [corefilesOf(before.snapshot), corefilesOf(after.snapshot)]
  const names = [...new Set([...oldFiles.keys(), ...newFiles.keys()])].sort().flatMap((name) => {
    // Without its ConfigMap, the cluster DNS is taken to have kubeadm's Corefile.
    const fallback = /kube-system\/(?:rke2-\S+)?coredns Corefile$/.test(name) ? kubeadmCorefile : ''
    const plugins = pluginsToReview(name, oldFiles.get(name) ?? fallback, newFiles.get(name) ?? fallback)
    return plugins.length === 0 ? [] : `${name} (changed) [${printPaths(plugins)}]`
  })
  return titledListLines('Corefile lines that differ', names)
}

/** Returns each key of the ConfigMaps that have a Corefile, and of `coredns-custom`, which AKS and k3s import. */
function corefilesOf({ configMaps }: ClusterSnapshot): ReadonlyMap<string, string> {
  return new Map(
    [...configMaps]
      .filter(({ metadata, data }) => data?.['Corefile'] !== undefined || metadata?.name === 'coredns-custom')
      .flatMap((one) =>
        Object.entries(one.data ?? {}).map(([key, text]) => [`${nameWithoutKustomizeHash(one)} ${key}`, String(text)]),
      ),
  )
}

function pluginsToReview(fileName: string, oldText: string, newText: string): readonly string[] {
  const [oldLines, newLines] = [readLines(fileName, oldText), readLines(fileName, newText)]
  const idOf = ({ server, path }: Line): string => `${server}\n${path}`
  const [oldIds, newIds] = [new Set(oldLines.map(idOf)), new Set(newLines.map(idOf))]
  const oldServers = new Set(oldLines.map(({ server }) => server))
  const clusterZone = clusterZoneOf({ fileName, text: oldText })
  const isHarmlessAddition = (line: Line): boolean => {
    const { server, plugin, path } = line
    if (oldIds.has(idOf(line))) return false
    if (!oldServers.has(server) && hasOnlyOtherZones(server, clusterZone))
      return plugin === serverBlock || newZonePlugins.includes(plugin)
    if (path === 'hosts') return newIds.has(`${idOf(line)}\nfallthrough`)
    return harmlessAdditions.some(({ pattern }) => pattern.test(path))
  }
  // CoreDNS runs plugins in a fixed order, but tries the rules of one plugin, such as `rewrite`, as they are written.
  const groupOf = ({ server, plugin, path }: Line): string =>
    [server, plugin, plugin === 'kubernetes' || plugin === 'hosts' ? path : ''].join('\n')
  const oldGroups = Map.groupBy(oldLines, groupOf)
  const newGroups = Map.groupBy(
    newLines.filter((line) => !isHarmlessAddition(line)),
    groupOf,
  )
  const edited = [...oldLines, ...[...newGroups.values()].flat()].filter(
    (line) => !deepEqual(oldGroups.get(groupOf(line)), newGroups.get(groupOf(line))),
  )
  return [...new Set(edited.map(({ plugin }) => plugin))]
}

function hasOnlyOtherZones(server: string, clusterZone: string): boolean {
  const overlaps = (zone: string): boolean =>
    `.${zone}.`.endsWith(`.${clusterZone}`) || clusterZone.endsWith(`.${zone}.`)
  return server.split(' ').every((zone) => /^\w[\w.-]*$/.test(zone) && !overlaps(zone))
}

const serverBlock = 'server block'

/** Returns the lines other than tuning. `parseCorefile` would drop the imports and variables that it cannot resolve. */
function readLines(fileName: string, text: string): readonly Line[] {
  const lines = significantLines(text)
  // With a brace in another place, a line's block is not certain.
  if (lines.some((line) => line !== '}' && /(?:^| )(?:\{ |\}(?: |$))/.test(line)))
    return [{ server: '', plugin: 'content', path: lines.join('\n') }]
  const open = /(?: Corefile|\.server)$/.test(fileName) ? [] : ['']
  return lines.flatMap((line): readonly Line[] => {
    if (line === '}') return open.pop() === undefined ? [{ server: '', plugin: line, path: line }] : []
    const opensBlock = /(?:^| )\{$/.test(line)
    const words = opensBlock ? line.slice(0, -1).trim() : line
    const [addresses = '', ...blocks] = open.length === 0 && !opensBlock ? ['', words] : [...open, words]
    if (opensBlock) open.push(words)
    const server = addresses.toLowerCase().replaceAll(/dns:\/\/|(?<=\w)\.(?![\w])|:53\b/g, '')
    const [plugin = serverBlock, option] = blocks.map((one) => one.split(' ')[0])
    const isTuning = tuningDirectives.includes(plugin) || tuningDirectives.includes(`${plugin}.${option}`)
    return isTuning ? [] : [{ server, plugin, path: blocks.join('\n') }]
  })
}
