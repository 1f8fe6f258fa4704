import { expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'

it.each([
  [undefined, false],
  ['1.22.1', false],
  ['1.25.3', false],
  ['1.25.4', true],
  ['1.26.3', true],
])('the configuration for nginx %s enables aio threads: %s', (nginxVersion, hasThreads) => {
  expect(renderShop({ options: { nginxVersion } }).text.includes('aio threads;')).toBe(hasThreads)
})
