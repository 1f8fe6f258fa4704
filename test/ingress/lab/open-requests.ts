// A worker's list of open requests has what is open and nothing else, and a session is judged only when its rules change.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { createRandom } from '../random-world.ts'
import { settle } from './isolation.ts'
import { type Lab, until } from './lab.ts'
import { addresses, ingress, route, service, times } from './objects.ts'
import { sessionPorts, upload, webSocket } from './session-clients.ts'
import { afterMoreChecks, relay } from './session-relay.ts'

const app = (name, annotations = {}) => ingress('victim', name, annotations, { service: 'long' })
const backendRef = { name: 'long', port: 80 }
const filtered = (name, filter) => route('victim', name, { rules: [{ backendRefs: [backendRef], filters: [filter] }] })
const slowUrl = `http://${addresses.victim}:${sessionPorts.http}/slow`
const askedHosts = () => relay.asked.splice(0).map((text) => /([\w-]+)\.victim\.test/.exec(text)?.[1])

async function sendAndLeave(name: string, random) {
  const [path, body] = [['/', '/slow', '/accel'][random(3)], ['', 'Content-Length: 9\r\n'][random(2)]]
  const [padding, waitMs, leave] = ['x'.repeat(random(300)), random(400), random(2) ? 'destroy' : 'resetAndDestroy']
  const socket = connect(80, '127.0.0.1').on('error', () => {})
  await once(socket, 'connect')
  socket.write(`PUT ${path}?${padding} HTTP/1.1\r\nHost: ${name}.victim.test\r\n${body}\r\n`)
  await sleep(waitMs)
  socket[leave]()
}

export const openRequestScenarios = {
  'requests that were cancelled leave nothing in the list, and a buffered upload is in it': async (lab: Lab) => {
    const objects = [
      app('direct'),
      app('url', { 'auth-url': slowUrl }),
      app('copy', { 'mirror-target': slowUrl }),
      filtered('filter', { type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef, http: {} } }),
      filtered('mirror', { type: 'RequestMirror', requestMirror: { backendRef } }),
    ]
    await settle(lab, ...objects, app('uploads'))
    const random = createRandom(Number(process.env['KUBEWIRE_SEED'] ?? 1))
    const open = await upload({ host: 'uploads.victim.test' })
    await Promise.all(times(300, () => sendAndLeave(objects[random(objects.length)].metadata.name, random)))
    // Without `changed`, a worker asks about all that it has.
    relay.changes = { graceSeconds: 1, changed: undefined }
    const listed = async () => {
      askedHosts()
      await afterMoreChecks()
      return [...new Set(askedHosts())].join()
    }
    await until(listed, 'uploads')
    relay.changes = { graceSeconds: 1 }
    open.close()
    lab.remove(...objects)
  },

  'a session is judged once, and again only when its host changes': async (lab: Lab) => {
    await settle(lab, app('calm'), app('edited'))
    askedHosts()
    const sessions = [await webSocket('calm.victim.test'), await webSocket('edited.victim.test')]
    await until(() => relay.asked.length, 2)
    lab.apply(...service('victim', 'long', Object.values(addresses), sessionPorts.http))
    await settle(lab, app('edited', { 'denylist-source-range': '192.0.2.1' }))
    lab.apply(...service('victim', 'long', [addresses.victim], sessionPorts.http))
    await afterMoreChecks()
    assert.deepEqual(askedHosts().sort(), ['calm', 'edited', 'edited'])
    for (const one of sessions) one.close()
  },
}
