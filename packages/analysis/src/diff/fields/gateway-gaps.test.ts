import { expect, it } from 'vitest'
import { controllerSettings } from '../../fixtures/changes.ts'
import {
  configMap,
  endpointSlice,
  gateway,
  ingress,
  object,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { prepareDiffSides } from '../evaluate/sides.ts'
import { gatewayErrorEffects } from './gateway-errors.ts'
import { describeMigrationLimits, describeUnservedRoutes } from './gateway-gaps.ts'

const edge = (spec) => gateway('edge', { gatewayClassName: 'kubewire', ...spec })
const routed = [edge(), route('x', [routeRuleTo('tea')])]
const site = (annotations, more) => ingress('x', ['/ Prefix tea'], annotations, more)
const sidesOf = (objects, options = {}) => {
  const inputs = [toInput([]), toInput([objects].flat())]
  return { inputs, sides: prepareDiffSides(inputs, options, false) }
}
const matching = (lines) => lines.map((line) => expect.stringMatching(line))

const listeners = (listener) => ({ listeners: [{ name: 'a', port: 443, ...listener }] })
const quic = listeners({ protocol: 'x.test/QUIC' })
const extensionRef = { group: 'traefik.io', kind: 'Middleware', name: 'a' }
const filtered = route('x', [{ ...routeRuleTo('tea'), filters: [{ type: 'ExtensionRef', extensionRef }] }])
const invalid = site({ 'auth-url': 'not a URL' })

it.each([
  ['what is served', [site(), ...routed], true, []],
  ['an invalid Ingress in a conversion', invalid, true, [/^Ingress default\/x .*auth-url.*; .*503/]],
  ['the same where Ingresses are compared anyway', invalid, false, []],
  ['an invalid setting', controllerSettings({ 'global-auth-url': 'not a URL' }), true, []],
  [
    'a route without its Gateway',
    route('x', [routeRuleTo('tea')]),
    false,
    [/^HTTPRoute default\/x spec\.parentRefs.*not attach/],
  ],
  ['an unknown field', edge({ colour: 'red' }), false, [/^Gateway default\/edge spec\.colour.*API server rejects/]],
  ['the same for another controller', gateway('edge', { colour: 'red' }), false, [/colour/]],
  ["a vendor's filter", [edge(), gateway('second'), filtered], false, [/InvalidKind/]],
  ["the same on the vendor's Gateway", [gateway('edge'), filtered], false, []],
  ['a limit of ingress-ts', edge(quic), false, [/^Gateway default\/edge .*QUIC/]],
  ['the same for another controller', gateway('edge', quic), false, []],
  [
    'a certificate that is not in the files',
    edge(listeners({ protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'tls' }] } })),
    false,
    [],
  ],
])('the faults of %s', (_, objects, isConversion, lines) => {
  const faults = gatewayErrorEffects(sidesOf(objects).sides[1], isConversion)
  const texts = faults.map(({ subject, question, answer }) => `${subject} ${question} ${answer}`)
  expect(texts.slice(0, 1)).toEqual(matching(lines))
})

it.each([
  ['an Ingress of another host', site({}, { host: 'b.test' }), []],
  ['an Ingress that keeps the host', site(), [/still serves.*shop\.test/]],
  ['a route that does not attach', route('y', [], { parentRefs: [{ name: 'edge', sectionName: 'a' }] }), []],
  [
    'a ConfigMap under which no route is served',
    controllerSettings({ 'global-auth-url': 'not a URL' }),
    [/Gateway default\/edge.*not served.*global-auth-url/],
  ],
])('the routes that are not compared beside %s', (_, more, lines) => {
  expect(describeUnservedRoutes(sidesOf([...routed, more]).sides[1])).toEqual(matching(lines))
})

const vendor = (kind, spec) => object(`x.test/v1 ${kind}`, 'p', spec)
const regex = routeRuleTo('tea', {}, { path: { type: 'RegularExpression', value: '/a.*' } })
const foreign = site({}, { ingressClassName: 'traefik' })
const tcp = [service('db'), endpointSlice('db', ['10.0.0.1']), configMap('tcp', { 9000: 'default/db:80' })]
const backendTls = object('gateway.networking.k8s.io/v1 BackendTLSPolicy', 'p', { targetRefs: [] })

it.each([
  ['plain paths', [site(), ...routed], true, []],
  [
    'a key that routes ignore',
    controllerSettings({ 'service-upstream': 'true', 'use-gzip': 'true' }),
    true,
    [/routes: service-upstream$/],
  ],
  [
    'a default that routes ignore',
    controllerSettings({ 'enable-underscores-in-headers': 'false', 'proxy-buffer-size': '16k' }),
    true,
    [/default: enable-underscores-in-headers$/],
  ],
  ['a regex of an Ingress', site({ 'use-regex': 'true' }), true, [/only sampled/]],
  ['a regex of a route', [...routed, route('y', [routeRuleTo('tea'), regex])], true, [/only sampled/]],
  ['a Gateway of another class', gateway('edge'), true, [/another class.*Gateway default\/edge/]],
  [
    'policies and stream routes',
    [
      vendor('A', { targetRef: {} }),
      vendor('B', { targetRefs: [] }),
      vendor('C', {}),
      vendor('D'),
      backendTls,
      object('gateway.networking.k8s.io/v1alpha2 TCPRoute', 'db', {}),
    ],
    true,
    [/vendor policies.*: 3 \(A default\/p, B default\/p, TCPRoute default\/db\)/],
  ],
  ['an Ingress of another class', foreign, true, [/--ingress-class.*default\/x/]],
  ['a TCP service', tcp, true, [/TCP and UDP.*9000\/TCP/]],
  ['both, where Ingresses are compared anyway', [foreign, ...tcp], false, []],
])('the limits of a comparison with %s', (_, objects, isConversion, lines) => {
  const { sides, inputs } = sidesOf(objects, { tcpServices: 'default/tcp' })
  expect(describeMigrationLimits(sides, inputs, isConversion)).toEqual(
    matching([/defaults.*HSTS/, /buffering.*proxy-body-size/, ...lines]),
  )
})
