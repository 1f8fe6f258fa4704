// What must hold for every backend protocol. These cases need `prepareTransparency`.

import assert from 'node:assert/strict'
import { makePair } from '../../../deploy/canaries.ts'
import type { Lab } from '../lab.ts'
import { addresses, configMap, ingress, service } from '../objects.ts'
import { pairSecret } from '../victim.ts'
import { application } from './backends.ts'
import { sendHttp1, sendHttp2, viaNginx } from './clients.ts'
import { phpPort, sharedPort } from './compare.ts'
import { snippetsAllowed } from './ingress-cases.ts'
import { fastcgi, phpRuns } from './php.ts'

const protocols = ['HTTP', 'HTTPS', 'AUTO_HTTP', 'GRPC', 'GRPCS', 'FCGI']
const nameOf = (name, protocol) => `${name}-${protocol.toLowerCase().replace('_', '-')}`
const siteOf = (name, protocol, annotations) => [
  ...service('victim', name, Object.values(addresses), protocol === 'FCGI' ? phpPort : sharedPort),
  ingress('victim', name, { ...fastcgi, 'backend-protocol': protocol, ...annotations }, { service: name }),
]
const sites = (name, annotations) =>
  protocols.flatMap((protocol) => siteOf(nameOf(name, protocol), protocol, annotations))
const login = {
  'auth-url': `http://${addresses.victim}:${sharedPort}/auth`,
  'auth-response-headers': 'X-User,X-Groups',
}

/** Sends each header of `expected` with a forged value, and checks what the application gets. */
async function checkForged(name, expected) {
  const names = Object.keys(expected)
  const { text } = await sendHttp2(viaNginx(name), { headers: Object.fromEntries(names.map((one) => [one, 'forged'])) })
  const { headers } = JSON.parse(text)
  assert.deepEqual([name, Object.fromEntries(names.map((one) => [one, headers[one]]))], [name, expected])
  return headers
}

export const protocolCases = {
  'no protocol passes on a forged identity or configured header': async (lab: Lab) => {
    lab.configure({ 'proxy-set-headers': 'ingress/headers' })
    lab.apply(
      configMap('ingress', 'headers', { 'X-Forwarded-Port': '8443' }),
      pairSecret('victim', 'clients', makePair('clients.test')),
      ...sites('identity', {
        ...login,
        'auth-tls-secret': 'victim/clients',
        'auth-tls-verify-client': 'optional',
        'auth-tls-pass-certificate-to-upstream': 'true',
        'upstream-vhost': 'app.internal',
      }),
    )
    await lab.synced()
    for (const protocol of protocols) {
      const headers = await checkForged(nameOf('identity', protocol), {
        'x-user': 'ann',
        'x-groups': undefined,
        'ssl-client-verify': 'NONE',
        'ssl-client-subject-dn': undefined,
        'ssl-client-issuer-dn': undefined,
        'ssl-client-cert': undefined,
        'x-real-ip': '127.0.0.1',
        'x-forwarded-port': '8443',
        'x-forwarded-proto': protocol === 'FCGI' ? 'forged' : 'https',
        proxy: undefined,
      })
      assert.equal(headers.host ?? headers[':authority'], 'app.internal')
    }
  },

  'every protocol keeps to the retry limits': async (lab: Lab) => {
    const atMost = (tries) => ({ 'proxy-next-upstream': 'error http_502 http_503', 'proxy-next-upstream-tries': tries })
    const rows = [
      [atMost('2'), 'GET', '/crash', 2],
      [atMost('2'), 'GET', '/unavailable', 2],
      [atMost('2'), 'POST', '/crash', 1],
      [atMost('1'), 'GET', '/crash', 1],
      [{ 'proxy-next-upstream': 'off' }, 'GET', '/crash', 1],
    ]
    lab.configure({ 'upstream-keepalive-connections': '0' })
    // Without Lua, nginx tries each endpoint once and then avoids it, so each request has its own Service with two.
    for (const [at, [annotations]] of rows.entries()) lab.apply(...sites(`tries-${at}`, annotations))
    await lab.synced()
    const runs = () => application.crashes + phpRuns(lab.runDir)
    for (const protocol of protocols)
      for (const [at, [, method, path, expected]] of rows.entries()) {
        const [name, before] = [nameOf(`tries-${at}`, protocol), runs()]
        await sendHttp1(viaNginx(name), { method, path })
        assert.deepEqual([name, runs() - before], [name, expected])
      }
  },

  'proxy-buffer-size admits long response headers from every protocol': async (lab: Lab) => {
    lab.apply(...sites('buffer', { 'proxy-buffer-size': '16k' }))
    await lab.synced()
    for (const protocol of protocols)
      assert.equal(
        (await sendHttp1(viaNginx(nameOf('buffer', protocol)), { path: '/long-cookie' })).status,
        200,
        protocol,
      )
  },

  'FastCGI keeps hand-written parameters and slow scripts': async (lab: Lab) => {
    lab.configure({ ...snippetsAllowed, 'enable-underscores-in-headers': 'true' })
    lab.apply(
      configMap('victim', 'by-hand', {
        SCRIPT_FILENAME: `${lab.runDir}/report.php`,
        HTTP_X_REAL_IP: '$http_x_real_ip',
      }),
      ...siteOf('by-hand', 'FCGI', {
        ...login,
        'fastcgi-params-configmap': 'by-hand',
        'proxy-read-timeout': '1',
        'configuration-snippet': `fastcgi_param HTTP_X_USER user-$authHeader0; fastcgi_next_upstream_tries 1;
          fastcgi_param HTTP_X_FORWARDED_PROTO $pass_access_scheme; fastcgi_intercept_errors on;`,
        'custom-http-errors': '404',
        'default-backend': 'web',
      }),
    )
    await lab.synced()
    await checkForged('by-hand', {
      'x-user': 'user-ann',
      'x-real-ip': 'forged',
      'x-forwarded-proto': 'https',
      x_groups: undefined,
      'x-groups': undefined,
    })
    assert.equal((await sendHttp1(viaNginx('by-hand'), { path: '/slow' })).status, 200)
    assert.equal((await sendHttp1(viaNginx('by-hand'), { path: '/missing' })).text, 'victim')
  },
}
