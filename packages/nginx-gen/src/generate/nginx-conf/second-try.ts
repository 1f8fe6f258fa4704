// Adds realip directives to every location of a rendered tree, including the locations in snippets. They serve the
// "second try": the realip module's second attempt to replace the client address, just before the access checks.
// real-ip.ts explains when it is needed.

import { type Argument, type ConfigNode, type TextArgument, word } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { replaceTexts } from '../../language/syntax/replace-texts.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { oncePerTerms } from '../../read/model/once-per-object.ts'
import { type ClientSource, isHiddenByHop, renderSecondTry } from './real-ip.ts'

/**
 * Returns the nodes with the second try added to each location. If the SSL passthrough hop hides the client's address,
 * `$remote_addr` is also replaced by `$kubewire_remote_addr`, which is correct even before the second try.
 */
export function withSecondTry(nodes: readonly ConfigNode[], source: ClientSource): readonly ConfigNode[] {
  const added = renderSecondTry(source)
  if (added.length === 0) return nodes
  const isHidden = isHiddenByHop(source)
  const complete = (node: ConfigNode): readonly ConfigNode[] => {
    if (node.kind === 'raw' && /\b(?:location|geo|remote_addr)\b/.test(node.text)) {
      const { value, problems } = parseConfig(node.text)
      return problems.length === 0 ? value.flatMap(complete) : [node]
    }
    if (node.kind !== 'block') return [isHidden ? replaceTexts(node, renamed) : node]
    if (isOwnVariable(node.args.at(-1))) return [node]
    if (!isHidden && node.children.some((child) => child.kind === 'raw' && sets(child, 'real_ip_header'))) {
      // A snippet here sets its own `real_ip_header`. It relies on the ConfigMap's trusted proxies unless it lists its
      // own.
      const hasProxies = node.children.some((child) => sets(child, 'set_real_ip_from'))
      const proxies = hasProxies ? [] : added.filter((one) => sets(one, 'set_real_ip_from'))
      return [{ ...node, children: [...node.children, ...proxies] }]
    }
    const isByConnection = node.name === 'geo' && node.args.length === 1 && node.children.length > 1
    const args = [...(isByConnection ? [word('$remote_addr')] : []), ...node.args]
    // nginx rejects a location that has these directives twice.
    const isAdded =
      node.name === 'location' && !node.children.some((child) => sets(child, 'real_ip_header', 'real_ip_recursive'))
    return [
      {
        ...node,
        args: isHidden ? args.map((arg) => (arg.kind === 'list' ? arg : renamed(arg))) : node.args,
        children: [
          ...node.children.flatMap((child) =>
            child.kind === 'block' && child.name === 'server' ? withSecondTryOnce(child, source) : complete(child),
          ),
          ...(isAdded ? added : []),
        ],
      },
    ]
  }
  return nodes.flatMap(complete)
}

/** Cached, so that an unchanged server remains the same object and is not printed again. */
const withSecondTryOnce = oncePerTerms((node: ConfigNode, source: ClientSource) => withSecondTry([node], source))

function isOwnVariable(argument: Argument | undefined): boolean {
  return argument?.kind === 'word' && argument.text.startsWith('$kubewire_')
}

function sets(node: ConfigNode, ...names: readonly string[]): boolean {
  const directives = node.kind === 'raw' ? snippetDirectives(node.text) : [node]
  return directives.some((one) => 'name' in one && names.includes(one.name))
}

function renamed(argument: TextArgument): TextArgument {
  const text = argument.text.replaceAll(/\$(\{?)remote_addr\b/g, '$$$1kubewire_remote_addr')
  return argument.kind === 'literal' || text === argument.text ? argument : { ...argument, text }
}
