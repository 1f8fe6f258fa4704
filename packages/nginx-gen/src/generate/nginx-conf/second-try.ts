// Gives every location the second try of real-ip.ts, also those of snippets.

import { type Argument, type ConfigNode, type TextArgument, word } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { replaceTexts } from '../../language/syntax/replace-texts.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { oncePerTerms } from '../../read/model/once-per-object.ts'
import { type ClientSource, isHiddenByHop, renderSecondTry } from './real-ip.ts'

/** The nodes of `http` with it. Behind a hop, they also read the address from a variable that is right before that try. */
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
      // A snippet has chosen another header, and relies on the trusted proxies of the ConfigMap unless it lists its own.
      const hasProxies = node.children.some((child) => sets(child, 'set_real_ip_from'))
      const proxies = hasProxies ? [] : added.filter((one) => sets(one, 'set_real_ip_from'))
      return [{ ...node, children: [...node.children, ...proxies] }]
    }
    const isByConnection = node.name === 'geo' && node.args.length === 1 && node.children.length > 1
    const args = [...(isByConnection ? [word('$remote_addr')] : []), ...node.args]
    // nginx would reject a location that has these twice.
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

/** A server that has not changed stays the same object, and is not printed again. */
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
