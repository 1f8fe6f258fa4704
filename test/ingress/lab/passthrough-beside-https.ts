// HTTPS and passthrough listeners come and go on port 443 of a Gateway, while a client keeps connecting. The scenarios
// build on each other.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:https'
import { connect } from 'node:tls'
import { keyPair } from '../../harness/cluster-pki.ts'
import { tlsSecret } from '../sites.ts'
import { podPort, streamRoute } from './gateways.ts'
import { ask, type Lab, until } from './lab.ts'
import { addresses, gateway, gatewayApi, route, service } from './objects.ts'

const passthrough = (name, hostname?) => ({ name, protocol: 'TLS', port: 443, hostname, tls: { mode: 'Passthrough' } })
const https = (name) => {
  const tls = { certificateRefs: [{ name: 'site' }] }
  return { name, protocol: 'HTTPS', port: 443, hostname: `${name}.victim.test`, tls }
}
const old = passthrough('old')

/** With a second port, the Service is also written while port 443 is closed. */
function edge(name, ...listeners) {
  const one = gateway('victim', name, [{}, ...listeners])
  return { ...one, spec: { ...one.spec, allowedListeners: { namespaces: { from: 'Same' } } } }
}

const listenerSet = {
  apiVersion: gatewayApi,
  kind: 'ListenerSet',
  metadata: { namespace: 'victim', name: 'team' },
  spec: { parentRef: { name: 'first' }, listeners: [https('app')] },
}

const servicePortOf = (lab: Lab, name: string) =>
  lab.api
    .list('Service')
    .find(({ metadata }) => metadata.ownerReferences?.[0].name === name)
    ?.spec.ports.find(({ port }) => port === 443)

/** The status, the body and the certificate's common name, or `closed`. */
async function probe(port: number, host: string): Promise<string> {
  const socket = connect({ port, host: '127.0.0.1', servername: host, rejectUnauthorized: false })
  let commonName: string | undefined
  socket.once('secureConnect', () => {
    commonName = socket.getPeerCertificate().subject.CN
  })
  const response = await ask({ agent: undefined, createConnection: () => socket, headers: { host } })
  socket.destroy()
  return commonName === undefined ? 'closed' : `${response} ${commonName}`
}

const [passedThrough, terminated] = ['200 old localhost', '200 victim kube-apiserver']

/**
 * Makes a change, and waits until `app.victim.test` has the response `wanted` and the Service's port has `portName`.
 * Meanwhile new connections to an unchanged host may be closed, but must reach no other server. The Pod port and an open
 * connection must last.
 */
async function assertPassthroughKept(lab: Lab, change, [wanted, portName]): Promise<void> {
  const port = servicePortOf(lab, 'first').targetPort
  const session = connect({ port, host: '127.0.0.1', servername: 'vault.victim.test', rejectUnauthorized: false })
  session.on('error', () => {}).write('GET /endless HTTP/1.1\r\nHost: vault.victim.test\r\n\r\n')
  await once(session, 'data')
  const [responses, ports] = [new Set<string>(), new Set()]
  change()
  await until(async () => {
    const { name, targetPort } = servicePortOf(lab, 'first') ?? {}
    ports.add(targetPort)
    responses.add(await probe(port, 'vault.victim.test'))
    return name === portName && (await probe(targetPort, 'app.victim.test')) === wanted
  })
  assert.deepEqual([...responses.difference(new Set([passedThrough, 'closed']))], [])
  assert.deepEqual([...ports], [port])
  assert.equal(await probe(port, 'vault.victim.test'), passedThrough)
  assert.equal(session.destroyed, false)
  session.destroy()
}

const withHttps = [terminated, 'https-443']
const withoutHttps = [passedThrough, 'tls-443']

export const mixedPortScenarios = {
  'passthrough keeps its Pod port and its certificate when the first HTTPS listener joins': async (lab: Lab) => {
    createServer(keyPair('commonName'), ({ url }, response) =>
      response[url === '/endless' ? 'write' : 'end']('old'),
    ).listen(8443, addresses.victim)
    const parentRefs = [{ name: 'first' }, { name: 'second' }, { kind: 'ListenerSet', name: 'team' }]
    lab.apply(
      { ...tlsSecret('site', keyPair('server')), metadata: { namespace: 'victim', name: 'site' } },
      ...service('victim', 'old', [addresses.victim], 8443),
      streamRoute('TLSRoute', 'old', 'old', [{ name: 'old' }], { parentRefs, hostnames: ['*.victim.test'] }),
      route('victim', 'app', { parentRefs }),
      edge('first', old),
    )
    const port = await podPort(lab, 'first', 'tls-443')
    await until(() => probe(port, 'vault.victim.test'), passedThrough)
    await assertPassthroughKept(lab, () => lab.apply(edge('first', old, https('app'))), withHttps)
  },

  'passthrough keeps them when the last HTTPS listener goes': (lab: Lab) =>
    assertPassthroughKept(lab, () => lab.apply(edge('first', old)), withoutHttps),

  'passthrough keeps them when a ListenerSet brings the HTTPS listener, and takes it away': async (lab: Lab) => {
    await assertPassthroughKept(lab, () => lab.apply(listenerSet), withHttps)
    await assertPassthroughKept(lab, () => lab.remove(listenerSet), withoutHttps)
  },

  'no connection fails in the migration that the manual advises': async (lab: Lab) => {
    const responses = new Set<string>()
    /** Connects to two hosts on `port` until `isDone`. */
    const probeUntil = (port: number, isDone) =>
      until(async () => {
        for (const host of ['vault', 'app']) responses.add(`${host} ${await probe(port, `${host}.victim.test`)}`)
        return isDone()
      })
    const serves = (host, wanted) => async () => {
      const { targetPort } = servicePortOf(lab, 'second') ?? {}
      return targetPort !== undefined && (await probe(targetPort, `${host}.victim.test`)) === wanted
    }
    lab.apply(edge('second', old, https('placeholder')))
    await probeUntil(servicePortOf(lab, 'first').targetPort, serves('vault', passedThrough))
    lab.apply(edge('second', old, https('placeholder'), https('app')))
    const port = servicePortOf(lab, 'second').targetPort
    await probeUntil(port, serves('app', terminated))
    lab.apply(edge('second', old, https('app')))
    let isSynced = false
    await Promise.all([lab.synced().then(() => (isSynced = true)), probeUntil(port, () => isSynced)])
    assert.deepEqual([...responses].sort(), [`app ${passedThrough}`, `app ${terminated}`, `vault ${passedThrough}`])
  },
}
