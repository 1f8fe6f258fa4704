// Adds locations for ACME HTTP-01 challenges to the server blocks of Ingress hosts, when nginx.conf is rendered. They
// let a "solver" HTTPRoute, such as cert-manager creates, answer the challenges of a host that an Ingress still serves.
//
// Each location runs the Lua router, which jumps to the solver's settings class. A `raw` node is the unparsed text of a
// user's snippet.

import { compareText } from '@kubewire/kube-model'
import { block, type ConfigNode, type ConfigTree, directive, literal } from '../../../language/syntax/node.ts'
import { luaRoutingHook } from '../../../read/annotations/lua-directives.ts'
import type { AcmeChallenge } from '../../../read/model/gateway.ts'
import type { Model } from '../../../read/model/model.ts'
import { ingressAddressSource } from '../../nginx-conf/real-ip.ts'
import { uniqueNodes } from '../../nginx-conf/render-model.ts'
import { withLocationRealIp } from '../../nginx-conf/second-try.ts'
import { wildcardHostRegex } from '../../nginx-conf/variables.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { explicitlyDeniedRanges, mentionsBufferSizes } from '../gateway-conf/gateway-snippets.ts'

/**
 * Adds a location for each challenge path to the server block of its host. A host with its own server block needs this,
 * because its requests never reach the Lua router, which matches the paths of Gateway API routes.
 */
export function withChallengeLocations(
  tree: ConfigTree,
  challenges: readonly AcmeChallenge[],
  classes: readonly SettingsClass[],
  model: Model,
): ConfigTree {
  if (challenges.length === 0) return tree
  return tree.map((node) => {
    if (node.kind !== 'block') return node
    if (node.name === 'http')
      return { ...node, children: withChallengeLocations(node.children, challenges, classes, model) }
    // Skip the Lua router's own server blocks, which already match the challenges. Only they have the location
    // `@route-variables`.
    if (node.name !== 'server' || hasArgument(node.children, 'location', '@route-variables')) return node
    const paths = challenges.filter((challenge) => needsLocation(node.children, challenge)).map(({ path }) => path)
    if (paths.length === 0) return node
    return { ...node, children: withSolverLocations(node.children, [...new Set(paths)].sort(), classes, model) }
  })
}

/**
 * Reports whether this server block needs a location for the challenge. It gets none if one of its locations or
 * snippets already has that path, because nginx rejects a duplicate location.
 */
function needsLocation(server: readonly ConfigNode[], { serverName, path }: AcmeChallenge): boolean {
  const name = serverName.startsWith('*.') ? wildcardHostRegex(serverName).text : serverName
  if (!hasArgument(server, 'server_name', name)) return false
  if (hasArgument(server, 'location', path)) return false
  return !server.some((node) => node.kind === 'raw' && node.text.includes(path))
}

function hasArgument(nodes: readonly ConfigNode[], name: string, text: string): boolean {
  return nodes.some((node) => {
    if (!('args' in node) || node.name !== name) return false
    return node.args.some((arg) => arg.kind !== 'list' && arg.text === text)
  })
}

/**
 * Returns a server's directives with a location for each challenge path, and with the settings classes that those
 * locations jump to.
 */
function withSolverLocations(
  server: readonly ConfigNode[],
  paths: readonly string[],
  classes: readonly SettingsClass[],
  model: Model,
): readonly ConfigNode[] {
  const snippets = server.flatMap((node) => (node.kind === 'raw' ? node.text : []))
  // A settings class may need further locations in the server (`settingsClass.server`). Skip those that the server
  // already has, because nginx rejects duplicates.
  const existingNodes = new Set(server.map((node) => JSON.stringify(node)))
  const classNodes = classes
    .toSorted((a, b) => compareText(a.name, b.name))
    .flatMap((settingsClass) => [...settingsClass.server, withoutDenyAll(settingsClass.location, snippets, model)])
    .filter((node) => !existingNodes.has(JSON.stringify(node)))
  const locations = [
    ...paths.map((path) => block('location', ['=', literal(path)], [luaRoutingHook('route_challenge')])),
    ...(snippets.some(mentionsBufferSizes) ? classNodes.map(withoutBufferSizes) : classNodes),
  ]
  return uniqueNodes([
    ...withRedirectExceptions(server, paths),
    // Add realip directives to the new locations, so that nginx determines the client's address again just before the
    // access checks. `ingressAddressSource` has the ConfigMap's settings for that.
    ...withLocationRealIp(locations, ingressAddressSource(model)),
  ])
}

/**
 * Lets the challenge paths skip the redirect of a `from-to-www-redirect` server, with a `break`. That redirect is a
 * `return CODE URL`, which runs before a location is selected.
 */
function withRedirectExceptions(server: readonly ConfigNode[], paths: readonly string[]): readonly ConfigNode[] {
  const exceptions = paths.map((path) => block('if', ['$uri', '=', literal(path)], [directive('break')]))
  return server.flatMap((node) => {
    const isRedirect = node.kind === 'directive' && node.name === 'return' && node.args.length > 1
    return isRedirect ? [...exceptions, node] : node
  })
}

/**
 * Exempts a solver's location from a `deny all` that it would inherit from the server's snippets. Explicitly denied
 * ranges stay denied.
 */
function withoutDenyAll(location: ConfigNode, snippets: readonly string[], { settings }: Model): ConfigNode {
  const denied = explicitlyDeniedRanges(snippets)
  if (denied === undefined || location.kind !== 'block') return location
  // nginx applies the first matching rule, so the location's own rules stay first.
  const rules = [...settings['block-cidrs'], ...denied].map((range) => directive('deny', literal(range)))
  return { ...location, children: [...location.children, ...rules, directive('allow', 'all')] }
}

/**
 * Removes a location's buffer sizes, so that it inherits all of them from a server whose snippet sets some. nginx
 * validates the sizes against each other, and could reject a mixture.
 */
function withoutBufferSizes(node: ConfigNode): ConfigNode {
  if (node.kind !== 'block') return node
  return {
    ...node,
    children: node.children.filter((child) => child.kind !== 'directive' || !mentionsBufferSizes(child.name)),
  }
}
