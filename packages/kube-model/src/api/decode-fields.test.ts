import { expect, test } from 'vitest'
import { decodeNetworkObject } from './decode-network-object.ts'

test.each([
  [[0, 97, 255, null], 0],
  [[256], 1],
  [[1.5], 1],
  [[{ toString: 1 }], 1],
])('a Secret whose bytes are the list %j has %i type errors', (bytes, count) => {
  expect(decodeNetworkObject({ kind: 'Secret', data: { key: bytes } })?.typeErrors).toHaveLength(count)
})
