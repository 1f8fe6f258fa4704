// What a worker that a reload has replaced does with the connections that had sent no request yet.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { detectNginxVersion } from '../../../apps/ingress-ts/src/nginx/nginx-commands.ts'
import { open } from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { ingress } from './objects.ts'

const hosts = ['shop.victim.test', 'ciphers.victim.test']

/** A silent connection, which an old worker holds while the new ones deny its client. */
async function connectBeforeBlock(lab: Lab, port: number) {
  lab.configure({})
  await settle(lab, ingress('victim', 'ciphers', { 'ssl-ciphers': 'HIGH' }))
  await lab.synced()
  const socket = open(port)
  await once(socket, 'connect')
  lab.configure({ 'block-cidrs': '127.0.0.1' })
  await until(() => get(hosts[0]), '403')
  await lab.synced()
  return socket
}

export const oldWorkerScenarios = {
  'an old worker answers only the first request of an HTTP/1 connection': async (lab: Lab) => {
    const socket = await connectBeforeBlock(lab, 80)
    socket.write(`GET / HTTP/1.1\r\nHost: ${hosts[1]}\r\n\r\n`.repeat(2))
    assert.deepEqual((await text(socket)).match(/HTTP\/1.1 \d+/g), ['HTTP/1.1 200'])
    lab.configure({})
    await settle(lab)
  },

  'an HTTP/2 connection that begins in an old worker gets GOAWAY, and at most its first answer': async (lab: Lab) => {
    const isRefused = (await detectNginxVersion('nginx')).localeCompare('1.27.1', 'en', { numeric: true }) >= 0
    for (const servername of hosts) {
      const socket = await connectBeforeBlock(lab, 443)
      const client = connectHttp2(`https://${servername}`, {
        createConnection: () => connectTls({ socket, servername, ALPNProtocols: ['h2'], rejectUnauthorized: false }),
      }).on('error', () => {})
      const goaway = once(client, 'goaway', { signal: AbortSignal.timeout(20_000) })
      const [body, [code, lastStream]] = await Promise.all([text(client.request().end()).catch(() => ''), goaway])
      assert.deepEqual([body, code, lastStream], isRefused ? ['', 0, 0] : ['victim', 0, 1])
      client.destroy()
    }
    lab.configure({})
    await settle(lab)
  },
}
