// Finds the zones that a Corefile defines twice, for server-plans.ts. Two server blocks conflict if they have the same
// transport, zone and port, and listen on a common address.

import type { Problem } from '@kubewire/kube-model'
import type { BlockFacts } from '../corefile/directive.ts'

/** The parts of a server block that decide whether it conflicts with another. */
interface BlockListeners {
  /** `keys` are the addresses before the block's opening brace, and `directives` the names of its directives. */
  readonly facts: Pick<BlockFacts, 'keys' | 'directives'>
  /** The addresses of the `bind` directive. An empty list means all addresses. */
  readonly bind: readonly string[]
}

/**
 * Reports each zone that is defined twice, in one block or in two. A block with a `view` serves only the queries that
 * match it, so it may share its zone with any other block.
 */
export function duplicateZoneProblems(blocks: readonly BlockListeners[]): Problem[] {
  const bindsByZoneUrl = new Map<string, readonly string[][]>()
  const problems: Problem[] = []
  for (const block of blocks) {
    if (block.facts.directives.includes('view')) continue
    const zoneUrlsInBlock = new Set<string>()
    for (const { scheme, zone, port } of block.facts.keys) {
      const zoneUrl = `${scheme}://${zone}:${port}`
      const earlierBinds = bindsByZoneUrl.get(zoneUrl) ?? []
      const isAlreadyDefined =
        zoneUrlsInBlock.has(zoneUrl) || earlierBinds.some((bind) => bindsOverlap(bind, block.bind))
      if (isAlreadyDefined) problems.push(alreadyDefinedProblem(zoneUrl))
      zoneUrlsInBlock.add(zoneUrl)
      bindsByZoneUrl.set(zoneUrl, [...earlierBinds, [...block.bind]])
    }
  }
  return problems
}

function bindsOverlap(a: readonly string[], b: readonly string[]): boolean {
  if (a.length === 0 || b.length === 0) return true
  return a.some((address) => b.includes(address))
}

function alreadyDefinedProblem(zoneUrl: string): Problem {
  const object = { kind: 'Corefile', name: zoneUrl }
  const message = `cannot serve ${zoneUrl} - it is already defined`
  const fallback = 'the configuration is not used'
  return { code: 'DNS_BLOCK_KEY', severity: 'error', object, path: '', message, fallback }
}
