// Reads the ExtensionRef filters of Gateway API routes, for gateway.ts and gateway-policy.ts. Such a filter names a
// ConfigMap whose keys are annotation names. Its entries are parsed as the annotations of a synthetic Ingress, so they
// mean the same as on an Ingress.
//
// A `Family` is a group of related annotations, such as those for rate limits. `features` has the parsed value of each
// family, by its name. A `Fault` is an error, with the reason and message for a status condition.

import { type ConfigMap, quoteFound } from '@kubewire/kube-model'
import { type Fault, type GatewayReference, isFault } from '@kubewire/kube-model/gateway'
import { flag } from '../../language/values/values.ts'
import { affinity } from '../annotations/affinity.ts'
import { basicAuth } from '../annotations/basic-auth.ts'
import { externalAuth } from '../annotations/external-auth.ts'
import { proxy } from '../annotations/proxy.ts'
import { rateLimit } from '../annotations/rate-limit.ts'
import { sourceRanges } from '../annotations/source-ranges.ts'
import { sslRedirect, withoutSslRedirect } from '../annotations/ssl-redirect.ts'
import { objectVersionKey } from '../flags/gateway-options.ts'
import { type Family, featureOf } from '../model/annotation.ts'
import { explicitKeysFeature, passCertificateKey } from '../model/gateway.ts'
import type { FeatureValues } from '../model/location.ts'
import { memoizeByIdentity } from '../model/once-per-object.ts'
import type { ConfigFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import type { IngressReader } from './read-ingress.ts'

const annotationNamesOf = ({ annotations }: Family<unknown>): readonly string[] =>
  annotations.flatMap(({ names }) => names)

/** The annotations for authentication and source ranges that an ExtensionRef or a Gateway's `parametersRef` can set. */
export const gatewayAccessAnnotations: readonly string[] = [externalAuth, basicAuth, sourceRanges]
  .flatMap(annotationNamesOf)
  .filter((name) => !/^auth-(snippet|keepalive)/.test(name))

/** The two keys that together enable TLS to the backend without verification. */
const skipVerifyKeys = ['backend-protocol', 'proxy-ssl-verify']

/** The annotations that an ExtensionRef may set. */
export const extensionRefAnnotations: readonly string[] = [
  ...gatewayAccessAnnotations,
  ...annotationNamesOf(rateLimit),
  ...annotationNamesOf(affinity).filter((name) => name !== 'affinity-canary-behavior'),
  ...skipVerifyKeys,
  passCertificateKey,
  ...[
    'proxy-body-size',
    'client-body-buffer-size',
    'proxy-request-buffering',
    'proxy-buffering',
    'proxy-buffer-size',
    'proxy-buffers-number',
  ],
  ...['proxy-connect-timeout', 'proxy-read-timeout', 'proxy-send-timeout', 'rewrite-target', 'x-forwarded-prefix'],
]

/** The combined settings of a list of ExtensionRef filters. */
export interface ExtensionRefSettings {
  readonly features: FeatureValues
  /** The files that the settings need, such as a password file. */
  readonly files: readonly ConfigFile[]
  readonly configMaps: readonly ConfigMap[]
  /** Whether the backend is reached over TLS without verifying its certificate. */
  readonly skipsTlsVerification: boolean
}

const unsupportedValueError = (message: string): Fault => ({ reason: 'UnsupportedValue', message })

/**
 * Reads and merges the ConfigMaps of `references`. An invalid value is an error here, even if it would only cause a
 * warning on an Ingress, so that no setting is silently dropped. An unsupported key is an error too, except for
 * `session-cookie-hash`, which is ignored.
 */
export function readExtensionRefs(
  context: ReadContext,
  reader: IngressReader,
  namespace: string,
  references: readonly GatewayReference[],
): ExtensionRefSettings | Fault {
  const merged = mergeConfigMaps(context, namespace, references)
  if (isFault(merged)) return merged
  const { values, configMaps } = merged
  const configMapNames = references.map(({ name }) => name).join()
  const label = `ConfigMap ${namespace}/${configMapNames}`

  // The `skipVerifyKeys` are checked here and then removed, so that they are not parsed as annotations.
  const [protocol, verify] = skipVerifyKeys.map((key) => values.get(key)?.trim())
  const skipsTlsVerification = protocol !== undefined || verify !== undefined
  const hasBothKeys = /^(?:HTTPS|GRPCS)$/i.test(protocol ?? '') && /^(?:off|false)$/i.test(verify ?? '')
  if (skipsTlsVerification && !hasBothKeys)
    return unsupportedValueError(
      `${label}: TLS without verification needs both backend-protocol: HTTPS (or GRPCS) and proxy-ssl-verify: "off"; to verify, use a BackendTLSPolicy`,
    )
  for (const key of skipVerifyKeys) values.delete(key)

  // This key sends the client's certificate to the backend. The value `false` is treated like an absent key.
  const passText = values.get(passCertificateKey) ?? 'false'
  const passesCertificate = flag.parse(passText.trim())
  if (passesCertificate === undefined)
    return unsupportedValueError(
      `${label}: ${passCertificateKey}: expected ${flag.expected}, found ${quoteFound(passText)}`,
    )
  if (!passesCertificate) values.delete(passCertificateKey)

  const parsed = readEntriesAsAnnotations(context, reader, namespace, configMapNames, values)
  return isFault(parsed) ? parsed : { ...parsed, configMaps, skipsTlsVerification }
}

/** Returns the ConfigMaps of `references` and their combined entries. No key may occur twice. */
function mergeConfigMaps(
  context: ReadContext,
  namespace: string,
  references: readonly GatewayReference[],
): { readonly values: Map<string, string>; readonly configMaps: readonly ConfigMap[] } | Fault {
  const values = new Map<string, string>()
  const configMaps: ConfigMap[] = []
  for (const { group, kind, name } of references) {
    if (group || kind !== 'ConfigMap')
      return { reason: 'InvalidKind', message: `an ExtensionRef must name a ConfigMap (group ""), not ${kind} ${name}` }
    const label = `ConfigMap ${namespace}/${name}`
    const configMap = context.snapshot.configMaps.get(name, namespace)
    if (configMap === undefined)
      return { reason: 'BackendNotFound', message: `${label} does not exist`, isMissing: true }
    // Do not use a version of the ConfigMap that has already made nginx reject a configuration.
    const rejection = nginxRejectionOf(context, objectVersionKey(configMap))
    if (rejection !== undefined) return unsupportedValueError(`${label}: ${rejection}`)
    const entries = Object.entries(configMap.data ?? {})
    if (entries.length === 0) return unsupportedValueError(`${label} has no data`)
    for (const [key, value] of entries) {
      // Ignores this retired key, which many Ingresses still have among their cookie annotations. It never restricted
      // access.
      if (key === 'session-cookie-hash') continue
      if (!extensionRefAnnotations.includes(key))
        return unsupportedValueError(`${label}: the key ${quoteFound(key)} is not supported in an ExtensionRef`)
      if (values.has(key)) return unsupportedValueError(`${label}: another ExtensionRef of the rule sets ${key} too`)
      values.set(key, String(value))
    }
    configMaps.push(configMap)
  }
  return { values, configMaps }
}

/**
 * Parses ConfigMap entries as annotations. `names` has the ConfigMaps' names, joined by commas, for messages and rate
 * limit zones.
 */
export function readEntriesAsAnnotations(
  { options }: ReadContext,
  reader: IngressReader,
  namespace: string,
  configMapNames: string,
  values: ReadonlyMap<string, string>,
): Pick<ExtensionRefSettings, 'features' | 'files'> | Fault {
  const label = `ConfigMap ${namespace}/${configMapNames}`
  for (const [key, value] of values) if (value.trim() === '') return unsupportedValueError(`${label}: ${key} is empty`)
  const prefix = `${options.annotationsPrefix}/`
  const annotations = Object.fromEntries([...values].map(([key, value]) => [prefix + key, value]))
  // The synthetic Ingress's name identifies its rate limit zones. The colon keeps it distinct from any real Ingress.
  const { features, files, problems } = reader({
    metadata: { namespace, name: `extension:${configMapNames}`, annotations },
  })
  const [problem] = problems
  if (problem !== undefined) {
    // The path is `metadata.annotations["PREFIX/KEY"]`.
    const key = problem.path.split(prefix)[1]?.slice(0, -'"]'.length)
    return {
      ...unsupportedValueError(`${label}: ${key}: ${problem.message}`),
      isMissing: problem.missing !== undefined,
    }
  }
  const missingKey = missingAuthKey(values)
  if (missingKey !== undefined) return unsupportedValueError(`${label}: authentication needs the key ${missingKey}`)
  return { features: withExplicitKeys(withRouteDefaults(features, values), values), files }
}

/**
 * Records which access settings (`gatewayAccessAnnotations` and `passCertificateKey`) the user wrote in `values`, by listing
 * their keys in `features[explicitKeys]`. The parsed values alone do not show whether a setting was written there or
 * inherited from the controller's ConfigMap.
 */
function withExplicitKeys(features: FeatureValues, values: ReadonlyMap<string, string>): FeatureValues {
  const keys = [...gatewayAccessAnnotations, passCertificateKey].filter((key) => values.has(key))
  return memoizeDerivedFeatures(features, `explicit ${keys}`, () => ({ ...features, [explicitKeysFeature]: keys }))
}

/**
 * Returns nginx's error message if it has rejected a configuration because of a Secret, ConfigMap or regex. `key` is
 * `namespace/name@resourceVersion` for an object, or else the regex itself.
 */
export function nginxRejectionOf({ lookUpNginxError: lookUp, options }: ReadContext, key: string): string | undefined {
  return lookUp === undefined ? options.gateway?.rejected?.[key] : lookUp(key)
}

/** Returns a required key that is missing although other keys of basic or external authentication are set. */
function missingAuthKey(values: ReadonlyMap<string, string>): string | undefined {
  const usesAuthFamily = ({ annotations }: Family<unknown>): boolean =>
    annotations.some(({ names: [name] }) => name.startsWith('auth-') && values.has(name))
  const required = usesAuthFamily(basicAuth) ? ['auth-type', 'auth-secret'] : []
  if (usesAuthFamily(externalAuth)) required.push('auth-url')
  return required.find((key) => !values.has(key))
}

/**
 * Removes what applies only to Ingresses: the HTTPS redirect, `proxy_redirect` and the default body size limit. Without
 * a limit, request bodies are streamed, unless `proxy-request-buffering` is set. `explicitEntries` has the user's own entries.
 */
export function withRouteDefaults(
  features: FeatureValues,
  explicitEntries: ReadonlyMap<string, string> = new Map(),
): FeatureValues {
  const setsBuffering = explicitEntries.has('proxy-request-buffering')
  const setsBodySize = explicitEntries.has('proxy-body-size')
  return memoizeDerivedFeatures(features, `defaults ${setsBuffering} ${setsBodySize}`, () => {
    const proxySettings = featureOf(features, proxy)
    const withoutBodyLimit = { bodySize: '0', requestBuffering: setsBuffering ? proxySettings.requestBuffering : 'off' }
    return {
      ...features,
      [sslRedirect.name]: withoutSslRedirect(featureOf(features, sslRedirect)),
      [proxy.name]: { ...proxySettings, redirectFrom: 'off', ...(setsBodySize ? {} : withoutBodyLimit) },
    }
  })
}

/**
 * Calls `derive` only once for the same `features` and `cacheKey`, which must cover its other inputs. Equal settings
 * then share one object, and so are rendered only once.
 */
function memoizeDerivedFeatures(features: FeatureValues, cacheKey: string, derive: () => FeatureValues): FeatureValues {
  const cache = derivedCacheOf(features)
  const derived = cache.get(cacheKey) ?? derive()
  cache.set(cacheKey, derived)
  return derived
}

const derivedCacheOf = memoizeByIdentity((_: FeatureValues) => new Map<string, FeatureValues>())
