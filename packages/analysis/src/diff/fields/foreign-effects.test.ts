import { expect, it } from 'vitest'
import { controllerSettings, secret, summarizeChanges } from '../../fixtures/changes.ts'
import { inferMainController } from '../../fixtures/main-controller.ts'
import { configMap, ingress } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diffEffects } from '../report/effect.ts'
import { effectsOutsideModel } from './foreign-effects.ts'

const changes = (before, after, includesOthers = true) =>
  summarizeChanges(
    diffEffects(
      ...[before, after].map((objects) =>
        effectsOutsideModel(inferMainController(toInput([objects].flat())), includesOthers),
      ),
    ),
  )
const foreign = (paths, annotations, more) => ingress('x', paths, annotations, { ingressClassName: 'traefik', ...more })
const tea = ['/ Prefix tea']

it.each([
  ['a backend', foreign(tea), foreign(['/ Prefix milk']), ['shop.test/ (Prefix).service.name | tea → milk']],
  [
    'the first of two equal paths',
    foreign([...tea, '/ Prefix b']),
    foreign(['/ Prefix a', '/ Prefix b']),
    ['shop.test/ (Prefix).service.name | tea → a'],
  ],
  ['the order of paths', foreign([...tea, '/a Exact a']), foreign(['/a Exact a', ...tea]), []],
  [
    'a rule without paths or a host',
    foreign([], {}, { rules: undefined }),
    foreign([], {}, { rules: [{}] }),
    ['* () | – → no backend'],
  ],
  ['an annotation', foreign(tea), foreign(tea, { 'x.test/a': 'b' }), ['x.test/a | – → b']],
  [
    "kubectl's annotation",
    foreign(tea),
    foreign(tea, { 'kubectl.kubernetes.io/last-applied-configuration': '{}' }),
    [],
  ],
  ['TLS', foreign(tea), foreign(tea, {}, { tls: [{ secretName: 'a' }] }), ['spec.tls | – → [{"secretName":"a"}]']],
])('%s of an Ingress of another controller is compared as written', (_, before, after, lines) => {
  expect(changes(before, after)).toEqual(lines.map((line) => `Ingress x (of another controller) | ${line}`))
  expect(changes(before, after, false)).toEqual([])
})

it.each([
  ['is rejected', { 'server-snippet': 'x;' }, true],
  ['lacks a Secret', { 'auth-type': 'basic', 'auth-secret': 'users' }, true],
  ['is a canary without a main Ingress', { canary: 'true' }, true],
  ['only lacks its Service', {}, false],
])('an own Ingress that %s is compared as written or by the model', (_, annotations, isCompared) => {
  const sides = ['tea', 'milk'].map((name) => ingress('x', [`/ Prefix ${name}`], annotations))
  expect(changes(...sides, false)).toEqual(
    isCompared ? ['Ingress x (not served as written) | shop.test/ (Prefix).service.name | tea → milk'] : [],
  )
})

it.each([
  [{ hosts: ['a.test', 'b.test'], secretName: 'absent' }, ['host a.test', 'host b.test']],
  [{ secretName: 'absent' }, ['host _']],
  [{ hosts: ['a.test'], secretName: 'known' }, []],
  [{ hosts: ['a.test'] }, []],
])('the name of the TLS Secret in %j is compared for %j', (tls, subjects) => {
  expect(changes([], [secret('known', {}), ingress('x', [], {}, { rules: [], tls: [tls] })])).toEqual(
    subjects.map((subject) => expect.stringMatching(`^${subject} \\| TLS Secret absent \\| – → .*not in the input`)),
  )
})

it("the ConfigMap of a second controller is compared as written, and the controller's own is not", () => {
  const both = (a) => [controllerSettings({ a }), configMap('edge/ingress-nginx-edge-controller', { a })]
  expect(changes(both('1'), both('2'))).toEqual([
    'ConfigMap edge/ingress-nginx-edge-controller (of another controller) | a | 1 → 2',
  ])
})
