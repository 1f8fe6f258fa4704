import { expect, it } from 'vitest'
import { directive, raw } from '../../language/syntax/node.ts'
import { locationLines, renderShop } from '../../testing/shop.ts'
import { applyTransform } from './apply-transform.ts'

it.each([
  [directive('grpc_next_upstream_tries', 9), 9],
  [raw('grpc_next_upstream_tries 9;'), 9],
  [directive('grpc_socket_keepalive', 'on'), 3],
])('a transform that adds %j leaves one limit of %i tries', (added, tries) => {
  const transform = (tree) =>
    tree.flatMap((node) => {
      if (node.kind === 'block') return { ...node, children: transform(node.children) }
      return node.name === 'grpc_pass' ? [added, node] : node
    })
  const built = renderShop({ annotations: { 'backend-protocol': 'GRPC' } })
  const lines = locationLines({ ...built, tree: applyTransform({ transform }, built.tree, built.model) })
  expect(lines.join('\n').match(/grpc_next_upstream_tries \d/g)).toEqual([`grpc_next_upstream_tries ${tries}`])
})
