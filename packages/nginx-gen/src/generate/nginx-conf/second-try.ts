// Adds realip directives to the locations of a rendered nginx.conf tree, including those in snippets.
//
// nginx's realip module tries twice to replace the client address: with the server's directives just after the request
// is read, and with the location's just before the access checks. The location-level attempt is needed when a header
// such as X-Forwarded-For is combined with SSL passthrough or with the PROXY protocol (see real-ip.ts).

import { memoizeByIdentityAndInput } from '@kubewire/kube-model/internal'
import { type Argument, type Block, type ConfigNode, type TextArgument, word } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { mapTextArguments } from '../../language/syntax/replace-texts.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { type ClientAddressSource, passthroughHidesClient, renderLocationRealIp } from './real-ip.ts'

/**
 * Returns the nodes with the realip directives added to each location that does not configure realip itself. `source`
 * says how the port learns the client's address. If it needs no location-level attempt, the nodes are returned
 * unchanged.
 *
 * With SSL passthrough, HTTPS connections arrive through a stream server on loopback (the "hop"), so `$remote_addr` can
 * be the hop's address until the location-level attempt. In that case, `$remote_addr` is also replaced by
 * `$kubewire_remote_addr`, which is the client's address in every phase.
 */
export function withLocationRealIp(nodes: readonly ConfigNode[], source: ClientAddressSource): readonly ConfigNode[] {
  const realIpDirectives = renderLocationRealIp(source)
  if (realIpDirectives.length === 0) return nodes
  const isAddressHidden = passthroughHidesClient(source)

  const rewriteNode = (node: ConfigNode): readonly ConfigNode[] => {
    // A snippet is raw text. It is parsed only if it may contain something to change, and kept if it does not parse.
    if (node.kind === 'raw' && /\b(?:location|geo|remote_addr)\b/.test(node.text)) {
      const { value, problems } = parseConfig(node.text)
      return problems.length === 0 ? value.flatMap(rewriteNode) : [node]
    }
    if (node.kind === 'block') return [rewriteBlock(node)]
    return [isAddressHidden ? mapTextArguments(node, replaceRemoteAddr) : node]
  }

  const rewriteBlock = (node: Block): Block => {
    // The `map` and `geo` blocks that define the `$kubewire_*` variables must keep reading the real `$remote_addr`.
    if (isKubewireVariable(node.args.at(-1))) return node
    const snippetSetsHeader = node.children.some(
      (child) => child.kind === 'raw' && hasDirective(child, 'real_ip_header'),
    )
    // The snippet's header replaces the generated one, so nothing nested in this block gets the realip directives.
    // Behind the hop, the block is still rewritten, because its `$remote_addr` must be replaced.
    if (snippetSetsHeader && !isAddressHidden) return withTrustedProxies(node, realIpDirectives)
    // nginx rejects a location that has these directives twice.
    const needsDirectives =
      node.name === 'location' &&
      !node.children.some((child) => hasDirective(child, 'real_ip_header', 'real_ip_recursive'))
    const children = node.children.flatMap((child) =>
      isServer(child) ? cachedWithLocationRealIp(child, source) : rewriteNode(child),
    )
    if (needsDirectives) children.push(...realIpDirectives)
    return { ...node, args: isAddressHidden ? argsWithClientAddress(node) : node.args, children }
  }

  return nodes.flatMap(rewriteNode)
}

/**
 * For a block in which a snippet sets its own `real_ip_header`: adds only the trusted proxies of `realIpDirectives`,
 * unless the block lists its own.
 */
function withTrustedProxies(node: Block, realIpDirectives: readonly ConfigNode[]): Block {
  const isProxy = (child: ConfigNode): boolean => hasDirective(child, 'set_real_ip_from')
  const proxies = node.children.some(isProxy) ? [] : realIpDirectives.filter(isProxy)
  return { ...node, children: [...node.children, ...proxies] }
}

/** Cached, so that an unchanged server remains the same object and is not printed again. */
const cachedWithLocationRealIp = memoizeByIdentityAndInput((node: ConfigNode, source: ClientAddressSource) =>
  withLocationRealIp([node], source),
)

function isServer(node: ConfigNode): boolean {
  return node.kind === 'block' && node.name === 'server'
}

/** Returns the arguments of a block with `$kubewire_remote_addr` in place of `$remote_addr`. */
function argsWithClientAddress({ name, args, children }: Block): readonly Argument[] {
  // A `geo` block with one argument implicitly tests `$remote_addr`, unless its only entry is the default.
  const isImplicitGeo = name === 'geo' && args.length === 1
  const explicitArgs = isImplicitGeo && children.length > 1 ? [word('$remote_addr'), ...args] : args
  return explicitArgs.map((arg) => (arg.kind === 'list' ? arg : replaceRemoteAddr(arg)))
}

function isKubewireVariable(argument: Argument | undefined): boolean {
  return argument?.kind === 'word' && argument.text.startsWith('$kubewire_')
}

/** Reports whether a node is one of the named directives, or a snippet that contains one. */
function hasDirective(node: ConfigNode, ...names: readonly string[]): boolean {
  const directives = node.kind === 'raw' ? snippetDirectives(node.text) : [node]
  return directives.some((directive) => 'name' in directive && names.includes(directive.name))
}

/** Replaces `$remote_addr` with `$kubewire_remote_addr`, except in a `literal`, where `$` begins no variable. */
function replaceRemoteAddr(argument: TextArgument): TextArgument {
  const text = argument.text.replaceAll(/\$\{?remote_addr\b/g, (variable) =>
    variable.replace('remote_addr', 'kubewire_remote_addr'),
  )
  return argument.kind === 'literal' || text === argument.text ? argument : { ...argument, text }
}
