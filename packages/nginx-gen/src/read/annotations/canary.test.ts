import { emptySnapshot } from '@kubewire/kube-model'
import { ingress } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'
import { defaultSettings } from '../config-map/parse.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultExtendedOptions } from '../model/extended-options.ts'
import { readIngress } from '../translate/read-ingress.ts'
import { canary } from './canary.ts'

/** Returns the canary policy for these annotations, which are given without their prefix. */
function policy(annotations: { readonly [name: string]: string }) {
  const prefixed = Object.fromEntries(
    Object.entries(annotations).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]),
  )
  const context = { snapshot: emptySnapshot, settings: defaultSettings, options: defaultExtendedOptions }
  return featureOf(readIngress(ingress('shop/canary', {}, prefixed), context).features, canary)
}

describe('canary policy', () => {
  it('has weight 0 of 100 without further annotations', () => {
    expect(policy({ canary: 'true' })).toMatchObject({ weight: 0, weightTotal: 100 })
  })

  it('accepts a canary-weight-total above 100, and raises a smaller one to 100', () => {
    expect(policy({ canary: 'true', 'canary-weight-total': '1000' })?.weightTotal).toBe(1000)
    expect(policy({ canary: 'true', 'canary-weight-total': '10' })?.weightTotal).toBe(100)
  })

  it('ignores an invalid header name in canary-by-header', () => {
    expect(policy({ canary: 'true', 'canary-by-header': 'a b' })?.header).toBeUndefined()
  })

  it('accepts spaces in canary-by-header-value', () => {
    const wanted = policy({ canary: 'true', 'canary-by-header': 'X-Team', 'canary-by-header-value': 'tea and milk' })
    expect(wanted?.headerValue).toBe('tea and milk')
  })

  it('is absent without canary: "true"', () => {
    expect(policy({ canary: 'false' })).toBeUndefined()
  })

  it('a weight without canary: "true" is reported, and the Ingress is served', () => {
    const { accepted, problems } = renderShop({ annotations: { 'canary-weight': '50' } }).translation
    expect([accepted.length, problems.length]).toEqual([1, 1])
  })
})
