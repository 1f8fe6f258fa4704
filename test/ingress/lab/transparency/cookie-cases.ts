// The cookies of an authentication service reach the client. These cases need `prepareTransparency`, and Lua.

import assert from 'node:assert/strict'
import type { Lab } from '../lab.ts'
import { addresses } from '../objects.ts'
import { sessionCookies } from './backends.ts'
import { sendHttp1, viaNginx } from './clients.ts'
import { sharedPort } from './compare.ts'
import { site, snippetsAllowed } from './ingress-cases.ts'
import { routeWith } from './route-cases.ts'

const login = { 'auth-url': `http://${addresses.victim}:${sharedPort}/auth` }
const ofApplication = ['a=1; Path=/', 'b=2']

export const cookieCases = {
  'all cookies of an authentication service reach the client': async (lab: Lab) => {
    const signin = { ...login, 'auth-signin': 'https://login.test/' }
    const withSnippet = (name, text) => site(name, { ...login, 'configuration-snippet': text })
    lab.configure({ ...snippetsAllowed, 'use-http2': 'false' })
    lab.apply(
      site('session', signin),
      site('always', { ...login, 'auth-always-set-cookie': 'true', 'enable-cors': 'true' }),
      site('kept-alive', { ...login, 'auth-keepalive': '2' }),
      site('session-grpc', { ...login, 'backend-protocol': 'GRPC' }),
      withSnippet('reader', 'add_header X-Seen $auth_cookie;'),
      withSnippet('emptied', 'auth_request_set $auth_cookie "";'),
      withSnippet('own-filter', 'header_filter_by_lua_block { ngx.header["X-Seen"] = ngx.var.auth_cookie }'),
      ...routeWith('session-route', signin),
      ...routeWith('session-timed', signin, { timeouts: { request: '30s' } }),
    )
    await lab.synced()
    for (const count of [0, 1, 2, 20]) {
      const session = sessionCookies(count)
      const all = [...ofApplication, ...session]
      const admitting = ['session', 'kept-alive', 'session-grpc', 'reader', 'session-route', 'session-timed']
      for (const [name, path, verdict, expected] of [
        ...admitting.map((one) => [one, '/', 200, all]),
        ...['session', 'always', 'session-route', 'session-timed'].map((one) => [one, '/', 401, session]),
        ['session', '/missing', 200, ofApplication],
        ['always', '/missing', 200, all],
        ['emptied', '/', 200, ofApplication],
      ]) {
        const { headers } = await sendHttp1(viaNginx(name), {
          path,
          headers: { 'x-cookies': count, 'x-verdict': verdict },
        })
        assert.deepEqual([name, path, verdict, headers['set-cookie'] ?? []], [name, path, verdict, expected])
      }
    }
    for (const name of ['reader', 'own-filter']) {
      const { headers } = await sendHttp1(viaNginx(name), { headers: { 'x-cookies': 2 } })
      assert.ok(headers['x-seen'].startsWith(sessionCookies(1)[0]), name)
    }
  },
}
