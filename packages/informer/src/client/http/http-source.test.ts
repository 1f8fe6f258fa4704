import { expect, it } from 'vitest'
import { Nodes, Services } from '../../resources.ts'
import { createHttpSource } from './http-source.ts'

it.each(['shop,blog', 'Shop', 'shop ', 'shop\n', '*', 'shop/tea', 'x'.repeat(64)])(
  'rejects the namespace %j',
  (namespace) => {
    expect(() => createHttpSource({}, Services, { namespace })).toThrow('expected the name of one namespace')
  },
)

it.each([
  [undefined, '/api/v1/services', Services],
  ['', '/api/v1/services', Services],
  ['1-shop', '/api/v1/namespaces/1-shop/services', Services],
  ['*', '/api/v1/nodes', Nodes],
])('with the namespace %j, lists %s', async (namespace, path, resource) => {
  const client = { send: ({ pathAndQuery }) => Promise.reject(pathAndQuery) }
  await expect(createHttpSource(client, resource, { namespace }).list({})).rejects.toBe(path)
})
