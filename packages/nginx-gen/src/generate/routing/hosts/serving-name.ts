// Makes `$server_name` work with dynamic routing, for base-config.ts. In that mode one server block serves many hosts,
// and a Lua router matches the request's host, so the block's own name is not the matched host. References to
// `$server_name` are therefore replaced by `$serving_name`, which is the host that the router matched.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { block, type ConfigNode, type ConfigTree, directive } from '../../../language/syntax/node.ts'
import { mapTextArguments } from '../../../language/syntax/replace-texts.ts'

/** Replaces `$server_name` by `$serving_name` in directives and snippets, but not in the arguments of a block. */
export function withServingName(tree: ConfigTree): ConfigTree {
  return tree.map(withServingNameIn)
}

/**
 * The `http` map that defines `$serving_name` as `$route_host`, the host that the router matched, or as the real
 * `$server_name` if that is empty. Add it after `withServingName`, which would otherwise replace that fallback too.
 */
export const servingNameMap: ConfigNode = block(
  'map',
  ['$route_host', '$serving_name'],
  [directive('default', '$route_host'), directive('', '$server_name')],
)

/** Cached by node, so that a node that is shared between renderings is rewritten only once. */
const withServingNameIn = memoizeByIdentity(replaceServerNameInNode)

/** A `raw` node is the unparsed text of a snippet. A `literal` argument is skipped, because it has no variables. */
function replaceServerNameInNode(node: ConfigNode): ConfigNode {
  switch (node.kind) {
    case 'raw':
      return serverNameReference.test(node.text) ? { ...node, text: replaceServerName(node.text) } : node
    case 'directive':
      return mapTextArguments(node, (arg) =>
        arg.kind !== 'literal' && serverNameReference.test(arg.text)
          ? { ...arg, text: replaceServerName(arg.text) }
          : arg,
      )
    case 'block': {
      const children = node.children.map(withServingNameIn)
      return children.every((child, index) => child === node.children[index]) ? node : { ...node, children }
    }
    default:
      return node
  }
}

const serverNameReference = /\$\{?server_name\b/

function replaceServerName(text: string): string {
  return text.replaceAll(/\$\{?server_name\b/g, (variable) => variable.replace('server_name', 'serving_name'))
}
