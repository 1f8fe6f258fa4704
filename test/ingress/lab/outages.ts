// Reloads under a memory limit, mistakes in snippets, and an extension that throws. outages.kernel.ts sets up the lab.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:https'
import { json } from 'node:stream/consumers'
import { listWorkers } from '../../../apps/ingress-ts/src/nginx/nginx-proc.ts'
import { snippetsAllowed } from '../sites.ts'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, configMap, ingress, service } from './objects.ts'
import { sessionPorts, startSessionBackends, tcpSession, webSocket } from './session-clients.ts'

/** `resolve-url` and `render-url` throw in that function for an invalid URL, and deny each request for a valid one. */
export const extensionText = `
export default ({ at, defineAnnotation, defineFamily, directive, values }) => ({
  families: ['resolve', 'render'].map((step) => {
    const url = defineAnnotation({
      names: [step + '-url'], group: 'access', scope: 'location', risk: 'Low', protective: true, invalid: 'deny',
      value: values.textOf(/^[\\w:/.-]+$/, 'a URL'), fallback: 'no check', summary: 'Denies all requests.', tier: 3,
    })
    const check = (now, text) => (now === step && text !== undefined ? new URL(text).href : text)
    return defineFamily({
      name: step,
      annotations: [url],
      resolve: (read) => check('resolve', read(url)),
      render: (text) => (check('render', text) === undefined ? [] : [at('access', directive('deny', 'all'))]),
    })
  }),
})`

const progress = async (lab: Lab) => JSON.parse((await lab.health('/syncz')).slice(4))

/** Returns the webhook's message, or `allowed`. */
async function admit(object) {
  const options = { host: '127.0.0.1', port: 8443, method: 'POST', path: '/networking/v1/ingresses', agent: false }
  const review = {
    uid: randomUUID(),
    kind: { group: 'networking.k8s.io', version: 'v1', kind: 'Ingress' },
    object: { ...object, metadata: { ...object.metadata, uid: randomUUID() } },
  }
  const body = JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: review })
  const [received] = await once(request({ ...options, rejectUnauthorized: false }).end(body), 'response')
  const { response } = await json(received)
  return response.allowed ? 'allowed' : response.status.message
}

/** Returns the most workers that the master has during `run`. */
async function mostWorkers(master, run) {
  let most = 0
  const sample = () => {
    most = Math.max(most, listWorkers(master).length)
  }
  const timer = setInterval(sample, 5)
  await run().finally(() => clearInterval(timer))
  return most
}

let moves = 0

/** Moves a Service to the other backend, and waits until nginx follows. */
async function moveEndpoint(lab: Lab) {
  const team = ++moves % 2 === 0 ? 'victim' : 'tenant'
  lab.apply(ingress('victim', 'moving', {}, { service: 'moving' }), ...service('victim', 'moving', [addresses[team]]))
  await until(() => get('moving.victim.test'), `200 ${team}`)
}

const zones = 'limit_req_zone $server_protocol zone=rate:1m rate=1r/m; limit_conn_zone $server_protocol zone=open:1m;'
const httpSnippets = [
  { text: 'allow 10.0.0.0/8; deny all;', site: '403' },
  { text: 'satisfy any; deny all; auth_basic staff; auth_basic_user_file /dev/null;', site: '401' },
  { text: 'access_by_lua_no_postpone on; access_by_lua_block { ngx.exit(429) }', site: '429' },
  { text: 'server_rewrite_by_lua_block { ngx.exit(429) }', site: '429' },
  { text: `${zones} limit_req zone=rate; limit_conn open 1; limit_req_status 429;`, site: '429' },
]

export const outageScenarios = {
  'a second reload starts its worker after the oldest has exited, and endpoints do not wait': async (lab: Lab) => {
    startSessionBackends()
    const long = ingress('victim', 'long', {}, { service: 'long' })
    await moveEndpoint(lab)
    await settle(lab, long, ...service('victim', 'long', [addresses.victim], sessionPorts.http))
    const { pid } = await progress(lab)
    await until(() => listWorkers(pid).length, 1)
    const [oldest] = listWorkers(pid)
    const first = await webSocket('long.victim.test')
    await settle(lab)
    const second = await webSocket('long.victim.test')
    assert.equal(await first(), true)

    const { reloads } = await progress(lab)
    const most = await mostWorkers(pid, async () => {
      // A suspended worker makes the reload wait.
      process.kill(oldest.pid, 'SIGSTOP')
      try {
        lab.configure({ 'keep-alive': '76' })
        await until(() => new RegExp(`memory budget.*\\b${oldest.pid}\\b`).test(lab.controller.output()))
        await moveEndpoint(lab)
        assert.equal((await progress(lab)).reloads, reloads)
      } finally {
        process.kill(oldest.pid, 'SIGCONT')
      }
      await lab.synced()
    })
    assert.deepEqual([most, await first(), await second()], [2, false, true])
    second.close()
  },

  'a second reload of the TCP/UDP nginx also waits, and spares the old HTTP worker': async (lab: Lab) => {
    const expose = async (...ports) => {
      lab.apply(configMap('ingress', 'tcp', Object.fromEntries(ports.map((port) => [port, 'victim/db:80']))))
      await lab.synced()
      const session = tcpSession(ports.at(-1))
      assert.equal(await session(), true)
      return session
    }
    const http = await webSocket('long.victim.test')
    await settle(lab, ...service('victim', 'db', [addresses.victim], sessionPorts.stream))
    const first = await expose(9000)
    const second = await expose(9000, 9001)
    assert.equal(await first(), true)
    const most = await mostWorkers((await progress(lab)).streams.pid, async () =>
      (await expose(9000, 9001, 9002)).close(),
    )
    assert.deepEqual([most, await first(), await second(), await http()], [2, false, true, true])
    for (const session of [second, http]) session.close()
  },

  'the webhook rejects deny inside if, as nginx does, and admits the forms that work': async (lab: Lab) => {
    lab.configure(snippetsAllowed)
    await lab.synced()
    const site = (text) => ingress('victim', 'staff', { 'server-snippet': text })
    const mistake = site('if ($request_uri ~* ^/staff) { deny all; }')
    assert.match(await admit(mistake), /server-snippet.*deny is not allowed in if/)
    lab.apply(mistake)
    await until(() => get('staff.victim.test'), '503')
    for (const text of ['if ($request_uri ~* ^/staff) { return 403; }', 'location /staff { deny all; }']) {
      assert.equal(await admit(site(text)), 'allowed')
      await settle(lab, site(text))
      assert.deepEqual(
        [await get('staff.victim.test'), await get('staff.victim.test', '/staff')],
        ['200 victim', '403'],
      )
    }
    lab.remove(mistake)
  },

  'checks and limits of the http-snippet apply to sites, and not to the control socket': async (lab: Lab) => {
    for (const { text, site } of httpSnippets) {
      lab.configure({ 'http-snippet': text })
      await lab.synced()
      await until(() => get('shop.victim.test'), site)
      for (const path of ['/owner', '/nginx_status']) {
        const { socketPath } = lab
        assert.match(await ask({ socketPath, path, headers: { authorization: `Bearer ${lab.token()}` } }), /^200/, text)
        assert.match(await ask({ socketPath, path }), /^403 expected the token/, text)
      }
      assert.equal(await lab.health(), '200 ok', text)
    }
    lab.configure({})
    await moveEndpoint(lab)
  },

  'an extension that throws for an Ingress affects only that one, also in a new Pod': async (lab: Lab) => {
    const steps = ['resolve', 'render']
    const host = 'shop.victim.test'
    const site = (step, url) => ingress('tenant', step, { [`${step}-url`]: url }, { host, paths: [`/${step}`] })
    const statuses = async () => `${await Promise.all(['', ...steps].map((path) => get(host, `/${path}`)))}`
    const messagesOf = (name) =>
      lab.api.list('Event').flatMap(({ involvedObject, message }) => (involvedObject.name === name ? message : []))
    const expectOthersUnaffected = async () => {
      await until(statuses, '200 victim,503,503')
      await moveEndpoint(lab)
      assert.equal(await lab.health(), '200 ok')
      assert.equal(await admit(ingress('victim', 'shop', { 'render-url': 'https://example.org' })), 'allowed')
    }
    for (const step of steps) {
      const error = new RegExp(`the family ${step} of the extension .*docs.mjs throws "Invalid URL"`)
      assert.match(await admit(site(step, 'example.org')), error)
      lab.apply(site(step, 'example.org'))
      await until(() => error.test(messagesOf(step).join()))
    }
    await expectOthersUnaffected()

    await lab.controller.stop()
    lab.controller = lab.start()
    await until(() => lab.health(), '200 ok')
    await expectOthersUnaffected()
    lab.apply(...steps.map((step) => site(step, 'https://example.org')))
    await until(statuses, '200 victim,403,403')
  },
}
