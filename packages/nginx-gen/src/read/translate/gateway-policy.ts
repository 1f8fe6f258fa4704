// Reads a Gateway's policy: the keys of its `parametersRef` ConfigMap that apply to all its routes. These are access
// rules, named like Ingress annotations without the prefix (`auth-url`), and compression settings, named as in the
// controller's main ConfigMap (`gzip-min-length`).

import { type ConfigMap, keyOf, quoteFound } from '@kubewire/kube-model'
import { type Fault, type Gateway, isFault } from '@kubewire/kube-model/gateway'
import { type CompressionSettings, compressionSettings } from '../config-map/compression.ts'
import { objectVersionKey } from '../flags/gateway-options.ts'
import type { GatewayPolicy } from '../model/gateway.ts'
import { isSetExplicitly } from '../model/gateway-keys.ts'
import type { ConfigFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import { gatewayAccessAnnotations, nginxRejectionOf, readEntriesAsAnnotations } from './gateway-extensions.ts'
import type { IngressReader } from './read-ingress.ts'

/** `gzip-disable` is excluded, because nginx would run its value as a regex. */
const compressionKeys = Object.keys(compressionSettings).filter((key) => key !== 'gzip-disable')

/** Reports whether a key of a Gateway's ConfigMap belongs to the policy. */
export function isGatewayPolicyKey(key: string): boolean {
  return gatewayAccessAnnotations.includes(key) || compressionKeys.includes(key)
}

/** A policy, with the files that it needs and the ConfigMap that it came from. */
export interface ParsedPolicy {
  readonly policy: GatewayPolicy
  readonly files: readonly ConfigFile[]
  readonly configMap: ConfigMap
}

/**
 * Returns a Gateway's policy, or its first error as a `Fault`. Returns `undefined` if the ConfigMap has no policy keys
 * or does not exist; a missing ConfigMap is reported elsewhere. `reader` parses the access rules as it would parse the
 * annotations of an Ingress.
 */
export function readGatewayPolicy(
  context: ReadContext,
  reader: IngressReader,
  { metadata, spec }: Gateway,
): ParsedPolicy | Fault | undefined {
  const { name } = spec?.infrastructure?.parametersRef ?? {}
  const configMap = name === undefined ? undefined : context.snapshot.configMaps.get(name, metadata?.namespace)
  if (configMap === undefined) return undefined
  const accessEntries = pickEntries(configMap, gatewayAccessAnnotations)
  const compressionEntries = pickEntries(configMap, compressionKeys)
  if (accessEntries.size === 0 && compressionEntries.size === 0) return undefined
  const source = `ConfigMap ${keyOf(configMap)}`
  // nginx may have rejected an earlier configuration because of this version of the ConfigMap.
  const rejection = nginxRejectionOf(context, objectVersionKey(configMap))
  if (rejection !== undefined) return invalidParametersError(source, rejection)
  const compression =
    compressionEntries.size === 0 ? undefined : readCompression(compressionEntries, context.settings, source)
  if (isFault(compression)) return compression
  const parsed = readEntriesAsAnnotations(context, reader, metadata?.namespace ?? '', name ?? '', accessEntries)
  if (isFault(parsed)) return { ...parsed, ...invalidParameters }
  return { policy: { source, features: parsed.features, compression }, files: parsed.files, configMap }
}

/** Like `readGatewayPolicy`, but returns `undefined` instead of an error. */
export function readPolicyIfValid(
  context: ReadContext,
  reader: IngressReader,
  gateway: Gateway,
): ParsedPolicy | undefined {
  const parsed = readGatewayPolicy(context, reader, gateway)
  return isFault(parsed) ? undefined : parsed
}

/** Reports whether a policy requires authentication, which is possible only for HTTP. */
export function requiresAuthentication({ features }: GatewayPolicy): boolean {
  return isSetExplicitly(features, 'auth-url', 'auth-type')
}

function pickEntries({ data }: ConfigMap, keys: readonly string[]): ReadonlyMap<string, string> {
  const entries = Object.entries(data ?? {}).filter(([key]) => keys.includes(key))
  return new Map(entries.map(([key, text]) => [key, String(text)]))
}

const invalidParameters = { reason: 'InvalidParameters', path: 'spec.infrastructure.parametersRef' }

function invalidParametersError(source: string, message: string): Fault {
  return { ...invalidParameters, message: `${source}: ${message}` }
}

/** Returns `defaults` overridden by `entries`, or an error for the first invalid entry of the ConfigMap `source`. */
function readCompression(
  entries: ReadonlyMap<string, string>,
  defaults: CompressionSettings,
  source: string,
): CompressionSettings | Fault {
  const values = new Map<string, unknown>()
  for (const [key, { value: parser }] of Object.entries(compressionSettings)) {
    const text = entries.get(key)?.trim()
    if (text === undefined) {
      values.set(key, defaults[key as keyof CompressionSettings])
      continue
    }
    const value = parser.parse(text)
    if (value === undefined)
      return invalidParametersError(source, `${key}: expected ${parser.expected}, found ${quoteFound(text)}`)
    if (key.endsWith('-types') && !mediaTypeListPattern.test(String(value)))
      return invalidParametersError(
        source,
        `${key}: expected up to 64 media types of at most 46 characters, found ${quoteFound(text)}`,
      )
    if (typeof value === 'number' && value > maxBytes)
      return invalidParametersError(source, `${key}: expected at most ${maxBytes}, found ${value}`)
    values.set(key, value)
  }
  return Object.fromEntries(values) as unknown as CompressionSettings
}

/**
 * Matches up to 64 media types. A name longer than 46 characters does not fit a bucket of nginx's types hash, so nginx
 * would reject the configuration.
 */
const mediaTypeListPattern = /^[\w.+/*-]{1,46}(?: +[\w.+/*-]{1,46}){0,63}$/

/** The upper limit for the numeric compression keys, such as `gzip-min-length`. */
const maxBytes = 2 ** 30
