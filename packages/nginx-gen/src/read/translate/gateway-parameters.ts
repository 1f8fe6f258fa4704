// Reads the ConfigMaps that the `parametersRef` of a GatewayClass and of a Gateway name. They configure the Gateway's
// Service and its trusted proxies, and the class's `gateway-keys` decides which keys a Gateway may set. Used when
// Gateways are resolved and their Services are planned. gateway-policy.ts reads the keys that apply to routes.

import { parseCidr, quoteFound } from '@kubewire/kube-model'
import {
  type Fault,
  type Gateway,
  type GatewayClass,
  type GatewayReference,
  type GatewaySnapshot,
  isFault,
} from '@kubewire/kube-model/gateway'
import { ownSocket } from '@kubewire/kube-model/internal/gateway'
import { type GatewayOptions, portsConfigMapOf } from '../flags/gateway-options.ts'
import type { GatewayParameters } from '../model/gateway.ts'
import { isPolicyKey } from './gateway-policy.ts'

const areCidrs = (items: readonly string[]): boolean => items.every((item) => parseCidr(item) !== undefined)
const oneOf = (...choices: readonly string[]) =>
  [
    choices.join(' or '),
    ([item = '', ...rest]: readonly string[]): boolean => choices.includes(item) && rest.length === 0,
  ] as const

/** The known keys, each with a description of its valid values and a function that validates them. */
const keys: Readonly<Record<string, readonly [expected: string, holds: (items: readonly string[]) => boolean]>> = {
  'service-type': oneOf('ClusterIP', 'NodePort', 'LoadBalancer'),
  'external-traffic-policy': oneOf('Local', 'Cluster'),
  'ip-family-policy': oneOf('SingleStack', 'PreferDualStack', 'RequireDualStack'),
  'ip-families': ['IPv4, IPv6 or both', (items) => items.length <= 2 && items.every((item) => /^IPv[46]$/.test(item))],
  'load-balancer-source-ranges': ['CIDRs', areCidrs],
  'trusted-proxies': ['CIDRs', areCidrs],
  'use-proxy-protocol': oneOf('true', 'false'),
  'use-forwarded-proto': oneOf('true', 'false'),
}

/**
 * The keys that a Gateway may set if its class has no `gateway-keys` and does not set the key itself. The other keys
 * affect who can reach the Gateway, or which client address it sees.
 */
const defaultGatewayKeys = ['external-traffic-policy', 'ip-family-policy', 'ip-families', 'load-balancer-source-ranges']

/** Returns the enabled keys that require `trusted-proxies`, if that is not set. */
function untrustedKeys(values: Entries['values']): readonly string[] {
  if (values.has('trusted-proxies')) return []
  return ['use-proxy-protocol', 'use-forwarded-proto'].filter((key) => values.get(key)?.[0] === 'true')
}

function missingTrustedProxiesError(values: Entries['values'], path: string): Fault | undefined {
  const [key] = untrustedKeys(values)
  return key === undefined ? undefined : invalid(path, `${key} needs trusted-proxies`)
}

/** The valid entries of a ConfigMap, and its first error. */
interface Entries {
  readonly values: ReadonlyMap<string, readonly string[]>
  readonly fault: Fault | undefined
  /** Whether an entry that restricts source ranges is invalid. */
  readonly lacksRanges?: boolean
}

/** Returns the parameters of a GatewayClass, merged with those of `gateway` if it is given, or the first error. */
export function readParameters(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gatewayClass: GatewayClass | undefined,
  gateway?: Gateway,
): GatewayParameters | Fault {
  const { values: classValues, fault: error, isUsable } = classEntries(snapshot, options, gatewayClass)
  // If the class's parameters are invalid, a Gateway that is already running continues with the last good ones.
  if (error !== undefined && !(isUsable && gateway !== undefined && isRunning(snapshot, options, gateway))) return error
  const path = 'spec.infrastructure.parametersRef'
  const reference = gateway?.spec?.infrastructure?.parametersRef
  const { values: gatewayValues, fault: gatewayError } = readConfigMap(
    snapshot,
    reference,
    gateway?.metadata?.namespace,
    path,
  )
  if (gatewayError !== undefined) return gatewayError
  const allowed = classValues.get('gateway-keys') ?? defaultGatewayKeys.filter((key) => !classValues.has(key))
  // A Gateway may always choose ClusterIP, because that only reduces its exposure.
  const isNarrower = (key: string): boolean => key === 'service-type' && gatewayValues.get(key)?.[0] === 'ClusterIP'
  const forbidden = [...gatewayValues.keys()].find((key) => !allowed.includes(key) && !isNarrower(key))
  if (forbidden !== undefined) return invalid(path, `the GatewayClass does not list ${forbidden} in gateway-keys`)
  const get = (key: string): readonly string[] | undefined => gatewayValues.get(key) ?? classValues.get(key)
  const usesProxyProtocol = get('use-proxy-protocol')?.[0]
  const untrusted = missingTrustedProxiesError(new Map([...classValues, ...gatewayValues]), path)
  if (untrusted !== undefined) return untrusted
  const type = get('service-type')?.[0]
  if (type !== undefined && type !== 'LoadBalancer' && gatewayValues.has('load-balancer-source-ranges'))
    return invalid(path, `load-balancer-source-ranges does not apply to a ${type} Service`)
  return {
    serviceType: type,
    externalTrafficPolicy: get('external-traffic-policy')?.[0],
    ipFamilyPolicy: get('ip-family-policy')?.[0],
    ipFamilies: get('ip-families'),
    sourceRanges: get('load-balancer-source-ranges'),
    trustedProxies: get('trusted-proxies'),
    usesProxyProtocol: usesProxyProtocol === undefined ? undefined : usesProxyProtocol === 'true',
    usesForwardedProto: get('use-forwarded-proto')?.[0] === 'true' || undefined,
  }
}

/** Returns the parameters of an accepted Gateway, or no parameters if they are invalid. */
export function parametersOf(snapshot: GatewaySnapshot, options: GatewayOptions, gateway: Gateway): GatewayParameters {
  const gatewayClass = snapshot.gatewayClasses?.get(gateway.spec?.gatewayClassName ?? '')
  const parameters = readParameters(snapshot, options, gatewayClass, gateway)
  return isFault(parameters) ? {} : parameters
}

/**
 * Returns the entry that stores a class's last good parameters in the ConfigMap of Gateway ports, where they survive
 * restarts and all replicas see them. Returns no entry if the class has no usable parameters.
 */
export function lastGoodEntry(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gatewayClass: GatewayClass,
): readonly (readonly [string, string])[] {
  const { values, isUsable } = classEntries(snapshot, options, gatewayClass)
  const lines = [...values].map(([key, items]) => `${key} ${items.join()}\n`)
  return isUsable ? [[lastGoodKey(gatewayClass), lines.sort().join('')]] : []
}

function lastGoodKey({ metadata }: GatewayClass): string {
  return `class.${metadata?.name}`.slice(0, 253)
}

/**
 * Reads the parameters of a class. If they have an error, the valid entries are applied over the last good parameters.
 * The result is then unusable in two cases: there are no last good parameters, or the source ranges are invalid and the
 * last good parameters have none.
 */
function classEntries(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gatewayClass: GatewayClass = {},
): Entries & { readonly isUsable: boolean } {
  const [reference, path] = [gatewayClass.spec?.parametersRef, 'spec.parametersRef']
  const read = readConfigMap(snapshot, reference, reference?.namespace, path)
  const error = read.fault ?? missingTrustedProxiesError(read.values, path)
  const text = error && portsConfigMapOf(snapshot, options)?.data?.[lastGoodKey(gatewayClass)]
  if (text === undefined) return { ...read, fault: error, isUsable: error === undefined }
  const lastGood = [...text.matchAll(/^(\S+) (.*)/gm)].map(([, key = '', items = '']) => [key, itemsOf(items)] as const)
  const values = new Map([...lastGood, ...read.values])
  for (const key of untrustedKeys(values)) values.delete(key)
  return { values, fault: error, isUsable: !read.lacksRanges || values.has('load-balancer-source-ranges') }
}

/** Reports whether a Gateway already has a port. Only such a Gateway may use the last good parameters of its class. */
function isRunning(snapshot: GatewaySnapshot, options: GatewayOptions, gateway: Gateway): boolean {
  const sockets = Object.values(portsConfigMapOf(snapshot, options)?.data ?? {})
  return gateway.spec?.listeners.some((listener) => sockets.includes(ownSocket(gateway, listener))) ?? false
}

function readConfigMap(
  { configMaps }: GatewaySnapshot,
  reference: GatewayReference | undefined,
  namespace: string | undefined,
  path: string,
): Entries {
  const values = new Map<string, readonly string[]>()
  if (reference === undefined) return { values, fault: undefined }
  if (reference.group || reference.kind !== 'ConfigMap' || namespace === undefined) {
    const message = `expected a ConfigMap${namespace ? '' : ' with its namespace'}, found a ${reference.kind}`
    return { values, fault: invalid(path, message) }
  }
  const label = `ConfigMap ${namespace}/${reference.name}`
  const configMap = configMaps.get(reference.name, namespace)
  if (configMap === undefined)
    return { values, fault: { ...invalid(path, `${label} does not exist`), isMissing: true } }
  const data = configMap.data ?? {}
  let error: Fault | undefined
  for (const [key, text] of Object.entries(data)) {
    // The path `spec.parametersRef` identifies a GatewayClass. Only a class may have `gateway-keys`. Only a Gateway may
    // have policy keys (access rules and compression), which gateway-policy.ts reads.
    if (path !== 'spec.parametersRef' && isPolicyKey(key)) continue
    const items = itemsOf(String(text))
    const isGatewayKeys = key === 'gateway-keys' && path === 'spec.parametersRef'
    const [expected, isValid] = Object.hasOwn(keys, key) ? (keys[key] ?? []) : []
    if (isGatewayKeys ? items.some((item) => !Object.hasOwn(keys, item)) : isValid === undefined)
      error ??= invalid(
        path,
        `${label}: ${key}: the known keys are ${Object.keys(keys).join(', ')}, and for a Gateway those of authentication, source ranges and compression`,
      )
    else if (isValid !== undefined && (items.length === 0 || items.length > 256 || !isValid(items)))
      error ??= invalid(path, `${label}: ${key}: expected ${expected}, found ${quoteFound(text)}`)
    else values.set(key, items)
  }
  // The regex for `lacksRanges` also matches a misspelling of `load-balancer-source-ranges`.
  return {
    values,
    fault: error,
    lacksRanges: Object.keys(data).some((key) => /source.?range/i.test(key) && !values.has(key)),
  }
}

function itemsOf(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(Boolean)
}

function invalid(path: string, message: string): Fault {
  return { reason: 'InvalidParameters', path, message }
}
