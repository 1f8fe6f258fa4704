// Finds the Ingresses that exceed `--max-server-blocks` in their namespace. With dynamic routing, most hosts are
// entries in the Lua routing table. Some features need a real `server` block, and each block makes every reload slower.
// allowed-part.ts applies the result.

import { listCaptureGroups } from '../annotations/captures.ts'
import { clientCertificates } from '../annotations/client-certificates.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { aliasPatterns } from '../claims/name-pattern.ts'
import { resourceLimits } from '../flags/budgets.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { featureOf } from '../model/annotation.ts'
import type { ParsedIngress } from './drafts.ts'
import { compareIngresses } from './select.ts'

/**
 * Reports whether an Ingress's hosts need server blocks that count against the limit. Snippets are not counted, because
 * their authors are trusted like administrators.
 *
 * @param prefix - the annotation prefix, such as `nginx.ingress.kubernetes.io`
 */
export function needsServerBlocks({ features, ingress, isCanary }: ParsedIngress, prefix: string): boolean {
  // A canary only adds a backend to the paths of another Ingress.
  if (isCanary) return false
  // `featureOf` returns the parsed values of one group of annotations. nginx sets these TLS options per server.
  if (featureOf(features, clientCertificates) !== undefined) return true
  const { ciphers, prefersServerCiphers, aliases } = featureOf(features, serverAnnotations)
  if (ciphers !== undefined || prefersServerCiphers !== undefined) return true
  // A `server-alias` with a wildcard or regex needs a block, and so does a named capture group, such as `(?<id>…)`.
  if (aliases.flatMap(aliasPatterns).some(({ match }) => match !== 'exact')) return true
  if (listCaptureGroups(ingress, prefix).size > 0) return true
  return Object.entries(ingress.metadata?.annotations ?? {}).some(
    ([key, text]) => key.startsWith(`${prefix}/`) && annotationNeedsBlock(key.slice(prefix.length + 1), text),
  )
}

function annotationNeedsBlock(name: string, text: string): boolean {
  if (name === 'enable-modsecurity' || name === 'enable-owasp-core-rules') return true
  if (name.endsWith('-snippet')) return false
  // Lua can expand a reference such as `$1` or `${1}` only in these two annotations. In any other, it needs a block.
  if (name === 'rewrite-target' || name === 'x-forwarded-prefix') return false
  return /\$\{?[1-9]/.test(text)
}

/** Returns the maximum number of server blocks per namespace. */
export function serverBlockLimit({
  maxServerBlocks = resourceLimits.serverBlocksPerNamespace,
}: ControllerOptions): number {
  return maxServerBlocks
}

/**
 * Given the Ingresses of one namespace that need server blocks, returns those that exceed `limit`. Each distinct host
 * counts as one block. Older Ingresses have priority, and one that does not fit uses none of the limit.
 */
export function findIngressesOverBlockLimit(
  ingressesNeedingBlocks: readonly ParsedIngress[],
  limit: number,
): readonly ParsedIngress[] {
  const admittedHosts = new Set<string>()
  return ingressesNeedingBlocks
    .toSorted((a, b) => compareIngresses(a.ingress, b.ingress))
    .filter((parsed) => {
      const newHosts = new Set(parsed.hosts.filter((host) => !admittedHosts.has(host)))
      if (admittedHosts.size + newHosts.size > limit) return true
      for (const host of newHosts) admittedHosts.add(host)
      return false
    })
}
