// The flags of the commands that simulate kube-proxy, which select the node and the KubeProxyConfiguration.

import type { ProxySettings } from '@kubewire/analysis'
import { checkConfiguration, parseConfiguration, withDefaults } from '@kubewire/iptables-gen/config'
import { nftLayouts } from '@kubewire/iptables-gen/internal'
import type { ConfigMap } from '@kubewire/kube-model'
import { printProblem } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { InputError, UsageError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'
import { readFileOrStdin } from './read-text.ts'

/** Returns the validated value of `--proxy-mode-override`, or `undefined` without that flag. */
export function modeOverrideOf(values: {
  readonly 'proxy-mode-override'?: string
}): 'iptables' | 'nftables' | undefined {
  const mode = values['proxy-mode-override'] || undefined
  if (mode === undefined || mode === 'iptables' || mode === 'nftables') return mode
  throw new UsageError(`expected --proxy-mode-override iptables or nftables, found ${JSON.stringify(mode)}`)
}

/** The flags of every proxy command. */
export const proxyFlags = {
  node: {
    kind: 'string',
    default: '',
    help: 'node to generate rules for; default: the node of --from or --to in explain, else the first Node',
  },
  'cluster-cidr': {
    kind: 'list',
    default: [],
    help: "Pod CIDRs, whose traffic is not masqueraded; default: the node's podCIDRs",
  },
  'masquerade-all': { kind: 'bool', default: false, help: 'masquerade everything sent to a cluster IP' },
  config: {
    kind: 'string',
    default: '',
    help: 'KubeProxyConfiguration file, or the kube-proxy ConfigMap that holds it',
  },
  'proxy-mode-override': {
    kind: 'string',
    default: '',
    help: 'iptables or nftables, instead of the mode of --config',
  },
} as const

/** The flag that selects how generated nftables rules are arranged in chains and maps. */
export const nftablesLayoutFlags = {
  'nftables-layout': {
    kind: 'string',
    default: '',
    help: 'use nftables mode with this table layout: kube-proxy or flat',
  },
} as const

/** The values of `proxyFlags` and `nftablesLayoutFlags`. */
interface ProxyFlagValues {
  readonly config: string
  readonly 'proxy-mode-override'?: string
  readonly 'nftables-layout'?: string
  readonly node: string
  readonly 'cluster-cidr': readonly string[]
  readonly 'masquerade-all': boolean
}

/**
 * Returns the settings of the simulated kube-proxy: the flag values, and the parsed `--config` file if there is one.
 * `--node` replaces the file's `hostnameOverride`, and `--proxy-mode-override` replaces its `mode`.
 *
 * @throws UsageError when a flag is invalid
 * @throws InputError when the file is invalid, selects ipvs mode, or conflicts with `--nftables-layout`
 */
export async function readProxySettings(values: ProxyFlagValues, output: Output): Promise<ProxySettings> {
  const layout = values['nftables-layout']
  const nftablesLayout = nftLayouts.find((name) => name === layout)
  if (layout && nftablesLayout === undefined)
    throw new UsageError(`expected --nftables-layout ${nftLayouts.join(' or ')}, found ${JSON.stringify(layout)}`)
  const settings = {
    ...(nftablesLayout && { nftablesLayout }),
    node: values.node,
    clusterCidrs: values['cluster-cidr'],
    masqueradeAll: values['masquerade-all'],
  }
  const mode = modeOverrideOf(values)
  if (mode !== undefined && values.config === '') throw new UsageError('--proxy-mode-override needs --config')
  if (values.config === '') return settings
  const fileText = await readFileOrStdin(values.config, output)
  const parsed = parseConfiguration(extractProxyConfiguration(fileText, values.config), values.config)
  // `parsed.values` maps each field to its value, and is `undefined` if the file could not be parsed.
  const configuration =
    parsed.values && withDefaults(mode ? new Map([...parsed.values, ['mode', mode]]) : parsed.values)
  const errors = configuration === undefined ? parsed.problems : checkConfiguration(configuration)
  if (configuration === undefined || errors.length > 0) throw new InputError(errors.map(printProblem).join('; '))
  if (configuration.mode === 'ipvs')
    throw new InputError(
      `${values.config}: mode ipvs is not supported; use iptables or nftables, for example with --proxy-mode-override`,
    )
  if (layout && configuration.mode !== 'nftables')
    throw new InputError(`${values.config}: --nftables-layout needs mode nftables, found ${configuration.mode}`)
  // The configuration is usable, so the parser's remaining problems are only printed.
  reportProblems(output, parsed.problems)
  return { ...settings, node: values.node || configuration.hostnameOverride, configuration }
}

/**
 * Returns the KubeProxyConfiguration inside a ConfigMap manifest, or `text` itself if it contains no ConfigMap.
 *
 * @throws InputError when there are ConfigMaps, but none holds a KubeProxyConfiguration
 */
function extractProxyConfiguration(text: string, fileName: string): string {
  const configMaps = parseManifests(text, '').objects.filter(
    (object): object is ConfigMap => object.kind === 'ConfigMap',
  )
  const entries = configMaps.flatMap(({ data }) => Object.values(data ?? {}))
  const found = entries.find((entry) => String(entry).includes('KubeProxyConfiguration'))
  if (found !== undefined) return found
  if (configMaps.length === 0) return text
  throw new InputError(
    `${fileName}: the ConfigMap holds no KubeProxyConfiguration; pass the one that does (kube-proxy-config on EKS), or leave out --config`,
  )
}
