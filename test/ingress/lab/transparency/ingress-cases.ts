// Annotations that must not get between a client and the application. They need `prepareTransparency`.

import assert from 'node:assert/strict'
import type { Lab } from '../lab.ts'
import { ingress } from '../objects.ts'
import { sendHttp1, viaNginx } from './clients.ts'

const site = (name, annotations, more = {}) => ingress('victim', name, annotations, { service: 'app', ...more })
const statusOf = async (name, request) => (await sendHttp1(viaNginx(name), request)).status
const snippetsAllowed = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }

export const ingressCases = {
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
