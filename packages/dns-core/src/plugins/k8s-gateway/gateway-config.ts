// Parses the Corefile directive of the `k8s_gateway` plugin, which resolves the hostnames of Ingresses, Services and
// Gateway API routes. `input.fail` and `input.failPlain` reject the Corefile without throwing, so parsing continues.
//
// The directive accepts the properties of github.com/k8s-gateway/k8s_gateway 1.8, and two more:
// `loadBalancerAddressPreference`, which that project added after 1.8, and Kubewire's own `controllerService`.

import { deepEqual, parseSelector, type Selector } from '@kubewire/kube-model'
import { anyArguments, oneArgument, oneOrMoreArguments } from '../../chain/arity.ts'
import type { ConfigureInput, PropertySpec } from '../../chain/plugin-definition.ts'
import type { Directive } from '../../corefile/directive.ts'
import { isValidName, type Name } from '../../message/name.ts'
import { fallthroughZones, integerArgument, zonesOrBlock } from '../shared/zone-arguments.ts'

export interface GatewayConfig {
  readonly zones: readonly Name[]
  /** The kinds to answer for, in order of precedence. */
  readonly resources: readonly string[]
  /** In this and the next two filters, an empty list matches everything. */
  readonly ingressClasses: readonly string[]
  readonly gatewayClasses: readonly string[]
  readonly serviceSelectors: readonly Selector[]
  readonly nodeAddressType: string
  /** Whether to use the IP address of a load balancer status entry that also has a hostname. */
  readonly prefersIp: boolean
  readonly ttlSeconds: number
  /** The names of the primary and the optional secondary name server, relative to each zone. */
  readonly nameServers: readonly [string, ...string[]]
  /** The zones in which a name without an address is passed to the next plugin. */
  readonly fallthrough: readonly Name[]
  readonly kubeconfig: { readonly file: string; readonly context?: string } | undefined
  /**
   * The `controllerService` setting: hostnames of these `kinds` resolve to the cluster IPs of the Service `key`
   * (`namespace/name`).
   */
  readonly controller: { readonly key: string; readonly kinds: readonly string[] } | undefined
}

export const routeKinds: readonly string[] = ['HTTPRoute', 'TLSRoute', 'GRPCRoute']

// biome-ignore format: a table
export const gatewayProperties: { readonly [name: string]: PropertySpec } = {
  resources: { ...oneOrMoreArguments, syntax: 'KIND...', summary: 'Kinds to answer for, in order of precedence: `Ingress`, `Service`, `HTTPRoute`, `GRPCRoute`, `TLSRoute`, `DNSEndpoint`, `Node`. The default is `Ingress Service`.' },
  ingressClasses: { ...oneOrMoreArguments, syntax: 'CLASS...', summary: 'Only Ingresses with one of these as `ingressClassName`.' },
  gatewayClasses: { ...oneOrMoreArguments, syntax: 'CLASS...', summary: 'Only Gateways with one of these as `gatewayClassName`.' },
  serviceLabelSelectors: { ...oneOrMoreArguments, syntax: 'SELECTOR...', summary: 'Only Services that match one of these label selectors.' },
  nodeAddressType: { ...oneArgument, syntax: 'TYPE', summary: 'The addresses of a Node: `InternalIP`, the default, or `ExternalIP`.' },
  loadBalancerAddressPreference: { ...oneArgument, syntax: 'FIELD', summary: 'Which to use when a status entry of an Ingress or Service has both: `hostname`, the default, or `ip`.' },
  ttl: { ...oneOrMoreArguments, syntax: 'SECONDS', summary: 'TTL of the answers, from 0 to 3600. The default is 60.' },
  apex: { ...oneOrMoreArguments, syntax: 'NAME.NAMESPACE', summary: "The Service of the zone's name server. The default is `dns1.kube-system`." },
  secondary: { ...oneOrMoreArguments, syntax: 'NAME.NAMESPACE', summary: 'The Service of a second name server.' },
  kubeconfig: { ...oneOrMoreArguments, syntax: 'FILE [CONTEXT]', summary: 'The cluster to read. The default is that of the `kubernetes` plugin.' },
  fallthrough: { ...anyArguments, syntax: '[ZONES...]', summary: 'Passes names without an address to the next plugin.' },
  controllerService: { ...oneOrMoreArguments, syntax: 'NAMESPACE/NAME [KIND...]', summary: 'Answers the hostnames of these kinds, by default `Ingress`, with the ClusterIPs of this Service.' },
}

/** The settings of all `k8s_gateway` directives in a server block, with all their zones and their common kubeconfig. */
export interface GatewayBlock extends Pick<GatewayConfig, 'zones' | 'kubeconfig'> {
  readonly directives: readonly GatewayConfig[]
}

/**
 * Parses a block's directives. Each has its own zones and properties, and directives with the same zones are merged.
 */
export function configureGateway(input: ConfigureInput): GatewayBlock {
  // A directive without arguments takes the zones of its server block (`zonesOrBlock`).
  const byZones = new Map<string, readonly Directive[]>()
  for (const directive of input.directives) {
    const zones = zonesOrBlock(input, directive.args).join(' ')
    byZones.set(zones, [...(byZones.get(zones) ?? []), directive])
  }
  const directives = [...byZones.values()].map((sameZones) => configureDirective({ ...input, directives: sameZones }))
  const [kubeconfig, ...others] = directives.flatMap((config) => config.kubeconfig ?? [])
  if (others.some((other) => !deepEqual(other, kubeconfig)))
    input.failPlain('the directives of one server block read one cluster; give each kubeconfig a block of its own')
  return { directives, zones: directives.flatMap(({ zones }) => zones), kubeconfig }
}

/** Parses `input.directives`, which all have the same zones, as one directive. */
function configureDirective(input: ConfigureInput): GatewayConfig {
  const ttlSeconds = integerArgument(input, linesOf(input, 'ttl').at(-1)?.args[0]) ?? 60
  if (ttlSeconds < 0 || ttlSeconds > 3600) reject(input, 'ttl', `ttl must be in range [0, 3600]: ${ttlSeconds}`)
  const nodeAddressType = choiceOf(input, 'nodeAddressType', 'InternalIP', 'ExternalIP')
  const preference = choiceOf(input, 'loadBalancerAddressPreference', 'hostname', 'ip')
  const primary = nameServerOf(input, 'apex') ?? 'dns1.kube-system'
  const controller = controllerOf(input)
  const zones = zonesOrBlock(input, input.directives.at(-1)?.args ?? [])
  const serviceSelectors = linesOf(input, 'serviceLabelSelectors').flatMap((line) => selectorsOf(input, line))
  const secondary = nameServerOf(input, 'secondary')
  const hasResources = linesOf(input, 'resources').length > 0
  const [file, context] = argumentsOf(input, 'kubeconfig')
  const fallthrough = linesOf(input, 'fallthrough').at(-1)
  return {
    zones,
    resources: hasResources ? [...new Set(argumentsOf(input, 'resources'))] : ['Ingress', 'Service'],
    ingressClasses: argumentsOf(input, 'ingressClasses'),
    gatewayClasses: argumentsOf(input, 'gatewayClasses'),
    serviceSelectors,
    nodeAddressType,
    prefersIp: preference === 'ip',
    ttlSeconds,
    nameServers: secondary === undefined ? [primary] : [primary, secondary],
    fallthrough: fallthrough === undefined ? [] : fallthroughZones(fallthrough),
    kubeconfig: file === undefined ? undefined : { file, ...(context && { context }) },
    controller,
  }
}

function linesOf(input: ConfigureInput, property: string): readonly Directive[] {
  return input.directives.flatMap(({ block = [] }) => block).filter((line) => line.name.text === property)
}

/** Returns the arguments of a property. If it is repeated, the last line wins. */
function argumentsOf(input: ConfigureInput, property: string): readonly string[] {
  const line = linesOf(input, property).at(-1)
  return line?.args.map(({ text }) => text) ?? []
}

/** Reports an error at a property's last line. This rejects the Corefile but does not throw. */
function reject(input: ConfigureInput, property: string, message: string): void {
  const line = linesOf(input, property).at(-1)
  if (line !== undefined) input.fail(message, line.name)
}

/** Parses a property that has two possible values. */
function choiceOf(input: ConfigureInput, property: string, defaultValue: string, otherValue: string): string {
  const [value = defaultValue] = argumentsOf(input, property)
  if (value !== defaultValue && value !== otherValue)
    reject(input, property, `${property} must be '${defaultValue}' or '${otherValue}', got: ${value}`)
  return value
}

function nameServerOf(input: ConfigureInput, property: 'apex' | 'secondary'): string | undefined {
  const [name] = argumentsOf(input, property)
  if (name === undefined) return undefined
  if (!isValidName(name)) reject(input, property, `expected NAME.NAMESPACE, got '${name}'`)
  return name.toLowerCase().replace(/\.$/, '')
}

/** Parses `controllerService NAMESPACE/NAME [KIND...]`. */
function controllerOf(input: ConfigureInput): GatewayConfig['controller'] {
  const [key, ...kinds] = argumentsOf(input, 'controllerService')
  if (key === undefined) return undefined
  if (!/^[a-z0-9-]+\/[a-z0-9-]+$/.test(key)) reject(input, 'controllerService', `expected NAMESPACE/NAME, got '${key}'`)
  const invalidKind = kinds.find((kind) => kind !== 'Ingress' && !routeKinds.includes(kind))
  if (invalidKind !== undefined)
    reject(input, 'controllerService', `expected Ingress or a kind of route, got '${invalidKind}'`)
  return { key, kinds: kinds.length === 0 ? ['Ingress'] : kinds }
}

function selectorsOf(input: ConfigureInput, { args }: Directive): readonly Selector[] {
  return args.map((arg) => {
    const selector = arg.text === '' ? undefined : parseSelector(arg.text)
    if (selector === undefined) input.fail(`invalid serviceLabelSelectors ${JSON.stringify(arg.text)}`, arg)
    return selector ?? []
  })
}
