// Adapts parsed Ingress annotations (`features`) for use as the settings of a Gateway API route. Used for ExtensionRef
// filters, for the policy of a Gateway, and for routes that have neither.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { balancing } from '../annotations/balancing.ts'
import type { ProxyAnnotations } from '../annotations/protocol-table.ts'
import { proxy } from '../annotations/proxy.ts'
import { sslRedirect, withoutSslRedirect } from '../annotations/ssl-redirect.ts'
import { featureOf } from '../model/annotation.ts'
import { explicitKeysFeature } from '../model/gateway-keys.ts'
import type { FeatureValues } from '../model/location.ts'

/**
 * Records the `keys` of the access settings that the user wrote, under `explicitKeysFeature`. The parsed values alone
 * do not show whether a setting was written by the user or inherited from the controller's ConfigMap.
 */
export function withExplicitKeys(features: FeatureValues, keys: readonly string[]): FeatureValues {
  return memoizeDerivedFeatures(features, `explicit ${keys}`, () => ({ ...features, [explicitKeysFeature]: keys }))
}

/**
 * Removes the defaults that apply only to Ingresses: the HTTPS redirect, `proxy-redirect-*`, `service-upstream` and the
 * body size limit. Without a limit, request bodies are streamed, unless `proxy-request-buffering` is set.
 * `explicitEntries` has the user's own entries.
 */
export function withRouteDefaults(
  features: FeatureValues,
  explicitEntries: ReadonlyMap<string, string> = new Map(),
): FeatureValues {
  const setsBuffering = explicitEntries.has('proxy-request-buffering')
  const setsBodySize = explicitEntries.has('proxy-body-size')
  const setsRedirect = explicitEntries.has('proxy-redirect-from') || explicitEntries.has('proxy-redirect-to')
  const setsUpstream = explicitEntries.has('service-upstream')
  return memoizeDerivedFeatures(
    features,
    `defaults ${[setsBuffering, setsBodySize, setsRedirect, setsUpstream]}`,
    () => {
      const proxySettings = featureOf(features, proxy)
      const withoutBodyLimit = {
        bodySize: '0',
        requestBuffering: setsBuffering ? proxySettings.requestBuffering : 'off',
      }
      const redirectFrom = setsRedirect && rewritesRedirects(proxySettings) ? proxySettings.redirectFrom : 'off'
      return {
        ...features,
        ...(!setsUpstream && { [balancing.name]: { ...featureOf(features, balancing), usesClusterIp: false } }),
        [sslRedirect.name]: withoutSslRedirect(featureOf(features, sslRedirect)),
        [proxy.name]: { ...proxySettings, redirectFrom, ...(setsBodySize ? {} : withoutBodyLimit) },
      }
    },
  )
}

/** nginx's `default` replaces only the name of the `upstream`, which no backend sees. */
function rewritesRedirects({ redirectFrom, redirectTo }: ProxyAnnotations): boolean {
  return redirectFrom !== 'off' && redirectFrom !== 'default' && redirectTo !== 'off'
}

/** Returns the proxy settings of an Ingress or a route whose defaults `withRouteDefaults` changes, and no trace shows. */
export function proxyingOf(features: FeatureValues): {
  readonly requestBuffering: string
  readonly proxyRedirect: string
} {
  const settings = featureOf(features, proxy)
  return {
    requestBuffering: settings.requestBuffering,
    proxyRedirect: rewritesRedirects(settings) ? `${settings.redirectFrom} to ${settings.redirectTo}` : 'off',
  }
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
