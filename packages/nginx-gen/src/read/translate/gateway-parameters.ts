// Merges the parameters of a GatewayClass and a Gateway, which come from the ConfigMaps that their `parametersRef`
// fields name. They configure the Gateway's Service and its trusted proxies, and the class's `gateway-keys` decides
// which keys a Gateway may set. Used when Gateways are resolved and their Services are planned.
//
// The leading controller replica records each Gateway's nginx ports in the "ports ConfigMap". It also stores each
// class's last valid ("last good") parameters there, so that a mistake in a class does not stop the Gateways that are
// already running. A `Fault` is an error, with the reason and message for a status condition.

import { parseCidr } from '@kubewire/kube-model'
import {
  type Fault,
  type Gateway,
  type GatewayClass,
  type GatewaySnapshot,
  isFault,
} from '@kubewire/kube-model/gateway'
import { perGatewaySocket } from '@kubewire/kube-model/internal/gateway'
import { type GatewayOptions, portsConfigMapOf } from '../flags/gateway-options.ts'
import type { GatewayParameters } from '../model/gateway.ts'
import {
  classField,
  gatewayField,
  invalidParametersError,
  type ParameterValues,
  type ParsedParameters,
  readParametersConfigMap,
  splitItems,
} from './gateway-parameter-keys.ts'

/**
 * The keys that a Gateway may set if its class has no `gateway-keys` and does not set the key itself. The other keys
 * could expose the Gateway more widely, or make it trust what a proxy reports about the client.
 */
const defaultOverridableKeys = [
  'external-traffic-policy',
  'ip-family-policy',
  'ip-families',
  'load-balancer-source-ranges',
]

/**
 * Returns the parameters of a GatewayClass, merged with those of `gateway` if it is given, or the first error. An error
 * in the class is not returned for a running Gateway that can continue with the last good parameters.
 */
export function readGatewayParameters(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gatewayClass: GatewayClass | undefined,
  gateway?: Gateway,
): GatewayParameters | Fault {
  const { values: classValues, error: classError, isUsable } = readClassParameters(snapshot, options, gatewayClass)
  if (classError !== undefined) {
    const keepsRunning = isUsable && gateway !== undefined && hasRecordedPort(snapshot, options, gateway)
    if (!keepsRunning) return classError
  }
  const reference = gateway?.spec?.infrastructure?.parametersRef
  const gatewayEntries = readParametersConfigMap(snapshot, reference, gateway?.metadata?.namespace, 'Gateway')
  return gatewayEntries.error ?? mergeParameters(classValues, gatewayEntries.values, options)
}

/** Applies a Gateway's entries over those of its class. Returns an error if the class or other entries forbid one. */
function mergeParameters(
  classValues: ParameterValues,
  gatewayValues: ParameterValues,
  options: GatewayOptions,
): GatewayParameters | Fault {
  const forbidden = firstForbiddenKey(classValues, gatewayValues)
  if (forbidden !== undefined)
    return invalidParametersError(gatewayField, `the GatewayClass does not list ${forbidden} in gateway-keys`)
  const values = new Map([...classValues, ...gatewayValues])
  const proxiesError = missingTrustedProxiesError(values, gatewayField)
  if (proxiesError !== undefined) return proxiesError
  const singleValue = (key: string): string | undefined => values.get(key)?.[0]
  const type = singleValue('service-type')
  // A default of ClusterIP exposes nothing outside the cluster, so a Gateway may have ranges with it.
  const checkedType = type ?? (options.serviceType === 'NodePort' ? 'NodePort' : 'LoadBalancer')
  if (checkedType !== 'LoadBalancer' && gatewayValues.has('load-balancer-source-ranges'))
    return invalidParametersError(
      gatewayField,
      `load-balancer-source-ranges does not apply to a ${checkedType} Service`,
    )
  const usesProxyProtocol = singleValue('use-proxy-protocol')
  return {
    serviceType: type,
    externalTrafficPolicy: singleValue('external-traffic-policy'),
    ipFamilyPolicy: singleValue('ip-family-policy'),
    ipFamilies: values.get('ip-families'),
    loadBalancerClass: singleValue('load-balancer-class'),
    sourceRanges: values.get('load-balancer-source-ranges')?.map(canonicalCidr),
    trustedProxies: values.get('trusted-proxies')?.map(proxyCidr),
    usesProxyProtocol: usesProxyProtocol === undefined ? undefined : usesProxyProtocol === 'true',
    usesForwardedProto: singleValue('use-forwarded-proto') === 'true' || undefined,
  }
}

/**
 * Clears host bits, as in 203.0.113.7/24, which the API server rejects with `StrictIPCIDRValidation`. Also respells
 * IPv6 addresses such as `1:2:3:4:5:6:7::`, which nginx rejects.
 */
function canonicalCidr(text: string): string {
  return parseCidr(text)?.text ?? text
}

/** nginx cannot parse the broadcast address. No peer has it, so it becomes another range that trusts no proxy. */
function proxyCidr(text: string): string {
  const range = canonicalCidr(text)
  return range === '255.255.255.255/32' ? '0.0.0.0/32' : range
}

/** Returns the first key of a Gateway that its class does not allow it to set. */
function firstForbiddenKey(classValues: ParameterValues, gatewayValues: ParameterValues): string | undefined {
  const allowed = classValues.get('gateway-keys') ?? defaultOverridableKeys.filter((key) => !classValues.has(key))
  for (const [key, items] of gatewayValues) {
    // A Gateway may always choose ClusterIP, because that only reduces its exposure.
    if (key === 'service-type' && items[0] === 'ClusterIP') continue
    if (!allowed.includes(key)) return key
  }
  return undefined
}

/** Returns the keys that are `true` even though the `trusted-proxies` that they require is missing. */
function keysNeedingTrustedProxies(values: ParameterValues): readonly string[] {
  if (values.has('trusted-proxies')) return []
  return ['use-proxy-protocol', 'use-forwarded-proto'].filter((key) => values.get(key)?.[0] === 'true')
}

function missingTrustedProxiesError(values: ParameterValues, path: string): Fault | undefined {
  const [key] = keysNeedingTrustedProxies(values)
  return key === undefined ? undefined : invalidParametersError(path, `${key} needs trusted-proxies`)
}

/** Returns the parameters of an accepted Gateway, or no parameters if they are invalid. */
export function readParametersOrEmpty(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gateway: Gateway,
): GatewayParameters {
  const gatewayClass = snapshot.gatewayClasses?.get(gateway.spec?.gatewayClassName ?? '')
  const parameters = readGatewayParameters(snapshot, options, gatewayClass, gateway)
  return isFault(parameters) ? {} : parameters
}

/**
 * Returns the `[key, text]` entry that stores a class's last good parameters, or no entry if the class has no usable
 * parameters. The text has one line for each parameter, such as `ip-families IPv4,IPv6`.
 */
export function lastGoodParametersEntry(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gatewayClass: GatewayClass,
): readonly (readonly [string, string])[] {
  const { values, isUsable } = readClassParameters(snapshot, options, gatewayClass)
  const lines = [...values].map(([key, items]) => `${key} ${items.join()}\n`)
  return isUsable ? [[lastGoodKey(gatewayClass), lines.sort().join('')]] : []
}

/** Parses the text that `lastGoodParametersEntry` writes. */
function parseLastGood(text: string): ParameterValues {
  const values = new Map<string, readonly string[]>()
  for (const [, key = '', items = ''] of text.matchAll(/^(\S+) (.*)/gm)) values.set(key, splitItems(items))
  return values
}

function lastGoodKey({ metadata }: GatewayClass): string {
  // A ConfigMap key has at most 253 characters.
  return `class.${metadata?.name}`.slice(0, 253)
}

/**
 * Reads the parameters of a class. If they have an error, the valid entries are applied over the last good parameters.
 * `isUsable` is then false in two cases:
 *
 * - There are no last good parameters.
 * - The source ranges are invalid and the last good parameters have none, so that every client would be admitted.
 */
function readClassParameters(
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
  gatewayClass: GatewayClass = {},
): ParsedParameters & { readonly isUsable: boolean } {
  const reference = gatewayClass.spec?.parametersRef
  const current = readParametersConfigMap(snapshot, reference, reference?.namespace, 'GatewayClass')
  const error = current.error ?? missingTrustedProxiesError(current.values, classField)
  if (error === undefined) return { ...current, isUsable: true }
  const lastGoodText = portsConfigMapOf(snapshot, options)?.data?.[lastGoodKey(gatewayClass)]
  if (lastGoodText === undefined) return { ...current, error, isUsable: false }
  const values = new Map([...parseLastGood(lastGoodText), ...current.values])
  // Without `trusted-proxies`, the keys that need it are turned off.
  for (const key of keysNeedingTrustedProxies(values)) values.delete(key)
  const losesRanges = current.hasInvalidRanges && !values.has('load-balancer-source-ranges')
  return { values, error, isUsable: !losesRanges }
}

/**
 * Reports whether the leader has already recorded a port for one of the Gateway's listeners. Only such a Gateway may
 * use the last good parameters of its class.
 */
function hasRecordedPort(snapshot: GatewaySnapshot, options: GatewayOptions, gateway: Gateway): boolean {
  // The ports ConfigMap has a value such as `shop/web:443` (Gateway and listener port), which `perGatewaySocket`
  // builds.
  const sockets = Object.values(portsConfigMapOf(snapshot, options)?.data ?? {})
  return gateway.spec?.listeners?.some((listener) => sockets.includes(perGatewaySocket(gateway, listener))) ?? false
}
