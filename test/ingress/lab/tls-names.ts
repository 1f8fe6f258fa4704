// A TLS name stays with whom it belongs to: a broken listener keeps its host, and a backend connection its server name.

import assert from 'node:assert/strict'
import { createServer, request } from 'node:https'
import { text } from 'node:stream/consumers'
import { makePair } from '../../deploy/canaries.ts'
import { podPort } from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, gateway, ingress, route, service } from './objects.ts'
import { pairSecret } from './victim.ts'

function getOverTls(host: string, port: number): Promise<string> {
  const options = {
    host: '127.0.0.1',
    port,
    servername: host,
    headers: { host },
    rejectUnauthorized: false,
    agent: false,
  }
  return new Promise((resolve) => {
    request(options, async (response) => resolve(response.statusCode === 200 ? await text(response) : 'refused'))
      .on('error', () => resolve('refused'))
      .end()
  })
}

export const tlsNameScenarios = {
  'a listener that loses its certificate does not hand its host to a broader one': async (lab: Lab) => {
    for (const name of ['own', 'shared']) {
      const [host, secret] = [`pay.${name}.test`, pairSecret('victim', `pay-${name}`, makePair('pay.test'))]
      const listener = (hostname, secretName, from) => ({
        protocol: 'HTTPS',
        port: 443,
        hostname,
        tls: { certificateRefs: [{ name: secretName }] },
        allowedRoutes: { namespaces: { from } },
      })
      const on = (sectionName) => ({ parentRefs: [{ namespace: 'victim', name, sectionName }], hostnames: [] })
      lab.apply(
        secret,
        pairSecret('victim', 'star', makePair('star.test')),
        gateway('victim', name, [listener(`*.${name}.test`, 'star', 'All'), listener(host, `pay-${name}`, 'Same')]),
        route('tenant', name, on('l0')),
        route('victim', name, on('l1')),
      )
      const port = name === 'own' ? await podPort(lab, name, 'https-443') : 443
      await until(() => getOverTls(host, port), 'victim')
      lab.remove(secret)
      await until(async () => (await getOverTls(host, port)) !== 'victim')
      assert.deepEqual([await getOverTls(host, port), await getOverTls(`a.${name}.test`, port)], ['refused', 'tenant'])
    }
  },

  'a backend connection for one server name serves no other': async (lab: Lab) => {
    createServer(makePair('mesh.test'), ({ socket }, response) => response.end(socket.servername)).listen(
      8444,
      addresses.victim,
    )
    const named = {
      'backend-protocol': 'HTTPS',
      'configuration-snippet': 'proxy_ssl_server_name on;\nproxy_ssl_name $host;',
    }
    lab.configure({ 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' })
    const names = ['mesh-a', 'mesh-b']
    await settle(
      lab,
      ...service('victim', 'mesh', [addresses.victim], 8444),
      ...names.map((name) => ingress('victim', name, named, { service: 'mesh' })),
    )
    await lab.synced()
    for (const name of names) assert.equal(await get(`${name}.victim.test`), `200 ${name}.victim.test`)
  },
}
