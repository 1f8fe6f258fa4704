// What the offline tools say about a controller with --host-ownership or --enable-ssl-passthrough.

import { describe, expect, it } from 'vitest'
import { itAnswers } from '../fixtures/it-answers.ts'
import { app, ingress, withMetadata } from '../fixtures/objects.ts'
import { explainIngress, lint } from '../index.ts'

describe('with --host-ownership', () => {
  const options = { hostOwnership: true }
  const objects = [
    ...app('a'),
    withMetadata(ingress('x', ['/tea Prefix a']), { creationTimestamp: '2025-01-01T00:00:00Z' }),
    withMetadata(ingress('blog/y', ['/blog Prefix b']), { creationTimestamp: '2026-01-01T00:00:00Z' }),
  ]

  it('lint reports an Ingress that loses its only host', () => {
    const { findings } = lint(objects, { ingress: options, only: ['host-claimed-elsewhere'] })
    expect(findings.map(({ object }) => object.name)).toEqual(['y'])
  })

  it('a trace says why that Ingress does not count', () => {
    const { explanation } = explainIngress(objects, { url: 'http://shop.test/blog' }, options)
    expect(explanation.steps.map(({ what }) => what).join('\n')).toMatch(/blog\/y .* belongs to namespace default/)
  })

  itAnswers(objects, { isComplete: true, ingress: options }, [
    ['the owner is reached', [], 'http://shop.test/tea', 'reaches a'],
    [
      'the lost claim is the cause for its path',
      [],
      'http://shop.test/blog',
      'fails at route: Ingress blog/y spec.rules[0].host',
    ],
    ['and for no other', [], 'http://shop.test/none', 'fails at route: Ingress x spec.rules', { says: /no path/ }],
  ])
})

describe('with --enable-ssl-passthrough', () => {
  const passing = { 'ssl-passthrough': 'true', 'allowlist-source-range': '203.0.113.0/24' }
  const paths = ['/ Prefix a', '/b Prefix b']

  it('a trace names no certificate for a passthrough host', () => {
    const objects = [...app('a'), ingress('x', paths, passing)]
    const { explanation } = explainIngress(objects, { url: 'https://shop.test/' }, { sslPassthrough: true })
    expect(explanation.steps.map(({ where }) => where)).toEqual(['listen'])
  })

  itAnswers([...app('a'), ...app('b')], { isComplete: true, ingress: { sslPassthrough: true } }, [
    ['HTTPS is routed by its path', [ingress('x', paths)], 'https://shop.test/b', 'reaches b'],
    [
      'a passthrough host has only the backend of /',
      [ingress('x', paths, passing)],
      'https://shop.test/b',
      'reaches a',
    ],
  ])
})
