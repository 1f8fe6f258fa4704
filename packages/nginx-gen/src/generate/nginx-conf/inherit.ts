// Keeps nginx.conf small: default directives are written once in `http` ("hoisted"), and a location contains only those
// that differ. nginx inherits all directives of one name together or not at all, so they are compared as a group. Used
// when locations are rendered.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { ConfigNode, Directive } from '../../language/syntax/node.ts'
import { errorHandling } from '../../read/annotations/default-backend.ts'
import { externalAuth } from '../../read/annotations/external-auth.ts'
import { mirror } from '../../read/annotations/mirror.ts'
import { snippets } from '../../read/annotations/snippets.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'

/** The directives of an outer block. Maps each directive name to the serialized arguments of all its occurrences. */
export type InheritedDirectives = ReadonlyMap<string, string>

/** Indexes the directives of an outer block for `withoutInherited`. */
export function indexInheritedDirectives(nodes: readonly ConfigNode[]): InheritedDirectives {
  const lists = new Map<string, Directive[]>()
  for (const node of nodes) {
    if (node.kind !== 'directive') continue
    lists.set(node.name, [...(lists.get(node.name) ?? []), node])
  }
  return new Map([...lists].map(([name, list]) => [name, argumentsText(list)]))
}

/** Removes the directives that a block would inherit unchanged from its outer block. */
export function withoutInherited(nodes: readonly ConfigNode[], outer: InheritedDirectives): readonly ConfigNode[] {
  const byName = new Map<string, Directive[]>()
  for (const node of nodes) {
    if (node.kind === 'directive' && outer.has(node.name))
      byName.set(node.name, [...(byName.get(node.name) ?? []), node])
  }
  const inheritedNames = new Set<string>()
  for (const [name, list] of byName) if (argumentsText(list) === outer.get(name)) inheritedNames.add(name)
  if (inheritedNames.size === 0) return nodes
  return nodes.filter((node) => node.kind !== 'directive' || !inheritedNames.has(node.name))
}

function argumentsText(list: readonly Directive[]): string {
  return JSON.stringify(list.map(({ args }) => args))
}

/**
 * Reports whether the location defaults can be moved to `http` without changing behaviour. They cannot if there are
 * snippets (raw nginx configuration from users), or helper locations for external authentication, mirroring or error
 * pages. Such blocks would inherit the defaults from `http`, whereas in ingress-nginx they do not get them.
 */
export function mayHoistDefaultsToHttp({ settings, servers }: Model): boolean {
  if (settings['http-snippet'] || settings['server-snippet'] || settings['location-snippet']) return false
  return settings['custom-http-errors'].length === 0 && servers.every(hasNoSnippetsOrHelpers)
}

/**
 * Reports whether a server has no snippet and needs no helper location. `featureOf` returns a location's parsed value
 * for one group of annotations. The result is cached for each server object.
 */
const hasNoSnippetsOrHelpers = memoizeByIdentity(
  ({ snippet, locations }: Server) =>
    snippet === undefined &&
    locations.every(
      ({ features }) =>
        featureOf(features, snippets).location === undefined &&
        featureOf(features, externalAuth) === undefined &&
        featureOf(features, mirror) === undefined &&
        featureOf(features, errorHandling).codes === undefined,
    ),
)
