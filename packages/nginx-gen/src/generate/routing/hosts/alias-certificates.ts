// Finds the host names that must not get the certificate of a wildcard `server-alias`. The certificate of the alias
// `*.example.org` matches shop.example.org, even if an Ingress or a Gateway API route serves that host itself.
// shared-memory/backends.ts marks such names, so that Lua skips the alias when it selects a certificate.

import { coversHostname } from '@kubewire/kube-model/gateway'
import type { Model, RoutingTableHost } from '../../../read/model/model.ts'
import { namesOfHosts, namesWithoutServer } from './listed-names.ts'

/**
 * Returns the served names that would wrongly get the certificate of a wildcard `server-alias`, such as the host
 * `shop.example.org` under the alias `*.example.org`. If the wildcard hostname of a Gateway API route covers the whole
 * alias, the alias itself is returned.
 */
export function namesUnderWildcardAliases(model: Model): readonly string[] {
  const aliases = wildcardAliasesOf(model)
  if (aliases.length === 0) return []
  const aliasSet = new Set(aliases)
  const servedNames: readonly RoutingTableHost[] = [
    ...namesOfHosts(model.servers, model.wwwRedirects),
    ...namesWithoutServer(model),
  ]
  return servedNames.flatMap(({ match, name, isRoute }) => {
    const parentWildcard = name.replace(/^[^.]+/, '*')
    if (match === 'exact') return aliasSet.has(parentWildcard) ? [name] : []
    return isRoute ? aliases.filter((alias) => coversHostname(name, alias)) : []
  })
}

/** Returns the wildcards that have a certificate but are not the host of a server, and must therefore be aliases. */
function wildcardAliasesOf({ tls, servers }: Model): readonly string[] {
  const wildcards = Object.keys(tls.hosts).filter((name) => name.startsWith('*.'))
  if (wildcards.length === 0) return []
  const hosts = new Set(servers.map(({ host }) => host))
  return wildcards.filter((name) => !hosts.has(name))
}
