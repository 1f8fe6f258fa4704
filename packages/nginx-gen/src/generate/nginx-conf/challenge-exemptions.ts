// Lets an ACME challenge pass the checks that the server of another name makes for all its paths. The server's snippet
// stays as written: the challenge ends the server's rewrite phase before it, and overrides what its location inherits.

import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { mayContainDirective, snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { exemptHostOf, type Location } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'

/** Renders a `break` for each exempt challenge. It must precede the subject check and the snippets. */
export function renderChallengeBreaks({ locations }: Server): readonly ConfigNode[] {
  const breaks = locations.flatMap((location) => {
    const host = exemptHostOf(location)
    if (host === undefined) return []
    return block('if', ['$kubewire_challenge', '=', literal(host + location.route.path)], [directive('break')])
  })
  return breaks.length === 0 ? [] : [directive('set', '$kubewire_challenge', interpolated('$host$uri')), ...breaks]
}

/** Turns off the access checks that the `location` block of an exempt challenge would inherit from the snippet. */
export function withoutInheritedChecks(
  node: ConfigNode,
  location: Location,
  { snippet }: Server,
  settings: Settings,
): ConfigNode {
  if (exemptHostOf(location) === undefined || snippet === undefined || node.kind !== 'block') return node
  const ownNames = node.children.flatMap((child) => {
    if (child.kind === 'raw') return snippetDirectives(child.text).map(({ name }) => name)
    return child.kind === 'directive' ? child.name : []
  })
  const inherits = (names: RegExp): boolean =>
    mayContainDirective(snippetDirectives(snippet), names) && !ownNames.some((name) => names.test(name))
  const overrides = ['auth_basic', 'auth_request']
    .filter((name) => inherits(new RegExp(`^${name}$`)))
    .map((name) => directive(name, 'off'))
  // A location with a rule of its own inherits none, not even those of `block-cidrs`.
  const addressRules = inherits(/^(?:allow|deny)$/)
    ? [...settings['block-cidrs'].map((range) => directive('deny', literal(range))), directive('allow', 'all')]
    : []
  return { ...node, children: [...node.children, ...overrides, ...addressRules] }
}
