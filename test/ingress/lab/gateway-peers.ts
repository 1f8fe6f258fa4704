// X-Forwarded-For and the allow and deny lists of routes, on a Gateway's own address and on the shared one.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { snapshotOf } from '@kubewire/kube-model'
import { translateIngresses } from '@kubewire/nginx-gen'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import { prepare, send } from './client-address.ts'
import { settle } from './isolation.ts'
import { type Lab, until } from './lab.ts'
import { addresses, configMap, route, service } from './objects.ts'

const [proxy, good, bad] = [1, 10, 20].map((last) => `198.51.100.${last}`)
const allowed = `${proxy},${good}`
const forwarding = { 'use-forwarded-headers': 'true' }
const basicAuth = { 'auth-type': 'basic', 'auth-secret': 'users' }
const users = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'victim', name: 'users' } }

/** The main ConfigMap, the route's ExtensionRef, and the statuses if they are not 403 for a denied client. */
export const peerCases = {
  'an allow list': [forwarding, { 'allowlist-source-range': allowed }],
  'a deny list and enable-real-ip': [{ 'enable-real-ip': 'true' }, { 'denylist-source-range': bad }],
  "the ConfigMap's allow list": [{ ...forwarding, 'whitelist-source-range': allowed }, {}],
  'block-cidrs': [{ ...forwarding, 'block-cidrs': '198.51.100.16/28' }, {}],
  'block-cidrs and a small variables-hash-bucket-size': [
    { ...forwarding, 'block-cidrs': bad, 'variables-hash-bucket-size': '64' },
    {},
  ],
  'the rules of a snippet, of which the first match decides': [
    {
      ...forwarding,
      'server-snippet': `allow ${proxy}; deny 198.51.100.16/28; allow ${bad}; allow ${good}; deny all;`,
    },
    {},
  ],
  'satisfy any': [forwarding, { ...basicAuth, satisfy: 'any', 'allowlist-source-range': allowed }, { denied: 401 }],
  'an explicit proxy-real-ip-cidr of every address': [
    { ...forwarding, 'proxy-real-ip-cidr': '0.0.0.0/0' },
    { 'allowlist-source-range': allowed },
    { forged: 200 },
  ],
  'no list': [forwarding, {}, { denied: 200 }],
}

const extensionRef = { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'peer' } }
/** An empty ConfigMap would be invalid. */
const extensionWith = (keys) => configMap('victim', 'peer', { 'proxy-buffering': 'off', ...keys })
const peerRoute = (name) =>
  route('victim', 'peer', {
    parentRefs: [{ namespace: 'ingress', name: 'edge' }, { name: 'own' }],
    rules: [{ backendRefs: [{ name, port: 80 }], filters: [extensionRef] }],
  })
const host = 'peer.victim.test'

function simulatorOf(lab: Lab) {
  const kinds = 'Namespace ConfigMap Secret Service EndpointSlice GatewayClass Gateway HTTPRoute'.split(' ')
  const gateway = { controllerName: 'kubewire/ingress-ts', shared: ['ingress/edge'], assumedClasses: [] }
  const snapshot = snapshotOf(kinds.flatMap((kind) => lab.api.list(kind)))
  const model = translateIngresses(snapshot, { configMap: 'ingress/settings', gateway }).value
  return (gatewayKey, clientAddress, headers) => {
    const { outcome } = simulateGateway(model, { host, path: '/', clientAddress, headers }, gatewayKey).branches[0]
      .trace
    return outcome.kind === 'proxy' ? 200 : outcome.status
  }
}

let ownPorts: number[] | undefined

export const peerScenarios = {
  /** The requests for which nginx or the simulator has a wrong status, or whose backend got a wrong address. */
  forgedHeader: async (lab: Lab, [name, hasPassthrough]: [string, boolean]) => {
    const [settings, keys, { denied = 403, forged = denied } = {}] = peerCases[name]
    ownPorts ??= await prepare(lab, hasPassthrough)
    lab.configure(settings)
    lab.apply({ ...users, data: { auth: btoa('a:{PLAIN}b') } }, extensionWith(keys), peerRoute('web'))
    await lab.synced()
    assert.doesNotMatch(lab.controller.output(), /nginx rejected/)
    const simulate = simulatorOf(lab)
    const wrong = []
    for (const [gatewayKey, http, https, forgedStatus] of [
      ['victim/own', ...ownPorts, forged],
      ['ingress/edge', 80, 443, 200],
    ])
      for (const [from, named, wanted, more] of [
        [good, undefined, 200],
        [bad, undefined, denied],
        [proxy, good, 200],
        [proxy, bad, denied],
        [bad, good, forgedStatus],
        ...(keys.satisfy ? [[bad, good, 200, { authorization: `Basic ${btoa('a:b')}` }]] : []),
      ]) {
        const headers = { ...(named && { 'x-forwarded-for': named }), ...more }
        lab.seen.victim.length = 0
        const statuses = [
          await send('http', http, host, { from, headers }),
          await send('h2', https, host, { from, headers }),
          simulate(gatewayKey, from, headers),
        ]
        const told = lab.seen.victim.map((one) => one.headers['x-real-ip'])
        if (statuses.some((one) => one !== wanted) || told.some((one) => one !== (named ?? from)))
          wrong.push(`${gatewayKey} from ${from} for ${named}: ${statuses} ${told}`)
      }
    return wrong
  },

  forgedSession: async (lab: Lab) => {
    const backend = createServer((_, response) => response.write('open')).listen(8099, addresses.victim)
    ownPorts ??= await prepare(lab, false)
    lab.configure({ ...forwarding, 'worker-shutdown-timeout': '1s' })
    await settle(lab, ...service('victim', 'slow', [addresses.victim], 8099), extensionWith({}), peerRoute('slow'))
    const [honest, forged] = await Promise.all(
      [proxy, bad].map(async (localAddress) => {
        const headers = { host, 'x-forwarded-for': good }
        const [response] = await once(
          request({ host: '127.0.0.1', port: ownPorts[0], localAddress, headers }).end(),
          'response',
        )
        assert.equal(response.statusCode, 200)
        return response.on('error', () => {}).resume()
      }),
    )
    lab.apply(extensionWith({ 'allowlist-source-range': allowed }))
    await until(() => forged.destroyed)
    await lab.synced()
    assert.equal(honest.destroyed, false)
    honest.destroy()
    backend.close()
  },
}
