// Annotations that must not get between a client and the application. They need `prepareTransparency`.

import assert from 'node:assert/strict'
import { type Lab, until } from '../lab.ts'
import { addresses, ingress, service, times } from '../objects.ts'
import { application } from './backends.ts'
import { sendHttp1, viaNginx } from './clients.ts'

export const site = (name, annotations, more = {}) => ingress('victim', name, annotations, { service: 'app', ...more })
const statusOf = async (name, request) => (await sendHttp1(viaNginx(name), request)).status
export const snippetsAllowed = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
const corsPages = { 'custom-http-errors': '404', 'default-backend': 'app', 'enable-cors': 'true' }

export const ingressCases = {
  'a request on which the application closes reused connections gets 502': async (lab: Lab, hasLua) => {
    lab.apply(...service('victim', 'crash', [addresses.victim], 9100), site('crash', {}, { service: 'crash' }))
    await lab.synced()
    for (const [idleConnections, maxTries] of hasLua
      ? [
          [6, 10],
          [40, 32],
        ]
      : [[6, 10]]) {
      await Promise.all(times(idleConnections, () => statusOf('crash', { path: '/slow' })))
      application.crashes = 0
      assert.equal(await statusOf('crash', { path: '/crash' }), 502)
      assert.ok(application.crashes <= maxTries, `${application.crashes} tries`)
    }
  },

  'a mirror gets a body above 1 MiB that proxy-body-size allows': async (lab: Lab) => {
    lab.apply(site('mirror', { 'proxy-body-size': '2m', 'mirror-target': `http://${addresses.victim}:9000/copy` }))
    await lab.synced()
    assert.equal(await statusOf('mirror', { parts: ['a'.repeat(2e6)], headers: { 'content-length': 2e6 } }), 200)
    await until(() => application.uploads.get('/copy'), 2e6, 10_000)
    assert.equal(await statusOf('mirror', { method: 'POST', headers: { 'content-length': 3e6 } }), 413)
  },

  'an error page has CORS headers only for an origin that its Ingress allows': async (lab: Lab) => {
    const pages = { 'custom-http-errors': '404', 'default-backend': 'web' }
    const allowing = (name) =>
      site(name, { ...pages, 'enable-cors': 'true', 'cors-allow-origin': `https://${name}.test` })
    lab.apply(allowing('ui'), allowing('admin'), site('no-cors', pages))
    await lab.synced()
    const origin = 'https://ui.test'
    for (const [name, allowed] of [['ui', origin], ['admin'], ['no-cors']]) {
      const { text, headers } = await sendHttp1(viaNginx(name), { path: '/missing', headers: { origin } })
      assert.deepEqual([name, text, headers['access-control-allow-origin']], [name, 'victim', allowed])
    }
  },

  'an error page allows no more origins than a snippet or its backend does': async (lab: Lab) => {
    const origin = 'https://ui.test'
    const snippet = { 'configuration-snippet': `more_set_headers "Access-Control-Allow-Origin: ${origin}";` }
    lab.configure(snippetsAllowed)
    lab.apply(site('wide', corsPages), site('narrow', { ...corsPages, ...snippet }))
    await lab.synced()
    for (const [name, ofPage, allowed, credentials] of [
      ['wide', '', '*', 'true'],
      ['wide', origin, origin],
      ['narrow', origin, origin],
      ['narrow', ''],
    ]) {
      const { status, headers } = await sendHttp1(viaNginx(name), {
        path: '/missing',
        headers: { origin, 'x-page-origin': ofPage },
      })
      const found = ['origin', 'credentials'].map((part) => headers[`access-control-allow-${part}`])
      assert.deepEqual([name, status, ...found], [name, 200, allowed, credentials])
    }
  },

  "a snippet's location reaches the error page of an Ingress with CORS": async (lab: Lab) => {
    const snippet = 'location /old { error_page 404 = @custom_custom-default-backend-victim-app_404; return 404; }'
    lab.configure(snippetsAllowed)
    lab.apply(site('named', { ...corsPages, 'server-snippet': snippet }))
    await lab.synced()
    assert.equal(await statusOf('named', { path: '/old' }), 200)
  },

  'rewrite-target: $1 answers 404 to a path that no rule matches': async (lab: Lab) => {
    lab.apply(site('capture', { 'rewrite-target': '$1' }, { paths: ['/api(/.*)'] }))
    await lab.synced()
    assert.equal(await statusOf('capture', { path: '/api/redirect' }), 302)
    assert.equal(await statusOf('capture', { path: '/other' }), 404)
  },

  'a regex with a repeated group matches a path of 7,000 bytes': async (lab: Lab) => {
    lab.apply(site('regex', { 'rewrite-target': '/$1' }, { paths: ['/(((?!admin).)*)$'] }))
    await lab.synced()
    const path = `/${'a'.repeat(7000)}`
    assert.deepEqual([await statusOf('regex', { path }), await statusOf('regex', { path: `${path}admin` })], [200, 404])
  },

  "a gRPC Ingress's snippet can pass to the upstream of plain HTTP": async (lab: Lab, hasLua) => {
    const snippet = `if ($arg_web) { proxy_pass http://${hasLua ? 'upstream_balancer' : '$proxy_upstream_name'}; }`
    lab.configure(snippetsAllowed)
    lab.apply(site('snippet', { 'backend-protocol': 'GRPC', 'configuration-snippet': snippet }))
    await lab.synced()
    for (const [path, protocol] of [
      ['/', 'grpc'],
      ['/?web=1', 'http'],
      ['/', 'grpc'],
    ])
      assert.equal((await sendHttp1(viaNginx('snippet'), { path })).headers['x-protocol'], protocol)
  },
}
