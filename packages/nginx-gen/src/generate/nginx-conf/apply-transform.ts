// Applies an extension's `transform`, and removes the generated gRPC and FastCGI limits that it replaces.

import type { ConfigNode, ConfigTree } from '../../language/syntax/node.ts'
import { type PlainNode, plainTree } from '../../language/syntax/plain.ts'
import { isAddedSetting, yieldsToExtension } from '../../read/annotations/added-settings.ts'
import type { Extension } from '../../read/extension.ts'
import type { Model } from '../../read/model/model.ts'
import { checkTransformed } from './check-output.ts'

export function applyTransform(extension: Extension | undefined, tree: ConfigTree, model: Model): ConfigTree {
  if (extension?.transform === undefined) return tree
  const transformed = extension.transform(tree, model) ?? tree
  checkTransformed(transformed)
  return transformed.map((node) => withoutReplaced(node, []))
}

function withoutReplaced(node: ConfigNode, enclosing: readonly PlainNode[]): ConfigNode {
  if (node.kind !== 'block' || !containsAddedSetting(node)) return node
  const own = plainTree(node.children.filter((child) => !containsAddedSetting(child)))
  const inherited = [...enclosing, ...own.filter(({ children }) => children === undefined)]
  const children = node.children
    .filter((child) => !(isAddedSetting(child) && yieldsToExtension(child.name, { own, enclosing })))
    .map((child) => withoutReplaced(child, inherited))
  return { ...node, children }
}

function containsAddedSetting(node: ConfigNode): boolean {
  return node.kind === 'block' ? node.children.some(containsAddedSetting) : isAddedSetting(node)
}
