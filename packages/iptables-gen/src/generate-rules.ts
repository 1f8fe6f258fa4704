// `generateRules`, the main entry point of this package. It turns Services and EndpointSlices into text that
// iptables-restore or nft can load, with the same builders and planners that the daemon, kube-proxy-ts, uses.

import {
  type Cidr,
  type ClusterSnapshot,
  deepEqual,
  type IpFamily,
  type ObjectSource,
  type Problem,
  parseCidr,
  quoteFound,
} from '@kubewire/kube-model'
import { copyKnownOptions, misspeltOptionWarnings, type Optional } from '@kubewire/kube-model/internal'
import {
  addWarningsAndPositions,
  indexObjects,
  type ReadObjectsResult,
  readObjects,
} from '@kubewire/kube-model/internal/input'
import { missingClusterIpProblems } from './build-ruleset-once.ts'
import { isNftRuleset } from './nftables/parse-ruleset.ts'
import type { BuiltRuleset } from './proxy/build-ruleset.ts'
import type { LocalDetector } from './proxy/local-traffic.ts'
import { nodePortAddresses } from './proxy/node-addresses.ts'
import { type ProxyOptions, proxyOptions } from './proxy/options.ts'
import { createRulesEngine, type RulesEngine } from './rules-engine.ts'
import {
  findSourceRangeProblems,
  lostAffinityWarnings,
  missingEndpointWarnings,
  sourceRangeFamilyWarnings,
} from './service-warnings.ts'

/** The options of `generateRules`. The default `family` is 4; the others have kube-proxy's defaults. */
export interface GenerateRulesOptions extends Optional<ProxyOptions> {
  /** The proxy mode, which decides whether the text is for iptables-restore or nft. The default is `iptables`. */
  readonly mode?: 'iptables' | 'nftables' | undefined
  /**
   * Invents the cluster IPs and endpoints that manifests lack. Do not use the result for real traffic. The default is
   * false.
   */
  readonly isPreview?: boolean | undefined
  /**
   * The Pod network, such as `10.244.0.0/16`. If set, traffic to a cluster IP from outside this range is masqueraded.
   */
  readonly clusterCidr?: string | undefined
  /**
   * The rules that are already loaded: the output of `iptables-save`, or of `nft list ruleset` in nftables mode. The
   * generated text then contains only the difference. Without this option, a second load in iptables mode duplicates
   * the jumps from built-in chains and leaves unused chains behind. In nftables mode, it resets session affinity.
   */
  readonly installed?: string | undefined
  /**
   * An earlier result of `generateRules`, whose work is reused. Objects are compared by identity, so replace a changed
   * object instead of mutating it, as an informer does.
   */
  readonly previous?: GeneratedRules | undefined
}

/** The result of `generateRules`. To load the rules, run `command` with `text` as its standard input. */
export interface GeneratedRules {
  /** The standard input for `command`. It is empty if `installed` needs no change. */
  readonly text: string
  /** The program that loads `text`, and its arguments. It leaves the rules of other programs in place. */
  readonly command: readonly [program: string, ...args: string[]]
  /** Errors and warnings about the input, such as a Service that got no rules or no endpoints. */
  readonly problems: readonly Problem[]
}

const optionNames: readonly string[] =
  `mode isPreview clusterCidr installed previous family nodeName zone nodeIp masqueradeBit masqueradeAll detector layout
  nodePortAddresses localhostNodePorts dropsInvalid nfacct allowsExternalIps largeClusterEndpoints digest`.split(/\s+/)

/** The parsed input and the engine behind each result, for reuse when the result is passed as `previous`. */
const stateByResult = new WeakMap<GeneratedRules, { readonly input: ReadObjectsResult; readonly engine: RulesEngine }>()

/**
 * Generates kube-proxy's rules for Services and EndpointSlices, including the jumps from the built-in chains. It does
 * not load them.
 *
 * @throws Error if an option is invalid, or an informer has not synced. Invalid objects are reported in `problems` instead.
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
  // `isPreview` is not handled here. `readObjects`, below, reads it from `options`.
  const {
    mode = 'iptables',
    clusterCidr,
    installed = '',
    family = 4,
    nodeName = '',
    previous,
    ...otherOptions
  } = options
  if (mode !== 'iptables' && mode !== 'nftables')
    throw new Error(`expected iptables or nftables as mode, got ${quoteFound(mode)}`)
  if (family !== 4 && family !== 6) throw new Error(`expected the number 4 or 6 as family, got ${quoteFound(family)}`)
  // kube-proxy's default in nftables mode is `primary`, which selects all addresses if the node's IP is unknown.
  const nodeIps = options.nodeIp?.family === family ? [options.nodeIp] : []
  const resolvedOptions = proxyOptions({
    family,
    nodeName,
    ...(mode === 'nftables' && {
      nodePortAddresses: nodePortAddresses(['primary'], family, nodeIps, nodeIps).addresses,
    }),
    ...(clusterCidr && { detector: parseClusterCidrDetector(clusterCidr, family) }),
    ...copyKnownOptions(otherOptions, optionNames),
  })
  const previousRun = previous && stateByResult.get(previous)
  // Parse and validate the objects. A "protection" is a field that restricts access, here `loadBalancerSourceRanges`.
  // If it is misspelt or misplaced, `readObjects` skips the Service instead of leaving it open to all clients.
  const input = readObjects(objects, options, { findProtections: findSourceRangeProblems }, previousRun?.input)
  const snapshot = indexObjects(input.objects)
  const engineOptions = { ...resolvedOptions, serviceCidrs: serviceCidrsOf(snapshot, family) }
  // An engine builds and prints the rules, and caches them for one set of options.
  const engine =
    previousRun && deepEqual(previousRun.engine.options, engineOptions)
      ? previousRun.engine
      : createRulesEngine(engineOptions)
  const builtRuleset = engine.build(snapshot)
  const printed =
    mode === 'nftables'
      ? printNftablesRules(engine, builtRuleset, installed)
      : printIptablesRules(engine, builtRuleset, installed)
  // `addWarningsAndPositions` adds line numbers, and the API validation warnings that this list does not already cover.
  const problems = addWarningsAndPositions(input, [
    ...input.problems,
    ...misspeltOptionWarnings(options, optionNames, 'IPT_OPTION_UNKNOWN'),
    ...builtRuleset.problems,
    ...missingClusterIpProblems(snapshot),
    ...missingEndpointWarnings(builtRuleset.ports, snapshot, resolvedOptions),
    ...sourceRangeFamilyWarnings(builtRuleset.ports, snapshot, family),
    ...printed.problems,
  ])
  const result = { ...printed, problems }
  stateByResult.set(result, { input, engine })
  return result
}

/** Returns the ranges of the cluster's ServiceCIDR objects in one IP family. */
function serviceCidrsOf({ serviceCidrs }: ClusterSnapshot, family: IpFamily): Cidr[] {
  return [...serviceCidrs]
    .flatMap(({ spec }) => spec?.cidrs ?? [])
    .flatMap((text) => parseCidr(String(text)) ?? [])
    .filter((cidr) => cidr.family === family)
}

function printIptablesRules(engine: RulesEngine, builtRuleset: BuiltRuleset, installed: string): GeneratedRules {
  const { value: text, problems } = engine.printIptables(builtRuleset, installed)
  const program = engine.options.family === 4 ? 'iptables-restore' : 'ip6tables-restore'
  return { text, command: [program, '--noflush', '--wait'], problems }
}

function printNftablesRules(engine: RulesEngine, builtRuleset: BuiltRuleset, installed: string): GeneratedRules {
  // Keeping session affinity needs the installed table, which only the output of `nft list ruleset` provides.
  const isOtherFormat = installed.trim() !== '' && !isNftRuleset(installed)
  const problems = isOtherFormat ? lostAffinityWarnings(builtRuleset.ports) : []
  return { text: engine.printNftables(builtRuleset, installed), command: ['nft', '-f', '-'], problems }
}

function parseClusterCidrDetector(text: string, family: IpFamily): LocalDetector {
  const cidr = parseCidr(text)
  if (cidr?.family !== family) throw new Error(`expected an IPv${family} CIDR as clusterCidr, got ${quoteFound(text)}`)
  return { kind: 'cidr', cidr }
}
