import { expect, it } from 'vitest'
import { inferMainController } from '../../fixtures/main-controller.ts'
import { app, gateway, ingress, route, routeRuleTo, streamRoute } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { explainOtherController } from './other-controller.ts'

const site = (ingressClassName, host = 'shop.test') =>
  ingress(ingressClassName, ['/ Exact web'], {}, { ingressClassName, host })
const routed = (gatewayClassName, name = 'edge') => [
  gateway(name, { gatewayClassName }),
  route(name, [routeRuleTo('web')], { parentRefs: [{ name }] }),
]
const passthrough = [
  gateway('edge', {
    gatewayClassName: 'kubewire',
    listeners: [{ name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } }],
  }),
  streamRoute('TLSRoute', 'web', { hostnames: ['shop.test'] }),
]
const ask = (objects, request = {}, options = {}) => {
  const input = toInput([...app('web'), ...objects])
  const model = inferMainController(input, options).translation.value
  return explainOtherController(input, model, { host: 'Shop.test:80', ...request }, options)
}

it.each([
  ['an Ingress of another class', [site('traefik')], {}, 'reaches', /class traefik/],
  ['a path that it lacks', [site('traefik')], { path: '/a' }, 'fails', /\/a/],
  ['a wildcard of that class', [site('traefik', '*.test')], {}, 'reaches', /class traefik/],
  ['a Gateway of another class', routed('other'), {}, 'reaches', /^through Gateway default\/edge:/],
  ['a port that it lacks', routed('other'), { port: 81 }, 'fails', /HTTP listener on port 81/],
  ['a Gateway that is not in the files', [route('x', [routeRuleTo('web')])], {}, 'unknown', /edge is not in the files/],
  ['a TLSRoute of ingress-ts', passthrough, { scheme: 'https' }, 'reaches', /Gateway default\/edge/],
])('follows a request to %s', (_, objects, request, verdict, summary) => {
  expect(ask(objects, request)).toMatchObject({ verdict, summary: expect.stringMatching(summary) })
})

it.each([
  ['no Ingress has the host', [], {}],
  ['another class takes any host', [site('traefik', '')], {}],
  ['an Ingress of the model has the host', [site('traefik'), site('nginx')], {}],
  ['a Gateway of the model has the host', [...routed('other', 'far'), ...routed('kubewire')], {}],
  ['a class was asked for', [site('traefik')], { ingressClass: 'nginx' }],
])('leaves a request to the model if %s', (_, objects, options) => {
  expect(ask(objects, {}, options)).toBeUndefined()
})
