import { expect, it } from 'vitest'
import { ingress, manifestText } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { createServedPathLister } from './served-paths.ts'

const tea = ['/tea Prefix tea']
const fallback = { defaultBackend: { service: { name: 'tea', port: { number: 80 } } } }
const older = {
  ...ingress('older', ['/old Prefix tea']),
  metadata: { name: 'older', creationTimestamp: '2000-01-01T00:00:00Z' },
}
const pathsOf = (one) => {
  const input = toInput(
    manifestText([older, { ...one, metadata: { ...one.metadata, creationTimestamp: '2001-01-01T00:00:00Z' } }]),
  )
  const paths = createServedPathLister(input)(input.snapshot.ingresses.get('front', 'default'))
  return [...new Set(paths.map(({ host, path }) => host + path))].sort()
}

it.each([
  ['its paths', ingress('front', tea), ['shop.test/tea']],
  ['no path that an older one has', ingress('front', [...tea, '/old Prefix tea']), ['shop.test/tea']],
  [
    'its aliases',
    ingress('front', tea, { 'server-alias': 'b.test' }, { host: 'a.test' }),
    ['a.test/tea', 'b.test/tea'],
  ],
  ['any host', ingress('front', tea, {}, { host: '' }), ['/tea']],
  [
    'its default backend on its host',
    ingress('front', tea, {}, { host: 'a.test', ...fallback }),
    ['a.test/', 'a.test/tea'],
  ],
  [
    'the same under a second nginx class',
    ingress('front', tea, { 'server-alias': 'b.test' }, { ingressClassName: 'nginx-2' }),
    ['b.test/tea', 'shop.test/tea'],
  ],
  ['what it declares if it is rejected', ingress('front', tea, { 'configuration-snippet': 'x;' }), ['shop.test/tea']],
  ['nothing as a canary of no path', ingress('front', tea, { canary: 'true' }), []],
  [
    'the path of its main Ingress as a canary',
    ingress('front', ['/old Prefix next'], { canary: 'true' }),
    ['shop.test/old'],
  ],
  [
    'what it declares for another controller',
    ingress('front', ['/old Prefix tea'], {}, { ingressClassName: 'traefik', ...fallback }),
    ['/', 'shop.test/old'],
  ],
])('an Ingress serves %s', (_, one, expected) => {
  expect(pathsOf(one)).toEqual(expected)
})

it('a path keeps its own rule when another namespace owns the host of an earlier one', () => {
  const rules = ['shop.test', 'own.test'].flatMap((host) => ingress('x', tea, {}, { host }).spec.rules)
  const late = ingress('late/front', [], {}, { rules })
  const input = toInput([older, { ...late, metadata: { ...late.metadata, creationTimestamp: '2001-01-01T00:00:00Z' } }])
  expect(
    createServedPathLister(input, { hostOwnership: true })(input.snapshot.ingresses.get('front', 'late')),
  ).toMatchObject([{ host: 'own.test', field: 'spec.rules[1].http.paths[0]', service: 'tea' }])
})
