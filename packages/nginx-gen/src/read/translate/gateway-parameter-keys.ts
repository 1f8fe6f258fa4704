// Reads and validates one ConfigMap that the `parametersRef` of a GatewayClass or Gateway names, for
// gateway-parameters.ts. Its keys configure the Gateway's Service and its trusted proxies. A class may also have
// `gateway-keys`, which lists the keys that its Gateways may set.
//
// A `Fault` is an error, with the reason and message for a status condition.

import { isLabelKey, parseCidr, quoteFound } from '@kubewire/kube-model'
import type { Fault, GatewayReference, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { isGatewayPolicyKey } from './gateway-policy.ts'

/** The valid values of a key. Every value is parsed as a list of items. */
interface KeyFormat {
  readonly expected: string
  readonly isValid: (items: readonly string[]) => boolean
}

const maxItems = 256

const cidrs: KeyFormat = { expected: 'CIDRs', isValid: (items) => items.every((item) => parseCidr(item) !== undefined) }

function oneOf(...choices: readonly string[]): KeyFormat {
  return { expected: choices.join(' or '), isValid: (items) => items.length === 1 && choices.includes(items[0] ?? '') }
}

const keyFormats: Readonly<Record<string, KeyFormat>> = {
  'service-type': oneOf('ClusterIP', 'NodePort', 'LoadBalancer'),
  'external-traffic-policy': oneOf('Local', 'Cluster'),
  'ip-family-policy': oneOf('SingleStack', 'PreferDualStack', 'RequireDualStack'),
  'ip-families': {
    expected: 'IPv4, IPv6 or both',
    isValid: (items) => items.length <= 2 && items.every((item) => /^IPv[46]$/.test(item)),
  },
  'load-balancer-class': {
    expected: 'a name such as service.k8s.aws/nlb',
    isValid: (items) => items.length === 1 && items.every(isLabelKey),
  },
  'load-balancer-source-ranges': cidrs,
  'trusted-proxies': cidrs,
  'use-proxy-protocol': oneOf('true', 'false'),
  'use-forwarded-proto': oneOf('true', 'false'),
}

/** The fields that errors point to, in a GatewayClass and in a Gateway. */
export const classField = 'spec.parametersRef'
export const gatewayField = 'spec.infrastructure.parametersRef'

/** The items of each key, such as `['IPv4', 'IPv6']` for `ip-families`. */
export type ParameterValues = ReadonlyMap<string, readonly string[]>

/** The valid entries of a ConfigMap, and its first error. */
export interface ParsedParameters {
  readonly values: ParameterValues
  readonly error: Fault | undefined
  /** Whether an entry that restricts source ranges is invalid. */
  readonly hasInvalidRanges?: boolean
}

/** Reads the ConfigMap of a `parametersRef`. `owner` is the kind of the object that has the reference. */
export function readParametersConfigMap(
  { configMaps }: GatewaySnapshot,
  reference: GatewayReference | undefined,
  namespace: string | undefined,
  owner: 'GatewayClass' | 'Gateway',
): ParsedParameters {
  const isForClass = owner === 'GatewayClass'
  const path = isForClass ? classField : gatewayField
  const values = new Map<string, readonly string[]>()
  if (reference === undefined) return { values, error: undefined }
  if (reference.group || reference.kind !== 'ConfigMap' || namespace === undefined) {
    const message = `expected a ConfigMap${namespace ? '' : ' with its namespace'}, found a ${reference.kind}`
    return { values, error: invalidParametersError(path, message) }
  }
  const label = `ConfigMap ${namespace}/${reference.name}`
  const configMap = configMaps.get(reference.name, namespace)
  if (configMap === undefined)
    return { values, error: { ...invalidParametersError(path, `${label} does not exist`), isMissing: true } }
  const data = configMap.data ?? {}
  let error: Fault | undefined
  for (const [key, text] of Object.entries(data)) {
    // Only a Gateway may have policy keys (access rules and compression), which gateway-policy.ts reads.
    if (!isForClass && isGatewayPolicyKey(key)) continue
    const reason = whyInvalidEntry(key, text, isForClass)
    if (reason === undefined) values.set(key, splitItems(String(text)))
    else error ??= invalidParametersError(path, `${label}: ${key}: ${reason}`)
  }
  // A misspelling of `load-balancer-source-ranges` counts too, because its author meant to restrict clients.
  const hasInvalidRanges = Object.keys(data).some((key) => /source.?range/i.test(key) && !values.has(key))
  return { values, error, hasInvalidRanges }
}

function whyInvalidEntry(key: string, text: string, isForClass: boolean): string | undefined {
  const items = splitItems(String(text))
  const isKnownKey = (name: string): boolean => Object.hasOwn(keyFormats, name)
  const unknownKeyMessage = `the known keys are ${Object.keys(keyFormats).join(', ')}, and for a Gateway those of authentication, source ranges and compression`
  if (isForClass && key === 'gateway-keys') return items.every(isKnownKey) ? undefined : unknownKeyMessage
  const format = isKnownKey(key) ? keyFormats[key] : undefined
  if (format === undefined) return unknownKeyMessage
  const hasValidCount = items.length > 0 && items.length <= maxItems
  return hasValidCount && format.isValid(items) ? undefined : `expected ${format.expected}, found ${quoteFound(text)}`
}

/** Splits a value at commas and white space. */
export function splitItems(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(Boolean)
}

export function invalidParametersError(path: string, message: string): Fault {
  return { reason: 'InvalidParameters', path, message }
}
