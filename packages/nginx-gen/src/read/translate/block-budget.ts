// Finds the Ingresses that exceed `--max-server-blocks` in their namespace. With dynamic routing, most hosts are
// entries in the Lua routing table. Some features need a real `server` block, and each block makes every reload slower.
// allowed-part.ts applies the result.

import { captureNames } from '../annotations/captures.ts'
import { clientCertificates } from '../annotations/client-certificates.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { aliasPatterns } from '../claims/name-pattern.ts'
import { budgets } from '../flags/budgets.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { featureOf } from '../model/annotation.ts'
import type { ReadIngress } from './drafts.ts'
import { compareIngresses } from './select.ts'

/**
 * Reports whether an Ingress's hosts need server blocks (see generate/routing/plan-hosts.ts). Snippets are not counted,
 * because their authors are trusted like administrators.
 */
export function needsServerBlocks({ features, ingress, isCanary }: ReadIngress, prefix: string): boolean {
  const { ciphers, prefersServerCiphers, aliases } = featureOf(features, serverAnnotations)
  // ModSecurity needs a server block. So does a reference to a capture group such as `$1`, except in `rewrite-target`
  // and `x-forwarded-prefix`.
  const isCostly = ([key, text]: readonly [string, string]): boolean => {
    // An annotation with another prefix gets the name `-snippet`, so that it is ignored like a snippet.
    const name = key.startsWith(`${prefix}/`) ? key.slice(prefix.length + 1) : '-snippet'
    if (/^enable-(?:modsecurity|owasp-core-rules)$/.test(name)) return true
    return /\$\{?[1-9]/.test(text) && !/-snippet$|^(?:rewrite-target|x-forwarded-prefix)$/.test(name)
  }
  return (
    !isCanary &&
    ((featureOf(features, clientCertificates) ?? ciphers ?? prefersServerCiphers) !== undefined ||
      aliases.flatMap(aliasPatterns).some(({ match }) => match !== 'exact') ||
      captureNames(ingress, prefix).size > 0 ||
      Object.entries(ingress.metadata?.annotations ?? {}).some(isCostly))
  )
}

/** Returns the maximum number of server blocks per namespace. */
export function blockLimit({ maxServerBlocks = budgets.serverBlocksPerNamespace }: ControllerOptions): number {
  return maxServerBlocks
}

/**
 * Given the Ingresses of one namespace that need server blocks, returns those that exceed `limit`. Older Ingresses have
 * priority.
 */
export function overBlockBudget(needingBlocks: readonly ReadIngress[], limit: number): readonly ReadIngress[] {
  const hosts = new Set<string>()
  return needingBlocks
    .toSorted((a, b) => compareIngresses(a.ingress, b.ingress))
    .filter((one) => {
      const newHosts = new Set(one.hosts.filter((host) => !hosts.has(host)))
      if (hosts.size + newHosts.size > limit) return true
      for (const host of newHosts) hosts.add(host)
      return false
    })
}
