// From objects to one text that iptables-restore or nft loads, through the steps that kube-proxy-ts takes.

import {
  type ClusterSnapshot,
  type IpFamily,
  type ObjectSource,
  objectKey,
  type Problem,
  parseCidr,
  quoteFound,
  snapshotOf,
} from '@kubewire/kube-model'
import { readObjects } from '@kubewire/kube-model/internal/input'
import { buildNftTable } from './nftables/build-table.ts'
import { isNftRuleset } from './nftables/parse-ruleset.ts'
import { planNftReload } from './nftables/plan-reload.ts'
import { buildRuleset } from './one-ruleset.ts'
import { planRestore } from './plan/plan.ts'
import { printStep } from './plan/print-step.ts'
import type { LocalDetector } from './proxy/local-traffic.ts'
import { sliceServiceKey } from './proxy/merge-slices.ts'
import { type ProxyOptions, proxyOptions } from './proxy/options.ts'
import type { PortView } from './proxy/sections/section.ts'
import type { ServicePortFacts } from './proxy/service-port.ts'
import { parseSave } from './text/parse-save.ts'
import { unprintedTables } from './text/unprinted-tables.ts'

/** The options of `generateRules`. The default `family` is 4; the others have kube-proxy's defaults. */
export interface GenerateRulesOptions extends Partial<ProxyOptions> {
  /** The default is `iptables`. */
  readonly mode?: 'iptables' | 'nftables'
  /** Makes up the cluster IPs and endpoints that manifests lack. Such a result is not for real traffic. */
  readonly isPreview?: boolean
  /** The Pod network, such as `10.244.0.0/16`. Traffic to a cluster IP from outside it is masqueraded. */
  readonly clusterCidr?: string
  /**
   * The output of `iptables-save`, or in nftables mode of `nft list ruleset`. The text then holds only what differs.
   * Without it, a second load repeats the jumps and leaves unused chains behind, or in nftables mode forgets session
   * affinity.
   */
  readonly installed?: string
}

/** Rules that are ready to load. */
export interface GeneratedRules {
  /** The standard input for `command`. It is empty if `installed` needs no change. */
  readonly text: string
  /** The program and its arguments. With these, the rules of other programs stay. */
  readonly command: readonly [program: string, ...args: string[]]
  /** What got no rule or no endpoint, and why. */
  readonly problems: readonly Problem[]
}

/**
 * Generates kube-proxy's rules for Services and EndpointSlices, with the jumps that lead to them.
 *
 * @throws Error for an invalid option. An invalid object is a problem.
 * @example
 * ```ts
 * import { execFileSync } from 'node:child_process'
 * import { readFileSync } from 'node:fs'
 * import { generateRules } from '@kubewire/iptables-gen'
 *
 * const installed = execFileSync('iptables-save', { encoding: 'utf8' })
 * const { text, command } = generateRules(readFileSync('cluster.yaml', 'utf8'), { nodeName: 'node-1', installed })
 * execFileSync(command[0], command.slice(1), { input: text })
 * ```
 */
export function generateRules(objects: ObjectSource, options: GenerateRulesOptions = {}): GeneratedRules {
  const { mode = 'iptables', clusterCidr, installed = '', family = 4, nodeName = '', ...rest } = options
  if (mode !== 'iptables' && mode !== 'nftables')
    throw new Error(`expected iptables or nftables as mode, got ${quoteFound(mode)}`)
  if (family !== 4 && family !== 6) throw new Error(`expected the number 4 or 6 as family, got ${quoteFound(family)}`)
  const proxy = proxyOptions({
    family,
    nodeName,
    ...(clusterCidr && { detector: podNetwork(clusterCidr, family) }),
    ...rest,
  })
  const input = readObjects(objects, options, (key) => key === 'loadBalancerSourceRanges')
  const snapshot = snapshotOf(input.objects)
  const built = buildRuleset(snapshot, proxy)
  const problems = [
    ...input.problems,
    ...built.problems,
    ...missingEndpoints(built.ports, snapshot, proxy),
    ...rangesOfOtherFamily(built.ports, snapshot, family),
  ]

  if (mode === 'nftables') {
    const serviceCidrs = [...snapshot.serviceCidrs]
      .flatMap(({ spec }) => spec?.cidrs ?? [])
      .flatMap((text) => parseCidr(text) ?? [])
      .filter((cidr) => cidr.family === family)
    const text = planNftReload(installed, buildNftTable(built.ports, { ...proxy, serviceCidrs }))
    const isOtherFormat = installed.trim() !== '' && !isNftRuleset(installed)
    if (isOtherFormat) problems.push(...forgottenAffinity(built.ports))
    return { text, command: ['nft', '-f', '-'], problems }
  }

  const unprinted = unprintedTables(installed).find((table) => table === 'nat' || table === 'filter')
  if (unprinted !== undefined) throw new Error(`installed lacks the table ${unprinted}: iptables-save cannot print it`)
  const saved = parseSave(installed, { family })
  // The plan for iptables-legacy is a single transaction, which iptables-nft loads too.
  const planned = planRestore(saved.value, built.ruleset, { backend: 'legacy' }).map(printStep).join('')
  // New chains are planned by estimate, so a table may turn out to need nothing.
  const text = planned.replaceAll(/^\*\w+\nCOMMIT\n/gm, '')
  const program = family === 4 ? 'iptables-restore' : 'ip6tables-restore'
  return { text, command: [program, '--noflush', '--wait'], problems: [...problems, ...saved.problems] }
}

function podNetwork(text: string, family: IpFamily): LocalDetector {
  const cidr = parseCidr(text)
  if (cidr?.family !== family) throw new Error(`expected an IPv${family} CIDR as clusterCidr, got ${quoteFound(text)}`)
  return { kind: 'cidr', cidr }
}

/** The Services that get no endpoint because the caller left something out. */
function missingEndpoints(ports: readonly PortView[], snapshot: ClusterSnapshot, options: ProxyOptions): Problem[] {
  const withSlices = new Set([...snapshot.endpointSlices].map((slice) => sliceServiceKey(slice, options.family)))
  return [...byService(ports)].flatMap(([key, { service, isInternalLocal, isExternalLocal }]): Problem[] => {
    const warning = { code: 'IPT_SERVICE_NO_ENDPOINTS', severity: 'warning', object: service, path: '' } as const
    if (!withSlices.has(key)) {
      const message = `pass its IPv${options.family} EndpointSlices too, labelled kubernetes.io/service-name=${service.name}`
      return [{ ...warning, message, fallback: 'connections are rejected' }]
    }
    if (options.nodeName !== '' || !(isInternalLocal || isExternalLocal)) return []
    return [
      {
        ...warning,
        message: 'its Local traffic policy needs the option nodeName',
        fallback: 'that traffic is dropped',
      },
    ]
  })
}

/** COMPAT: kube-proxy ignores the ranges of the other family, and takes an empty list for no restriction. */
function rangesOfOtherFamily(ports: readonly PortView[], { services }: ClusterSnapshot, family: IpFamily): Problem[] {
  return [...byService(ports).values()].flatMap(({ service, vips, sourceRanges }): Problem | [] => {
    const ranges = services.get(service.name, service.namespace)?.spec?.loadBalancerSourceRanges ?? []
    const hasOwnFamily = ranges.some((text) => text.includes(':') === (family === 6))
    if (vips.length === 0 || sourceRanges.length > 0 || ranges.length === 0 || hasOwnFamily) return []
    return {
      code: 'IPT_SOURCE_RANGE',
      severity: 'warning',
      object: service,
      path: 'spec.loadBalancerSourceRanges',
      message: `none of the ranges is IPv${family}`,
      fallback: `every IPv${family} client is admitted, as by kube-proxy`,
    }
  })
}

function forgottenAffinity(ports: readonly PortView[]): Problem[] {
  return [...byService(ports).values()]
    .filter(({ affinitySeconds }) => affinitySeconds !== undefined)
    .map(({ service }) => ({
      code: 'IPT_INSTALLED_FORMAT',
      severity: 'warning',
      object: service,
      path: 'spec.sessionAffinity',
      message: 'expected the output of nft list ruleset as the option installed',
      fallback: 'the table is replaced, and clients may change their endpoint',
    }))
}

/** The facts of one port of each Service. */
function byService(ports: readonly PortView[]): ReadonlyMap<string, ServicePortFacts> {
  return new Map(ports.map(({ facts }) => [objectKey(facts.namespace, facts.serviceName), facts]))
}
