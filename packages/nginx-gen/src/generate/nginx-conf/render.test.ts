import { describe, expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'

describe('worker_connections', () => {
  const rows: readonly (readonly [string, { readonly [key: string]: string }, number | undefined, number])[] = [
    ['is 16,384 by default', {}, 65_536, 16_384],
    ['is the value of max-worker-connections', { 'max-worker-connections': '512' }, 65_536, 512],
    [
      'is three quarters of the usable open files if max-worker-connections is 0',
      { 'max-worker-connections': '0' },
      65_536,
      48_384,
    ],
    [
      'is three quarters of max-worker-open-files if max-worker-connections is 0',
      { 'max-worker-connections': '0', 'max-worker-open-files': '4000' },
      65_536,
      3000,
    ],
    [
      'is at least 768 if max-worker-connections is 0 and the open-file limit is low',
      { 'max-worker-connections': '0' },
      1024,
      768,
    ],
    [
      'is 16,384 if max-worker-connections is 0 and the open-file limit is unknown',
      { 'max-worker-connections': '0' },
      undefined,
      16_384,
    ],
  ]
  it.each(rows)('%s', (_, configMap, openFiles, wanted) => {
    expect(renderShop({ configMap, options: { openFiles } }).text).toContain(`worker_connections ${wanted};`)
  })
})
