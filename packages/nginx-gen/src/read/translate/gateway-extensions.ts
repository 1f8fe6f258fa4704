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
import { rateLimit } from '../annotations/rate-limit.ts'
import { sourceRanges } from '../annotations/source-ranges.ts'
import { objectVersionKey } from '../flags/gateway-options.ts'
import type { Family } from '../model/annotation.ts'
import { passCertificateKey } from '../model/gateway-keys.ts'
import type { FeatureValues } from '../model/location.ts'
import type { ConfigFile } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import type { IngressReader } from './read-ingress.ts'
import { withExplicitKeys, withRouteDefaults } from './route-features.ts'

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
  ...['proxy-redirect-from', 'proxy-redirect-to', 'service-upstream'],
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

/** The ExtensionRef filters that have been read, or their errors, keyed by `extensionRefKey`. */
export type ExtensionRefCache = Map<string, ExtensionRefSettings | Fault>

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

  const skipsTlsVerification = skipVerifyKeys.some((key) => values.has(key))
  const error = takeSkipVerifyKeys(values, label) ?? checkPassCertificate(values, label)
  if (error !== undefined) return error
  const parsed = readEntriesAsAnnotations(context, reader, namespace, configMapNames, values)
  return isFault(parsed) ? parsed : { ...parsed, configMaps, skipsTlsVerification }
}

/**
 * Removes the `skipVerifyKeys` from `values`, so that they are not parsed as annotations. Returns an error unless both
 * are absent, or together they ask for TLS without verification.
 */
function takeSkipVerifyKeys(values: Map<string, string>, label: string): Fault | undefined {
  const [protocol, verify] = skipVerifyKeys.map((key) => values.get(key)?.trim())
  const hasEitherKey = protocol !== undefined || verify !== undefined
  const hasBothKeys = /^(?:HTTPS|GRPCS)$/i.test(protocol ?? '') && /^(?:off|false)$/i.test(verify ?? '')
  if (hasEitherKey && !hasBothKeys)
    return unsupportedValueError(
      `${label}: TLS without verification needs both backend-protocol: HTTPS (or GRPCS) and proxy-ssl-verify: "off"; to verify, use a BackendTLSPolicy`,
    )
  for (const key of skipVerifyKeys) values.delete(key)
  return undefined
}

/**
 * Checks the key that sends the client's certificate to the backend. Returns an error if it is not a boolean, and
 * removes it from `values` if it is `false`, which is treated like an absent key.
 */
function checkPassCertificate(values: Map<string, string>, label: string): Fault | undefined {
  const passText = values.get(passCertificateKey) ?? 'false'
  const passesCertificate = flag.parse(passText.trim())
  if (passesCertificate === undefined)
    return unsupportedValueError(
      `${label}: ${passCertificateKey}: expected ${flag.expected}, found ${quoteFound(passText)}`,
    )
  if (!passesCertificate) values.delete(passCertificateKey)
  return undefined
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
 * Parses ConfigMap entries as annotations. `configMapNames` has the ConfigMaps' names, joined by commas, for messages
 * and rate limit zones.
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
  const explicitAccessKeys = [...gatewayAccessAnnotations, passCertificateKey].filter((key) => values.has(key))
  return { features: withExplicitKeys(withRouteDefaults(features, values), explicitAccessKeys), files }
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
 * Returns nginx's error message if it has rejected a configuration because of a Secret, ConfigMap or regex. `key` is
 * `namespace/name@resourceVersion` for an object, or else the regex itself.
 */
export function nginxRejectionOf({ lookUpNginxError, options }: ReadContext, key: string): string | undefined {
  return lookUpNginxError === undefined ? options.gateway?.rejected?.[key] : lookUpNginxError(key)
}
