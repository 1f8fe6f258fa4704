import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { gateway, ingress } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { checkConfig } from '../../language/syntax/check.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { plainTree } from '../../language/syntax/plain.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { offlineGatewayOptions } from '../../read/flags/gateway-options.ts'
import type { Model } from '../../read/model/model.ts'
import { defaultConfigPaths } from '../nginx-conf/paths.ts'
import { translateIngresses } from '../translate-objects.ts'
import { renderBaseConfig, renderCompleteConfig } from './base-config.ts'
import { readFrame, renderRouted } from './render-routed.ts'
import { createRoutingContext } from './routing.ts'

const prefix = 'nginx.ingress.kubernetes.io/'
const options = { watchWithoutClass: true, configMap: 'shop/settings' }

function host(name: string, annotations: { readonly [name: string]: string } = {}): KubeObject {
  const named = Object.fromEntries(Object.entries(annotations).map(([key, value]) => [prefix + key, value]))
  const backend = { service: { name: 'tea', port: { number: 80 } } }
  const paths = [{ path: '/', pathType: 'Prefix' as const, backend }]
  return ingress(`shop/${name.replaceAll('.', '-')}`, { rules: [{ host: name, http: { paths } }] }, named)
}

const modelOf = (...objects: readonly KubeObject[]): Model => translateIngresses(snapshotOf(objects), options).value
const textOf = (model: Model): string => printConfig(renderRouted(model).tree)

describe('the effect of changes on nginx.conf', () => {
  const rows: readonly (readonly [fact: string, annotations: { readonly [name: string]: string }])[] = [
    ['another host', {}],
    ['another permanent-redirect', { 'permanent-redirect': 'https://b.example.org/' }],
    ['another rewrite-target', { 'rewrite-target': '/b/$1' }],
    ['another x-forwarded-prefix', { 'rewrite-target': '/$1', 'x-forwarded-prefix': '/b' }],
    ['another upstream-vhost', { 'upstream-vhost': 'b.example.org' }],
    ['another app-root', { 'app-root': '/b' }],
  ]
  it.each(rows)('%s leaves nginx.conf unchanged', (_, annotations) => {
    const other = Object.fromEntries(
      Object.entries(annotations).map(([name, value]) => [name, value.replace('b', 'a')]),
    )
    const one = modelOf(host('a.example.org', other))
    const two = modelOf(host('b.example.org', annotations), host('c.example.org', other))
    expect(textOf(two)).toBe(textOf(one))
  })

  it('a host with new settings adds a settings class and leaves the rest of nginx.conf unchanged', () => {
    const one = renderRouted(modelOf(host('a.example.org')))
    const two = renderRouted(
      modelOf(host('a.example.org'), host('b.example.org', { 'proxy-next-upstream-timeout': '77' })),
    )
    expect(two.frame).toBe(one.frame)
    expect(two.classes.length).toBe(one.classes.length + 1)
    expect(two.classes).toEqual(expect.arrayContaining([...one.classes]))
  })

  it('a ConfigMap setting changes nginx.conf outside the settings classes', () => {
    const one = renderRouted(modelOf(host('a.example.org')))
    const two = renderRouted(modelOf(host('a.example.org'), configMap('shop/settings', { 'keep-alive': '10' })))
    expect(two.frame).not.toBe(one.frame)
  })
})

it('a rewrite-target that reads $uri stays in the settings class instead of the routing table', () => {
  const { table } = renderRouted(modelOf(host('a.example.org', { 'rewrite-target': '/$uri/$1' })))
  expect(table['a.example.org']).not.toContain('route_uri')
})

it('readFrame reads the configuration hash and the settings classes back from nginx.conf', () => {
  const routed = renderRouted(
    modelOf(host('a.example.org'), host('b.example.org', { 'proxy-next-upstream-timeout': '77' })),
  )
  expect(readFrame(printConfig(routed.tree))).toEqual({ frame: routed.frame, classes: routed.classes })
  expect(readFrame('http { }')).toBeUndefined()
})

it('the printed nginx.conf parses back into the same tree and passes checkConfig', () => {
  const { tree } = renderRouted(modelOf(host('a.example.org', { 'app-root': '/x', 'auth-url': 'http://auth.test/' })))
  const { value, problems } = parseConfig(printConfig(tree))
  expect(problems).toEqual([])
  expect(plainTree(value)).toEqual(plainTree(tree))
  expect(checkConfig(tree)).toEqual([])
})

describe('old and new settings classes in one nginx.conf', () => {
  it.each([
    [{ 'limit-rps': '6' }, {}],
    [{ 'limit-allowlist': '10.0.0.0/8' }, {}],
    [{ 'auth-keepalive': '6', 'cors-allow-origin': 'https://c.test' }, {}],
    [{ 'proxy-body-size': '2m' }, {}],
    [{}, { 'limit-conn-zone-variable': '$host' }],
    [{}, { 'upstream-keepalive-connections': '7' }],
    [{}, { 'proxy-body-size': '2m' }],
  ])(
    'define no zone, upstream, map or location twice after a change to the annotations %j and settings %j',
    (annotations, settings) => {
      const modelWith = (more, data) =>
        translateIngresses(
          snapshotOf([
            gateway('shop/edge'),
            configMap('shop/settings', { 'http-snippet': 'proxy_ssl_server_name on;', 'use-http2': 'false', ...data }),
            host('a.example.org', {
              'limit-rps': '5',
              'backend-protocol': 'HTTPS',
              'auth-url': 'http://auth.test/',
              'auth-keepalive': '5',
              'enable-cors': 'true',
              'cors-allow-origin': 'https://b.test',
              'mirror-target': 'http://mirror.test/',
              'custom-http-errors': '404',
              ...more,
            }),
          ]),
          { ...options, gateway: { ...offlineGatewayOptions, shared: ['*'] } },
        ).value
      const [first, second] = [modelWith({}, {}), modelWith(annotations, settings)].map((model) =>
        renderBaseConfig(createRoutingContext(model, defaultConfigPaths)),
      )
      const classes = new Map([...first.usedSettingsClasses, ...second.usedSettingsClasses])
      expect(classes.size).toBeGreaterThan(second.usedSettingsClasses.size)
      const text = printConfig(renderCompleteConfig(second, [...classes.values()]))
      const names = text.match(/zone=\w+:|^ *(upstream|geo|map) .*\{|location .*(@|\/_).*/gm)
      expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([])
    },
  )
})
