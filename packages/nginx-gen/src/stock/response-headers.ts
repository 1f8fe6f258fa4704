// Replaces `more_set_headers` and `more_clear_headers`, so that a configuration runs on stock nginx, which lacks the
// headers-more module. Each header is hidden from the backend's response (`proxy_hide_header`) and, unless it is being
// removed, added with its new value (`add_header`).
//
// Inheritance differs. The headers-more directives accumulate through nested blocks, whereas a block with its own
// `add_header` or `proxy_hide_header` inherits none. Such a block must therefore repeat those of its parents:
//
//   before                             after (without the gRPC and FastCGI forms of `proxy_hide_header`)
//   server {                           server {
//     more_set_headers "A: 1";           add_header A 1 always; proxy_hide_header A;
//     location / {                       location / {
//       more_set_headers "B: 2";           add_header A 1 always; add_header B 2 always;
//                                          proxy_hide_header A; proxy_hide_header B;
//     }                                  }
//   }                                  }
//
// Below, "native" directives are `add_header` and `*_hide_header`, which stock nginx has.

import { memoizeByIdentityAndInput } from '@kubewire/kube-model/internal'
import {
  type Block,
  type ConfigNode,
  type ConfigTree,
  directive,
  interpolated,
  literal,
} from '../language/syntax/node.ts'
import { parseConfig } from '../language/syntax/parse.ts'
import { type PlainNode, plainTree } from '../language/syntax/plain.ts'

/** A response header. An empty value removes the header. */
interface Header {
  readonly name: string
  readonly value: string
}

/** What a block inherits from the blocks that enclose it. */
interface HeaderInheritance {
  /** The headers that their headers-more directives set or remove. */
  readonly headers: readonly Header[]
  /** The `add_header` and `*_hide_header` directives that the block inherits in the original tree. */
  readonly nativeNodes: ConfigTree
}

const headersMoreDirectives = ['more_set_headers', 'more_clear_headers']
const hideDirectives = ['proxy_hide_header', 'grpc_hide_header', 'fastcgi_hide_header']
const nativeDirectives = ['add_header', ...hideDirectives]
/** nginx writes these headers itself, so `add_header` would duplicate them. */
const writtenByNginx = /^(?:server|date|content-length|connection|transfer-encoding)$/i

/**
 * Reports whether `withoutHeadersMore` can replace a directive. Every argument must be `Name` or `Name: value`, because
 * the module's options (`-s 404`) and wildcards (`X-*`) have no equivalent.
 */
export function isReplaceableHeadersMore({ name, args }: PlainNode): boolean {
  return headersMoreDirectives.includes(name) && args.every((text) => /^\w[\w-]*\s*(?::|$)/.test(text))
}

/**
 * Returns a tree that sends the same response headers without the headers-more module. Changes to the headers that
 * nginx writes itself, such as `Server`, are dropped.
 */
export function withoutHeadersMore(tree: ConfigTree): ConfigTree {
  return tree.map((node) => (isHeaderContext(node) ? rewriteBlock(node, { headers: [], nativeNodes: [] }) : node))
}

/** Caches the result for each server block, as long as what it inherits is the same. */
const rewriteServer = memoizeByIdentityAndInput(rewriteBlock)

/** Rewrites one block and the blocks inside it. */
function rewriteBlock(scope: Block, inherited: HeaderInheritance): Block {
  // A `raw` node is the text of a snippet, which may contain headers-more directives too.
  const children = scope.children.flatMap((node) => (node.kind === 'raw' ? parseConfig(node.text).value : node))
  const ownHeaders = headersIn(children)
  const headers = lastOfEachName([...inherited.headers, ...ownHeaders])
  const ownNative = directivesNamed(children, nativeDirectives)
  const directivesToRepeat = stillInherited(inherited.nativeNodes, ownNative)
  const forChildren = { headers, nativeNodes: [...directivesToRepeat, ...ownNative] }
  const otherChildren = children
    .filter((node) => !isNamed(node, headersMoreDirectives))
    .map((node) => {
      if (!isHeaderContext(node)) return node
      return node.name === 'server' ? rewriteServer(node, forChildren) : rewriteBlock(node, forChildren)
    })

  const headersOfIfBlocks = headersOfProxyingIfBlocks(children)
  // A block that changes no header simply inherits everything.
  if (ownHeaders.length + ownNative.length + headersOfIfBlocks.length === 0)
    return { ...scope, children: otherChildren }

  const generated = [...directivesToRepeat, ...nativeDirectivesFor(headers, ownHeaders, headersOfIfBlocks)]
  // nginx allows `add_header` in an `if` block, but not `*_hide_header`.
  const allowedHere = scope.name === 'if' ? directivesNamed(generated, ['add_header']) : generated
  return { ...scope, children: [...allowedHere, ...otherChildren] }
}

/**
 * Returns the directives of `inherited` whose name does not occur in `own`. In the original tree, the block inherits
 * them. That stops once the rewrite adds a directive of the same name, so the block must repeat them.
 */
function stillInherited(inherited: ConfigTree, own: ConfigTree): ConfigTree {
  const names = nativeDirectives.filter((name) => directivesNamed(own, [name]).length === 0)
  return directivesNamed(inherited, names)
}

/**
 * Returns the headers that the `if` blocks among `nodes` set or remove. An `if` block cannot hide the backend's
 * headers, so its location does that for it. An `if` with `return` reaches no backend and is skipped.
 */
function headersOfProxyingIfBlocks(nodes: ConfigTree): readonly Header[] {
  return nodes
    .filter(isHeaderContext)
    .filter((node) => node.name === 'if' && directivesNamed(node.children, ['return']).length === 0)
    .flatMap((node) => headersIn(node.children))
}

/**
 * Returns the directives that set or remove `headers`, which are the inherited headers merged with the block's
 * `ownHeaders`. `headersOfIfBlocks` are only hidden here, because each `if` block adds its own values.
 */
function nativeDirectivesFor(
  headers: readonly Header[],
  ownHeaders: readonly Header[],
  headersOfIfBlocks: readonly Header[],
): ConfigTree {
  const addNodes = headers
    .filter(({ value }) => value !== '')
    .map(({ name, value }) => directive('add_header', literal(name), interpolated(value), 'always'))
  const hideNodes = lastOfEachName([...headers, ...headersOfIfBlocks]).flatMap(({ name }) =>
    hideDirectives.map((hide) => directive(hide, literal(name))),
  )
  // An empty `add_header` sends nothing, but stops this block from inheriting a header that it removes.
  const inheritanceStops =
    addNodes.length === 0 ? ownHeaders.map(({ name }) => directive('add_header', literal(name), literal(''))) : []
  return [...addNodes, ...inheritanceStops, ...hideNodes]
}

/** Returns the headers that the headers-more directives among `nodes` set or remove. */
function headersIn(nodes: ConfigTree): readonly Header[] {
  return plainTree(directivesNamed(nodes, headersMoreDirectives))
    .flatMap(({ name: action, args }) =>
      args.map((text) => {
        const [name = '', ...value] = text.split(':')
        return { name: name.trim(), value: action === 'more_set_headers' ? value.join(':').trim() : '' }
      }),
    )
    .filter(({ name }) => !writtenByNginx.test(name))
}

function lastOfEachName(headers: readonly Header[]): readonly Header[] {
  return [...new Map(headers.map((header) => [header.name.toLowerCase(), header])).values()]
}

function isHeaderContext(node: ConfigNode): node is Block {
  return node.kind === 'block' && ['http', 'server', 'location', 'if'].includes(node.name)
}

function isNamed(node: ConfigNode, names: readonly string[]): boolean {
  return node.kind === 'directive' && names.includes(node.name)
}

function directivesNamed(nodes: ConfigTree, names: readonly string[]): ConfigTree {
  return nodes.filter((node) => isNamed(node, names))
}
