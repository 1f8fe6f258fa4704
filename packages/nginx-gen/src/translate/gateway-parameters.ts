// The ConfigMaps that `parametersRef` of a GatewayClass and of a Gateway name. The class decides what a Gateway may set.

import { parseCidr, quoteFound } from '@kubewire/kube-model'
import {
  type Fault,
  type Gateway,
  type GatewayClass,
  type GatewayReference,
  type GatewaySnapshot,
  isFault,
} from '@kubewire/kube-model/gateway'
import type { GatewayParameters } from '../model/gateway.ts'

const areCidrs = (items: readonly string[]): boolean => items.every((item) => parseCidr(item) !== undefined)
const oneOf = (...words: readonly string[]) =>
  [
    words.join(' or '),
    ([item = '', ...rest]: readonly string[]): boolean => words.includes(item) && rest.length === 0,
  ] as const

/** Each key, with what it expects. */
const keys: Readonly<Record<string, readonly [expected: string, holds: (items: readonly string[]) => boolean]>> = {
  'service-type': oneOf('ClusterIP', 'NodePort', 'LoadBalancer'),
  'external-traffic-policy': oneOf('Local', 'Cluster'),
  'ip-family-policy': oneOf('SingleStack', 'PreferDualStack', 'RequireDualStack'),
  'ip-families': ['IPv4, IPv6 or both', (items) => items.length <= 2 && items.every((item) => /^IPv[46]$/.test(item))],
  'load-balancer-source-ranges': ['CIDRs', areCidrs],
  'trusted-proxies': ['CIDRs', areCidrs],
  'use-proxy-protocol': oneOf('true', 'false'),
}

/** A Gateway may set these unless its class does. The others change who reaches it, or which address its clients have. */
const openKeys = ['external-traffic-policy', 'ip-family-policy', 'ip-families', 'load-balancer-source-ranges']

/** The parameters of a class, or those of one of its Gateways. */
export function readParameters(
  snapshot: GatewaySnapshot,
  gatewayClass: GatewayClass | undefined,
  gateway?: Gateway,
): GatewayParameters | Fault {
  const classRef = gatewayClass?.spec?.parametersRef
  const ofClass = readConfigMap(snapshot, classRef, classRef?.namespace, 'spec.parametersRef')
  if (isFault(ofClass)) return ofClass
  const path = 'spec.infrastructure.parametersRef'
  const own = readConfigMap(snapshot, gateway?.spec?.infrastructure?.parametersRef, gateway?.metadata?.namespace, path)
  if (isFault(own)) return own
  const allowed = ofClass.get('gateway-keys') ?? openKeys.filter((key) => !ofClass.has(key))
  const isNarrower = (key: string): boolean => key === 'service-type' && own.get(key)?.[0] === 'ClusterIP'
  const forbidden = [...own.keys()].find((key) => !allowed.includes(key) && !isNarrower(key))
  if (forbidden !== undefined) return invalid(path, `the GatewayClass does not list ${forbidden} in gateway-keys`)
  const get = (key: string): readonly string[] | undefined => own.get(key) ?? ofClass.get(key)
  const usesProxyProtocol = get('use-proxy-protocol')?.[0]
  if (usesProxyProtocol === 'true' && get('trusted-proxies') === undefined)
    return invalid(
      own.has('use-proxy-protocol') ? path : 'spec.parametersRef',
      'use-proxy-protocol needs trusted-proxies',
    )
  const type = get('service-type')?.[0]
  if (type !== undefined && type !== 'LoadBalancer' && own.has('load-balancer-source-ranges'))
    return invalid(path, `load-balancer-source-ranges does not apply to a ${type} Service`)
  return {
    serviceType: type,
    externalTrafficPolicy: get('external-traffic-policy')?.[0],
    ipFamilyPolicy: get('ip-family-policy')?.[0],
    ipFamilies: get('ip-families'),
    sourceRanges: get('load-balancer-source-ranges'),
    trustedProxies: get('trusted-proxies'),
    usesProxyProtocol: usesProxyProtocol === undefined ? undefined : usesProxyProtocol === 'true',
  }
}

/** The parameters of a Gateway that was accepted. */
export function parametersOf(snapshot: GatewaySnapshot, gateway: Gateway): GatewayParameters {
  const found = readParameters(snapshot, snapshot.gatewayClasses?.get(gateway.spec?.gatewayClassName ?? ''), gateway)
  return isFault(found) ? {} : found
}

function readConfigMap(
  { configMaps }: GatewaySnapshot,
  reference: GatewayReference | undefined,
  namespace: string | undefined,
  path: string,
): ReadonlyMap<string, readonly string[]> | Fault {
  if (reference === undefined) return new Map()
  if (reference.group || reference.kind !== 'ConfigMap' || namespace === undefined)
    return invalid(path, `expected a ConfigMap${namespace ? '' : ' with its namespace'}, found a ${reference.kind}`)
  const label = `ConfigMap ${namespace}/${reference.name}`
  const configMap = configMaps.get(reference.name, namespace)
  if (configMap === undefined) return { ...invalid(path, `${label} does not exist`), isMissing: true }
  const values = new Map<string, readonly string[]>()
  for (const [key, text] of Object.entries(configMap.data ?? {})) {
    const items = String(text)
      .split(/[\s,]+/)
      .filter(Boolean)
    const isList = key === 'gateway-keys' && path === 'spec.parametersRef'
    const [expected, holds] = Object.hasOwn(keys, key) ? (keys[key] ?? []) : []
    if (isList ? items.some((item) => !Object.hasOwn(keys, item)) : holds === undefined)
      return invalid(path, `${label}: ${key}: the known keys are ${Object.keys(keys).join(', ')}`)
    if (holds !== undefined && (items.length === 0 || items.length > 256 || !holds(items)))
      return invalid(path, `${label}: ${key}: expected ${expected}, found ${quoteFound(text)}`)
    values.set(key, items)
  }
  return values
}

function invalid(path: string, message: string): Fault {
  return { reason: 'InvalidParameters', path, message }
}
