// What the `parametersRef` of a Gateway sets for all its routes: access rules with the keys of an ExtensionRef, and
// compression with those of the controller's ConfigMap. gateway-parameters.ts reads the other keys.

import { type ConfigMap, keyOf, quoteFound } from '@kubewire/kube-model'
import { type Fault, type Gateway, isFault } from '@kubewire/kube-model/gateway'
import { type CompressionSettings, compressionSettings } from '../config-map/compression.ts'
import { versionKey } from '../flags/gateway-options.ts'
import { type GatewayPolicy, isGiven } from '../model/gateway.ts'
import type { ConfigFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import { accessAnnotations, readAnnotations, rejectionOf } from './gateway-extensions.ts'
import type { IngressReader } from './read-ingress.ts'

/** `gzip-disable` is left out: it is a regex that nginx would run. */
const compressionKeys = Object.keys(compressionSettings).filter((key) => key !== 'gzip-disable')

/** Whether a key of a Gateway's ConfigMap is for its routes. */
export function isPolicyKey(key: string): boolean {
  return accessAnnotations.includes(key) || compressionKeys.includes(key)
}

/** A policy, and what nginx loads for it. */
export interface ReadPolicy {
  readonly policy: GatewayPolicy
  readonly files: readonly ConfigFile[]
  readonly configMap: ConfigMap
}

/** `undefined` if the Gateway sets nothing for its routes. `readParameters` reports a broken reference. */
export function readPolicy(
  context: ReadContext,
  reader: IngressReader,
  { metadata, spec }: Gateway,
): ReadPolicy | Fault | undefined {
  const { name } = spec?.infrastructure?.parametersRef ?? {}
  const configMap = name === undefined ? undefined : context.snapshot.configMaps.get(name, metadata?.namespace)
  const entriesOf = (keys: readonly string[]): ReadonlyMap<string, string> =>
    new Map(
      Object.entries(configMap?.data ?? {}).flatMap(([key, text]) => (keys.includes(key) ? [[key, String(text)]] : [])),
    )
  const [access, compressing] = [entriesOf(accessAnnotations), entriesOf(compressionKeys)]
  if (configMap === undefined || access.size + compressing.size === 0) return undefined
  const source = `ConfigMap ${keyOf(configMap)}`
  const common = { reason: 'InvalidParameters', path: 'spec.infrastructure.parametersRef' }
  const rejection = rejectionOf(context, versionKey(configMap))
  if (rejection !== undefined) return { ...common, message: `${source}: ${rejection}` }
  const compression = compressing.size === 0 ? undefined : readCompression(compressing, context.settings)
  if (typeof compression === 'string') return { ...common, message: `${source}: ${compression}` }
  const read = readAnnotations(context, reader, metadata?.namespace ?? '', name ?? '', access)
  if (isFault(read)) return { ...read, ...common }
  return { policy: { source, features: read.features, compression }, files: read.files, configMap }
}

/** The same, and `undefined` for a Gateway that a mistake in its policy has rejected. */
export function acceptedPolicy(context: ReadContext, reader: IngressReader, gateway: Gateway): ReadPolicy | undefined {
  const read = readPolicy(context, reader, gateway)
  return isFault(read) ? undefined : read
}

/** Whether a policy asks clients who they are, which only HTTP can. */
export function authenticates({ features }: GatewayPolicy): boolean {
  return isGiven(features, 'auth-url', 'auth-type')
}

/** The controller's settings with these entries, or the first mistake. */
function readCompression(
  entries: ReadonlyMap<string, string>,
  defaults: CompressionSettings,
): CompressionSettings | string {
  const values = new Map<string, unknown>()
  for (const [key, { value: parser }] of Object.entries(compressionSettings)) {
    const text = entries.get(key)?.trim()
    const value = text === undefined ? defaults[key as keyof CompressionSettings] : parser.parse(text)
    values.set(key, value)
    if (text === undefined) continue
    if (value === undefined) return `${key}: expected ${parser.expected}, found ${quoteFound(text)}`
    if (key.endsWith('-types') && !mediaTypes.test(String(value)))
      return `${key}: expected up to 64 media types of at most 46 characters, found ${quoteFound(text)}`
    if (typeof value === 'number' && value > mostBytes) return `${key}: expected at most ${mostBytes}, found ${value}`
  }
  return Object.fromEntries(values) as unknown as CompressionSettings
}

/** A longer name does not fit a bucket of nginx's hash of types, and nginx would reject the configuration. */
const mediaTypes = /^[\w.+/*-]{1,46}(?: +[\w.+/*-]{1,46}){0,63}$/

const mostBytes = 2 ** 30
