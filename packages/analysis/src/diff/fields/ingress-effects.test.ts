import { describe, expect, it } from 'vitest'
import { summarizeChanges } from '../../fixtures/changes.ts'
import { inferMainController } from '../../fixtures/main-controller.ts'
import { endpointSlice, ingress, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { ingressChanges } from './ingress-effects.ts'

const served = (name, ...addresses) => [service(name), endpointSlice(name, addresses)]
const base = [...served('tea', '10.0.0.1'), ...served('milk', '10.0.0.2')]
const changes = (before, after) =>
  ingressChanges(...[before, after].map((objects) => inferMainController(toInput([...base, objects].flat()))))
const isRequest = ({ question }) => question.startsWith('GET ')
const site = (paths, annotations, more) => ingress('x', paths, annotations, more)

describe('a path that gets another backend', () => {
  it('is told with its locations, and with a request for itself and one below it', () => {
    const goes = (name, path, address) =>
      `goes to default-${name}-80 as GET ${path}; backend default-${name}-80: one of ${address}:8080`
    const locations = '(prefix /a/, exact /a)'
    expect(summarizeChanges(changes(site(['/a Prefix tea']), site(['/a Prefix milk'])))).toEqual([
      `host shop.test | /a: backend | default-tea-80 ${locations} → default-milk-80 ${locations}`,
      ...['/a', '/a/below'].map(
        (path) =>
          `host shop.test | GET http://shop.test${path} | ${goes('tea', path, '10.0.0.1')} → ${goes('milk', path, '10.0.0.2')}`,
      ),
    ])
  })

  const regex = { 'use-regex': 'true' }

  it.each([
    ['/a Exact', {}, {}, ['http://shop.test/a']],
    ['/a/ Prefix', {}, {}, ['http://shop.test/a/', 'http://shop.test/a/below']],
    ['/a/b/(.*) ImplementationSpecific', regex, {}, ['http://shop.test/a/b/', 'http://shop.test/a/b/below']],
    ['/a.b/c[0-9]* ImplementationSpecific', regex, {}, ['http://shop.test/a.b/c', 'http://shop.test/a.b/c/below']],
    ['/a Exact', {}, { host: '*.shop.test' }, ['http://any.shop.test/a']],
    [
      '/a Exact',
      { 'ssl-redirect': 'false' },
      { host: '' },
      ['http://unknown.example.org/a', 'https://unknown.example.org/a'],
    ],
    ['/a Exact', {}, { tls: [{ hosts: ['shop.test'] }] }, ['https://shop.test/a']],
  ])('%s with %j and %j is shown by %j', (path, annotations, more, urls) => {
    const found = changes(...['tea', 'milk'].map((name) => site([`${path} ${name}`], annotations, more))).filter(
      isRequest,
    )
    expect(found.map(({ question }) => question)).toEqual(urls.map((url) => `GET ${url}`))
    expect(found[0].after).not.toContain('certificate')
  })

  it('names both backends of a path that is Exact and Prefix', () => {
    const [{ after }] = changes(site(['/ Prefix tea']), site(['/ Prefix tea', '/ Exact milk']))
    expect(after.split(', ').sort()).toEqual(['default-milk-80 (exact /)', 'default-tea-80 (prefix /)'])
  })

  it.each([
    { 'whitelist-source-range': '10.0.0.0/8' },
    { 'force-ssl-redirect': 'true' },
    { 'permanent-redirect': 'https://example.net' },
    { 'auth-url': 'http://auth.example.org' },
  ])('names both backends behind %j', (guard) => {
    expect(changes(site(['/ Prefix tea'], guard), site(['/ Prefix milk'], guard))[0]).toMatchObject({
      before: expect.stringContaining('-tea-'),
      after: expect.stringContaining('-milk-'),
    })
  })
})

describe('a backend', () => {
  const front = site(['/a Exact tea'])
  const canary = ingress('y', ['/a Exact milk'], { canary: 'true', 'canary-weight': '50' })
  const subjects = (before, after) => changes(before, after).map(({ subject }) => subject)

  it('tells its endpoints, and so do the requests to it', () => {
    expect(summarizeChanges(changes(front, [front, ...served('tea', '10.0.0.4', '10.0.0.3')]))).toEqual([
      'backend default-tea-80 | endpoints | 10.0.0.1:8080 → 10.0.0.3:8080, 10.0.0.4:8080',
      expect.stringMatching(/^host shop\.test \| GET .*10\.0\.0\.1.* → .*10\.0\.0\.3/),
    ])
  })

  it('of a canary shows in the requests of the main path', () => {
    expect(subjects([front, canary], [front, canary, ...served('milk', '10.0.0.3')])).toEqual([
      'backend default-milk-80',
      'host shop.test',
    ])
  })

  it('that comes or goes is told by its host alone', () => {
    expect(new Set([...subjects([], front), ...subjects(front, [])])).toEqual(new Set(['host shop.test']))
  })

  it('whose Pods are elsewhere tells its targetPort', () => {
    const sides = [80, 81].map((targetPort) => [
      site(['/ Prefix far']),
      service('far', { ports: [{ port: 80, targetPort }] }),
    ])
    expect(summarizeChanges(changes(...sides))).toEqual(['backend default-far-80 | targetPort.80/TCP | 80 → 81'])
  })
})
