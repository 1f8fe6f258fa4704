// Helpers for finding the key of the main ConfigMap that nginx rejects, by testing configurations with some of the
// keys, and for deciding whether that key may be dropped.

import { compareText, type Ingress } from '@kubewire/kube-model'
import { findSettingDefinition } from '../../read/config-map/parse.ts'
import type { SettingTexts } from './rejected-settings.ts'

const listenerKeys = /^(?:ssl-|http2-|use-(?:proxy-protocol|http2)$|bind-address$|disable-ipv6$|reuse-port$)/
/** Keys that protect something, in addition to those whose definition is marked `protective`. */
const otherProtectionKeys =
  /^(?:global-auth-|hsts|limit-|hide-headers$|force-ssl-redirect$|enable-real-ip$|use-forwarded-headers$)/

/**
 * Reports whether dropping a key could lock clients out or let them in, because it configures a listener or a
 * protection.
 */
export function affectsClientAccess(key: string): boolean {
  return findSettingDefinition(key)?.protective === true || listenerKeys.test(key) || otherProtectionKeys.test(key)
}

/**
 * Reports whether a key that is part of the running configuration may be dropped once it has blocked reloads for too
 * long. A snippet is never dropped, because it could contain a protection or a listener.
 */
export function isExpendableSetting(key: string): boolean {
  return !affectsClientAccess(key) && !key.endsWith('-snippet')
}

/**
 * Sorts the keys so that each can be tested together with the keys before it. Keys with the value `true` come first,
 * because they may enable a feature. Next come the `definers`, on which other keys may depend: `http-snippet` can
 * define a variable that a log format uses. The rest follow by name.
 */
export function sortKeysByDependency(data: SettingTexts): readonly string[] {
  const definers = [
    'annotations-risk-level',
    'main-snippet',
    'http-snippet',
    'server-snippet',
    'location-snippet',
    'global-auth-url',
  ]
  const rank = (key: string): number => {
    if (data[key] === 'true') return -1
    return definers.includes(key) ? definers.indexOf(key) : definers.length
  }
  return Object.keys(data).sort((a, b) => rank(a) - rank(b) || compareText(a, b))
}

/**
 * Returns a minimal valid Ingress with the class and namespace of the given one. A test of the settings includes it,
 * because some settings, such as global authentication, are rendered only in the location of an Ingress.
 */
export function buildSettingsTestIngress({ metadata, spec }: Ingress): Ingress {
  const annotations = Object.entries(metadata?.annotations ?? {}).filter(
    ([key]) => key === 'kubernetes.io/ingress.class',
  )
  const { defaultBackend: _, ...rest } = spec ?? {}
  return {
    // The underscore is not valid in an object name, so this cannot collide with a real Ingress.
    metadata: { ...metadata, name: 'settings_test', annotations: Object.fromEntries(annotations) },
    spec: { ...rest, tls: [], rules: [{ host: 'settings.invalid' }] },
  }
}
