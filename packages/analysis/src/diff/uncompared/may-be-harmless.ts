// Which changed values a report may propose for `diff.harmlessValues`. A team can still list any other by hand.

import { annotations, settings } from '@kubewire/nginx-gen'

/** The annotations and ConfigMap keys of the ingress controller that can affect access. */
export const accessKeys: ReadonlySet<string> = new Set([
  ...annotations.flatMap(({ names, access }) => (access === 'harmless' ? [] : names)),
  ...Object.entries(settings).flatMap(([key, { access }]) => (access === 'harmless' ? [] : [key])),
])

const accessWords =
  /auth|login|oidc|password|secret|cert|ssl|tls|https|secur|(?<!pull)polic|allow|deny|whitelist|blacklist|cidr|ipblock|middleware|range|cors|redirect|snippet|filter|ingress|route|gateway|host|service|expose|public|patch|components|\bports?\b/i

/** False if the path names a setting that affects access, or has a word that suggests one. */
export function mayBeHarmless(path: string): boolean {
  return !accessWords.test(path) && !path.split(/[^\w-]+/).some((key) => accessKeys.has(key))
}
