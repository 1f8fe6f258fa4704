// Guesses from its name whether a Helm value or object field may affect which clients can reach a workload.
// `kubewire diff` ignores changes to the values that users list under `diff.harmlessValues` in kubewire.yaml. It
// suggests a value for that list only if `canSuggestAsHarmless` accepts it, although users may add any value
// themselves.

import { annotations } from '@kubewire/nginx-gen'
import { settings } from '@kubewire/nginx-gen/internal'

/** The annotations and ConfigMap keys of the ingress controller that can affect access. */
export const accessSettingNames: ReadonlySet<string> = new Set([
  ...annotations.flatMap(({ names, access }) => (access === 'harmless' ? [] : names)),
  ...Object.entries(settings).flatMap(([key, { access }]) => (access === 'harmless' ? [] : [key])),
])

const strongAccessWords =
  /\b(?:auth[nz]?|authenticat\w+|authoriz\w+|anonymous|oidc|login|acl|hba|rbac|cors|trusted|(?:allow|deny|white|black) ?list|(?:allow|allowed|deny|permit) (?:users|groups|hosts|origins|ips|from|empty))\b/i

/** Reports whether the name of a setting suggests that it controls access. */
export function looksLikeAccessControl(path: string): boolean {
  return strongAccessWords.test(wordsIn(path))
}

/** Splits a name at camelCase boundaries and punctuation: `ldap.allowedUsers` gives `ldap allowed Users`. */
const wordsIn = (path: string): string => path.replaceAll(/(?<=[a-z])(?=[A-Z])|[\W_]+/g, ' ')

/**
 * Words that hint at access control, but are too common for `looksLikeAccessControl` to rely on. They are enough to
 * keep a path from being suggested as harmless. `(?<!pull)polic` matches `networkPolicy`, but not `imagePullPolicy`.
 */
const weakAccessWords =
  /auth|login|oidc|password|secret|cert|ssl|tls|https|secur|(?<!pull)polic|allow|deny|whitelist|blacklist|cidr|ipblock|middleware|range|cors|redirect|snippet|filter|ingress|route|gateway|host|service|expose|public|patch|components|apiVersion|\b(?:ports?|http\.paths)\b/i

/** Reports whether the path of a value names a setting that affects access, or has a word that suggests one. */
export function hintsAtAccess(path: string): boolean {
  if (looksLikeAccessControl(path) || weakAccessWords.test(path)) return true
  return path.split(/[^\w-]+/).some((key) => accessSettingNames.has(key))
}

const credentialWords = /(?:token|key|credential|pass|passwd|passphrase|pwd|salt|psk|dsn)s?\b|string data/i

/** A list of variables has their names in its values, so its path may stand for a credential. */
const variableValuePath = /env\w*\[[^\]]*\]/i

/** Matches the fields that choose a chart, or where it comes from. Its version may be trusted. */
const chartChoicePath =
  /(?:^|\.)(?:chart|repoURL)$|^spec\.url$|\b(?:chart|chartRef|sourceRef|helmCharts\[\*\]|dependencies\[\*\])\.(?:name|namespace|kind|repo\w*)$/

/** Reports whether the path of a value, such as `image.tag`, may be suggested as harmless. */
export function canSuggestAsHarmless(path: string): boolean {
  return !(
    hintsAtAccess(path) ||
    credentialWords.test(wordsIn(path)) ||
    variableValuePath.test(path) ||
    chartChoicePath.test(path)
  )
}
