// Route data against nginx's own directives, which a host with a server block has; and the order of filters.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { text } from 'node:stream/consumers'
import { createControlClient } from '../../../apps/ingress-ts/src/nginx/data-push.ts'
import { makePair } from '../../deploy/canaries.ts'
import { createRandom } from '../random-world.ts'
import { podPort } from './gateways.ts'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, ingress, route, service, times } from './objects.ts'
import { pairSecret } from './victim.ts'

const to = (name) => [{ name, port: 80 }]

/** The same annotations as directives, as the data of an Ingress, and as that of a route. */
function inEachForm(name, annotations, backend = 'web') {
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name } }]
  return [
    ingress('victim', `${name}-block`, { ...annotations, 'ssl-ciphers': 'HIGH' }, { service: backend }),
    ingress('victim', `${name}-data`, annotations, { service: backend }),
    configMap('victim', name, annotations),
    route('victim', `${name}-route`, { rules: [{ backendRefs: to(backend), filters }] }),
  ]
}

const askEachForm = (name, headers = {}) =>
  Promise.all(['block', 'data', 'route'].map((form) => get(`${name}-${form}.victim.test`, '/', headers)))
const thrice = (answer) => [answer, answer, answer]

export const routeDataScenarios = {
  'generated source ranges admit the same clients in each form': async (lab: Lab) => {
    const random = createRandom(Number(process.env['KUBEWIRE_SEED'] ?? 1))
    const pick = (...items) => items[random(items.length)]
    const byte = () => pick(0, 1, 127, 128, 255)
    const [ipv4, ipv6] = [() => `${pick(10, 200)}.0.${byte()}.${byte()}`, () => `2001:db8:${byte()}::${byte()}`]
    const range = () =>
      pick(ipv4(), ipv6(), `${ipv4()}/${pick(1, 17, 23, 24, 25, 31)}`, `${ipv6()}/${pick(0, 39, 48, 121)}`)
    const list = (key) => ({ [`${key}list-source-range`]: times(1 + random(12), range).join() })
    const lists = times(12, () => pick(list('allow'), list('deny'), { ...list('allow'), ...list('deny') }))
    lab.configure({ 'enable-real-ip': 'true', 'proxy-real-ip-cidr': '127.0.0.1', 'block-cidrs': '10.0.1.0/24' })
    await settle(lab, ...lists.flatMap((annotations, at) => inEachForm(`list${at}`, annotations)))
    await lab.synced()
    const seen = new Set()
    for (const [at, annotations] of lists.entries())
      for (const client of times(30, () => pick(ipv4(), ipv6(), `::ffff:${ipv4()}`))) {
        const answers = await askEachForm(`list${at}`, { 'x-forwarded-for': client })
        assert.deepEqual(answers, thrice(answers[0]), `${client} ${JSON.stringify(annotations)}: ${answers}`)
        seen.add(answers[0])
      }
    assert.deepEqual([...seen].sort(), ['200 victim', '403'])
  },

  'a timeout ends a silent request in each form': async (lab: Lab) => {
    createServer().listen(8092, addresses.victim)
    await settle(
      lab,
      ...service('victim', 'silent', [addresses.victim], 8092),
      ...inEachForm('slow', { 'proxy-read-timeout': '1' }, 'silent'),
    )
    assert.deepEqual(await askEachForm('slow'), thrice('504'))
  },

  'applications with one rate limit count separately': async (lab: Lab) => {
    await settle(
      lab,
      ...['one', 'two'].flatMap((name) => inEachForm(name, { 'limit-rpm': '1', 'limit-burst-multiplier': '1' })),
    )
    for (const name of ['one', 'two'])
      for (const answer of ['200 victim', '200 victim', '503'])
        assert.deepEqual(await askEachForm(name), thrice(answer))
  },

  'applications in one settings class ask their own auth URL, and cache its answers apart': async (lab: Lab) => {
    createServer(({ url }, response) => response.writeHead(Number(url.slice(1, 4))).end()).listen(
      8093,
      addresses.victim,
    )
    lab.dns.records.set('sso.partner.example', [addresses.victim])
    for (const [status, answer] of [
      [200, '200 victim'],
      [401, '401'],
    ]) {
      await settle(
        lab,
        ...inEachForm('sso', {
          'auth-url': `http://sso.partner.example:8093/${status}$request_uri`,
          'auth-cache-key': '$host',
        }),
      )
      assert.deepEqual(await askEachForm('sso'), thrice(answer))
    }
  },

  'ExternalAuth sees the filters before it, and comes before a redirect and within the timeout': async (lab: Lab) => {
    const asks = (name, path = '') => ({
      type: 'ExternalAuth',
      externalAuth: { protocol: 'HTTP', backendRef: to(name)[0], http: { path, allowedHeaders: ['X-App', 'Cookie'] } },
    })
    const sets = (value) => ({
      type: 'RequestHeaderModifier',
      requestHeaderModifier: { set: [{ name: 'X-App', value }] },
    })
    const rewrites = { type: 'URLRewrite', urlRewrite: { path: { type: 'ReplaceFullPath', replaceFullPath: '/new' } } }
    const moves = { type: 'RequestRedirect', requestRedirect: { hostname: 'inner.test' } }
    const rules = Object.entries({
      order: {
        filters: [sets('before'), rewrites, asks('echo')],
        backendRefs: [{ ...to('web')[0], filters: [sets('after')] }],
      },
      denied: { filters: [asks('sso', '/401'), moves] },
      moved: { filters: [asks('sso', '/200'), moves] },
      late: { filters: [asks('silent')], backendRefs: to('web'), timeouts: { request: '1s' } },
    }).map(([path, rule]) => ({ ...rule, matches: [{ path: { value: `/${path}` } }] }))
    await settle(
      lab,
      ...service('victim', 'echo', [addresses.tenant]),
      ...service('victim', 'sso', [addresses.victim], 8093),
      route('victim', 'filters', { rules }),
    )
    const answers = ['/order', '/denied', '/moved', '/late'].map((path) =>
      get('filters.victim.test', path, { 'x-app': 'client', cookie: 'a=1', referer: 'b' }),
    )
    assert.deepEqual(await Promise.all(answers), ['200 victim', '401', '302', '504'])
    const [{ url, headers }, served] = [lab.seen.tenant.at(-1), lab.seen.victim.at(-1)]
    assert.deepEqual(
      [url, headers['x-app'], headers.cookie, headers.referer, served.headers['x-app']],
      ['/new', 'before', 'a=1', undefined, 'after'],
    )
  },

  'a request keeps its body when the answer to ExternalAuth has one, also over HTTP/2': async (lab: Lab) => {
    createServer(({ url }, response) => {
      response.statusCode = url === '/denied' ? 401 : 200
      if (url === '/chunked') response.write('x'.repeat(200_000))
      else response.setHeader('content-length', 2)
      response.end('ok')
    }).listen(8095, addresses.victim)
    createServer(async (request, response) => response.end(await text(request))).listen(8096, addresses.victim)
    const filters = [{ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: to('wordy')[0], http: {} } }]
    const host = 'wordy.victim.test'
    lab.apply(
      ...service('victim', 'wordy', [addresses.victim], 8095),
      ...service('victim', 'parrot', [addresses.victim], 8096),
      pairSecret('victim', 'wordy', makePair(host)),
      gateway('victim', 'wordy', [{}, { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'wordy' }] } }]),
      route('victim', 'wordy', { parentRefs: [{ name: 'wordy' }], rules: [{ filters, backendRefs: to('parrot') }] }),
    )
    const [port, tlsPort] = [await podPort(lab, 'wordy', 'http-80'), await podPort(lab, 'wordy', 'https-443')]
    await settle(lab)
    await lab.synced()
    const client = connectHttp2(`https://127.0.0.1:${tlsPort}`, { servername: host, rejectUnauthorized: false })
    for (const [path, status, body] of [
      ['/', 200, 'order'],
      ['/denied', 401, ''],
      ['/chunked', 200, 'order'],
    ]) {
      assert.equal(await ask({ port, path, method: 'POST', headers: { host } }, 'order'), `${status} ${body}`.trim())
      const stream = client.request({ ':method': 'POST', ':path': path, ':authority': host }).end('order')
      assert.deepEqual([(await once(stream, 'response'))[0][':status'], await text(stream)], [status, body])
    }
    client.destroy()
    assert.equal(await ask({ port, method: 'HEAD', headers: { host } }), '200')
  },

  'a rejected snippet gets one warning, which says what its paths answer': async (lab: Lab) => {
    const allowed = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
    for (const [name, settings, wanted] of [
      ['forbidden', {}, /annotations-risk-level.*allow-snippet-annotations.*rejected.*503/],
      ['broken', allowed, /nginx rejected.*503/s],
    ]) {
      const one = ingress('victim', name, { 'configuration-snippet': 'deny nobody;' })
      // If finding the rejected Ingress takes over three seconds, its `deny` is first reported as pending.
      const warnings = () =>
        lab.api
          .list('Event')
          .filter(({ involvedObject, type }) => involvedObject.name === name && type === 'Warning')
          .filter(({ reason }) => reason !== 'AccessRulesPending')
      lab.configure(settings)
      await lab.synced()
      await settle(lab, one)
      await until(() => warnings().length > 0)
      assert.deepEqual([await get(`${name}.victim.test`), warnings().length], ['503', 1])
      assert.match(warnings()[0].message, wanted)
      lab.remove(one)
    }
    await settle(lab)
  },

  'a route whose data is missing denies': async (lab: Lab) => {
    const route = { class: '@route-variables', set: [], data: 'Smissing' }
    const entry = { kind: 'host', name: 'lost.test', prefix: { '/': 0 }, longest: 1, routes: [route] }
    const push = createControlClient({ path: lab.socketPath, token: lab.token() })
    await push.takeOver()
    await push.pushChange({
      backends: {},
      servers: {},
      certificates: {},
      routes: { 'lost.test': JSON.stringify(entry) },
    })
    await until(() => get('lost.test'), '503')
  },
}
