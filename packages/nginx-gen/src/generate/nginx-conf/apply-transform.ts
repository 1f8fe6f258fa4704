// Applies an extension's `transform`. As with a snippet, its gRPC and FastCGI limits replace the generated ones in the
// same block, because nginx rejects duplicates.

import type { ConfigNode, ConfigTree } from '../../language/syntax/node.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Extension } from '../../read/extension.ts'
import type { Model } from '../../read/model/model.ts'

const limitName = /^(?:grpc|fastcgi)_(?:next_upstream\w*|\w+_timeout|buffers|\w+_size)$/

export function applyTransform(extension: Extension | undefined, tree: ConfigTree, model: Model): ConfigTree {
  if (extension?.transform === undefined) return tree
  const generated = new Set(findLimits(tree))
  return withoutReplaced(extension.transform(tree, model) ?? tree, generated)
}

function findLimits(tree: ConfigTree): readonly ConfigNode[] {
  return tree.flatMap((node) => {
    if (node.kind === 'block') return findLimits(node.children)
    return node.kind === 'directive' && limitName.test(node.name) ? [node] : []
  })
}

function withoutReplaced(tree: ConfigTree, generated: ReadonlySet<ConfigNode>): ConfigTree {
  const isReplaced = (name: string): boolean =>
    tree.some((other) => !generated.has(other) && setsDirective(other, name))
  return tree
    .filter((node) => !(node.kind === 'directive' && generated.has(node) && isReplaced(node.name)))
    .map((node) => (node.kind === 'block' ? { ...node, children: withoutReplaced(node.children, generated) } : node))
}

function setsDirective(node: ConfigNode, name: string): boolean {
  if (node.kind === 'raw') return snippetDirectives(node.text).some((directive) => directive.name === name)
  return node.kind === 'directive' && node.name === name
}
