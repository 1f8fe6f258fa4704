import { describe, expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'

/** Returns the backend of the test Ingress. */
function backend(test: Parameters<typeof renderShop>[0]) {
  return renderShop(test).translation.value.backends.find(({ name }) => name === 'shop-tea-80')
}

describe('balancing of a backend', () => {
  it.each([
    ['is round robin by default', {}, { kind: 'round-robin' }],
    ['is EWMA with load-balance: ewma', { 'load-balance': 'ewma' }, { kind: 'ewma' }],
    [
      'is a hash with upstream-hash-by',
      { 'upstream-hash-by': '$request_uri' },
      { kind: 'hash', key: '$request_uri', subsetSize: undefined },
    ],
    [
      'uses subsets of three endpoints with upstream-hash-by-subset',
      { 'upstream-hash-by': '$host', 'upstream-hash-by-subset': 'true' },
      { kind: 'hash', key: '$host', subsetSize: 3 },
    ],
    [
      'accepts spaces in the key of upstream-hash-by',
      { 'upstream-hash-by': '$host of $request_uri' },
      { kind: 'hash', key: '$host of $request_uri', subsetSize: undefined },
    ],
  ] as const)('%s', (_, annotations, balancing) => {
    expect(backend({ annotations })?.balancing).toEqual(balancing)
  })

  it('comes from the ConfigMap if the Ingress has no annotation', () => {
    expect(backend({ configMap: { 'load-balance': 'ewma' } })?.balancing).toEqual({ kind: 'ewma' })
  })

  it('uses the cluster IP with service-upstream: "true"', () => {
    expect(backend({ annotations: { 'service-upstream': 'true' } })?.endpoints).toEqual([
      { address: '10.96.0.7', port: 80 },
    ])
  })

  it.each([['maybe'], [''], ['false']])(
    'uses the endpoints for service-upstream: "%s", even if the ConfigMap enables it',
    (value) => {
      const built = { annotations: { 'service-upstream': value }, configMap: { 'service-upstream': 'true' } }
      expect(backend(built)?.endpoints).toEqual([{ address: '10.244.1.5', port: 8080 }])
    },
  )

  it.each([
    ['chash without a key', { 'load-balance': 'chash' }],
    ['a hash of an unknown variable', { 'upstream-hash-by': '$nothing' }],
  ])('%s is served, as in ingress-nginx', (_, annotations) => {
    expect(renderShop({ annotations: annotations as { [name: string]: string } }).translation.accepted).toHaveLength(1)
  })
})
