// Parses the Corefile directive of the `k8s_gateway` plugin, which resolves the hostnames of Ingresses, Services and
// Gateway API routes. `input.fail` and `input.failPlain` reject the Corefile without throwing, so parsing continues.
//
// The directive accepts the properties of github.com/k8s-gateway/k8s_gateway 1.8, and two more:
// `loadBalancerAddressPreference`, which that project added after 1.8, and Kubewire's own `controllerService`.

import { deepEqual, parseSelector, type Selector } from '@kubewire/kube-model'
import type { ConfigureInput, PropertySpec } from '../../chain/plugin-definition.ts'
import type { Directive } from '../../corefile/directive.ts'
import { isValidName, type Name } from '../../message/name.ts'
import { readIntegerArgument } from '../shared/number-arguments.ts'
import { fallthroughZones, zonesOrBlockDefault } from '../shared/zone-arguments.ts'

export interface GatewayDirectiveConfig {
  readonly zones: readonly Name[]
  /** The kinds to answer for, in order of precedence. */
  readonly resourceKinds: readonly string[]
  /** In this and the next two filters, an empty list matches everything. */
  readonly ingressClasses: readonly string[]
  readonly gatewayClasses: readonly string[]
  readonly serviceSelectors: readonly Selector[]
  readonly nodeAddressType: string
  /** Whether to use the IP address of a load balancer status entry that also has a hostname. */
  readonly prefersLoadBalancerIp: boolean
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
  readonly controllerService: { readonly key: string; readonly kinds: readonly string[] } | undefined
}

export const routeKinds: readonly string[] = ['HTTPRoute', 'TLSRoute', 'GRPCRoute']

const unlimited = Number.POSITIVE_INFINITY

// biome-ignore format: a table
export const gatewayProperties: { readonly [name: string]: PropertySpec } = {
  resources: { min: 1, max: unlimited, syntax: 'KIND...', summary: 'Kinds to answer for, in order of precedence: `Ingress`, `Service`, `HTTPRoute`, `GRPCRoute`, `TLSRoute`, `DNSEndpoint`, `Node`. The default is `Ingress Service`.' },
  ingressClasses: { min: 1, max: unlimited, syntax: 'CLASS...', summary: 'Only Ingresses with one of these as `ingressClassName`.' },
  gatewayClasses: { min: 1, max: unlimited, syntax: 'CLASS...', summary: 'Only Gateways with one of these as `gatewayClassName`.' },
  serviceLabelSelectors: { min: 1, max: unlimited, syntax: 'SELECTOR...', summary: 'Only Services that match one of these label selectors.' },
  nodeAddressType: { min: 1, max: 1, syntax: 'TYPE', summary: 'The addresses of a Node: `InternalIP`, the default, or `ExternalIP`.' },
  loadBalancerAddressPreference: { min: 1, max: 1, syntax: 'FIELD', summary: 'Which to use when a status entry of an Ingress or Service has both: `hostname`, the default, or `ip`.' },
  ttl: { min: 1, max: unlimited, syntax: 'SECONDS', summary: 'TTL of the answers, from 0 to 3600. The default is 60.' },
  apex: { min: 1, max: unlimited, syntax: 'NAME.NAMESPACE', summary: "The Service of the zone's name server. The default is `dns1.kube-system`." },
  secondary: { min: 1, max: unlimited, syntax: 'NAME.NAMESPACE', summary: 'The Service of a second name server.' },
  kubeconfig: { min: 1, max: unlimited, syntax: 'FILE [CONTEXT]', summary: 'The cluster to read. The default is that of the `kubernetes` plugin.' },
  fallthrough: { min: 0, max: unlimited, syntax: '[ZONES...]', summary: 'Passes names without an address to the next plugin.' },
  controllerService: { min: 1, max: unlimited, syntax: 'NAMESPACE/NAME [KIND...]', summary: 'Answers the hostnames of these kinds, by default `Ingress`, with the ClusterIPs of this Service.' },
}

/** The settings of all `k8s_gateway` directives in a server block, with all their zones and their common kubeconfig. */
export interface GatewayBlockConfig extends Pick<GatewayDirectiveConfig, 'zones' | 'kubeconfig'> {
  readonly directives: readonly GatewayDirectiveConfig[]
}

/**
 * Parses a block's directives. Each has its own zones and properties, and directives with the same zones are merged.
 */
export function configureGateway(input: ConfigureInput): GatewayBlockConfig {
  // A directive without arguments takes the zones of its server block (`zonesOrBlockDefault`).
  const byZones = new Map<string, readonly Directive[]>()
  for (const directive of input.directives) {
    const zones = zonesOrBlockDefault(input, directive.args).join(' ')
    byZones.set(zones, [...(byZones.get(zones) ?? []), directive])
  }
  const directives = [...byZones.values()].map((sameZones) => configureDirective({ ...input, directives: sameZones }))
  const [kubeconfig, ...others] = directives.flatMap((config) => config.kubeconfig ?? [])
  if (others.some((other) => !deepEqual(other, kubeconfig)))
    input.failPlain('the directives of one server block read one cluster; give each kubeconfig a block of its own')
  return { directives, zones: directives.flatMap(({ zones }) => zones), kubeconfig }
}

/** Parses `input.directives`, which all have the same zones, as one directive. */
function configureDirective(input: ConfigureInput): GatewayDirectiveConfig {
  const ttlSeconds = readIntegerArgument(input, linesOf(input, 'ttl').at(-1)?.args[0]) ?? 60
  if (ttlSeconds < 0 || ttlSeconds > 3600) failAtProperty(input, 'ttl', `ttl must be in range [0, 3600]: ${ttlSeconds}`)
  const nodeAddressType = parseChoice(input, 'nodeAddressType', 'InternalIP', 'ExternalIP')
  const preference = parseChoice(input, 'loadBalancerAddressPreference', 'hostname', 'ip')
  const primary = parseNameServer(input, 'apex') ?? 'dns1.kube-system'
  const controllerService = parseControllerService(input)
  const zones = zonesOrBlockDefault(input, input.directives.at(-1)?.args ?? [])
  const serviceSelectors = linesOf(input, 'serviceLabelSelectors').flatMap((line) => parseServiceSelectors(input, line))
  const secondary = parseNameServer(input, 'secondary')
  const hasResources = linesOf(input, 'resources').length > 0
  const [file, context] = argumentsOf(input, 'kubeconfig')
  const fallthrough = linesOf(input, 'fallthrough').at(-1)
  return {
    zones,
    resourceKinds: hasResources ? [...new Set(argumentsOf(input, 'resources'))] : ['Ingress', 'Service'],
    ingressClasses: argumentsOf(input, 'ingressClasses'),
    gatewayClasses: argumentsOf(input, 'gatewayClasses'),
    serviceSelectors,
    nodeAddressType,
    prefersLoadBalancerIp: preference === 'ip',
    ttlSeconds,
    nameServers: secondary === undefined ? [primary] : [primary, secondary],
    fallthrough: fallthrough === undefined ? [] : fallthroughZones(fallthrough),
    kubeconfig: file === undefined ? undefined : { file, ...(context && { context }) },
    controllerService,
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
function failAtProperty(input: ConfigureInput, property: string, message: string): void {
  const line = linesOf(input, property).at(-1)
  if (line !== undefined) input.fail(message, line.name)
}

/** Parses a property that has two possible values. */
function parseChoice(input: ConfigureInput, property: string, defaultValue: string, otherValue: string): string {
  const [value = defaultValue] = argumentsOf(input, property)
  if (value !== defaultValue && value !== otherValue)
    failAtProperty(input, property, `${property} must be '${defaultValue}' or '${otherValue}', got: ${value}`)
  return value
}

function parseNameServer(input: ConfigureInput, property: 'apex' | 'secondary'): string | undefined {
  const [name] = argumentsOf(input, property)
  if (name === undefined) return undefined
  if (!isValidName(name)) failAtProperty(input, property, `expected NAME.NAMESPACE, got '${name}'`)
  return name.toLowerCase().replace(/\.$/, '')
}

/** Parses `controllerService NAMESPACE/NAME [KIND...]`. */
function parseControllerService(input: ConfigureInput): GatewayDirectiveConfig['controllerService'] {
  const [key, ...kinds] = argumentsOf(input, 'controllerService')
  if (key === undefined) return undefined
  if (!/^[a-z0-9-]+\/[a-z0-9-]+$/.test(key))
    failAtProperty(input, 'controllerService', `expected NAMESPACE/NAME, got '${key}'`)
  const invalidKind = kinds.find((kind) => kind !== 'Ingress' && !routeKinds.includes(kind))
  if (invalidKind !== undefined)
    failAtProperty(input, 'controllerService', `expected Ingress or a kind of route, got '${invalidKind}'`)
  return { key, kinds: kinds.length === 0 ? ['Ingress'] : kinds }
}

function parseServiceSelectors(input: ConfigureInput, { args }: Directive): readonly Selector[] {
  return args.map((arg) => {
    const selector = arg.text === '' ? undefined : parseSelector(arg.text)
    if (selector === undefined) input.fail(`invalid serviceLabelSelectors ${JSON.stringify(arg.text)}`, arg)
    return selector ?? []
  })
}
