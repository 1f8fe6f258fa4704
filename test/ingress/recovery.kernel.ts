// Failures that last a while: the controller reports them, keeps serving, and recovers without a restart.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeCertificates } from '../conformance/ingress/certificates.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { serviceAt, settingsOf, site, tlsSecret } from './sites.ts'
import { startWorld } from './world.ts'

// A location that uses up the dictionary of certificates.
const filler = `server { listen 127.0.0.1:8099; location / { content_by_lua_block {
  local i = 0
  for _, size in ipairs({ 3000, 1500, 700, 300 }) do
    repeat i = i + 1 until not ngx.shared.certificate_data:safe_set("filler" .. i, string.rep("x", size))
  end
} } }`

describe.skipIf(whyNoIngress() !== undefined)('a controller in trouble', () => {
  let world: Awaited<ReturnType<typeof startWorld>>
  const until = (holds) => world.daemon.waitUntil(holds, 60_000)
  const isPushFailing = async () => /data_push_failing\{.*kind="servers".*\} 1/.test(await world.health('/metrics'))

  beforeAll(async () => {
    world = await startWorld({
      label: 'recovery',
      apiFlags: ['--fault', 'forbidden,resource=ingressclasses,times=4'],
      flags: ['--configmap=shop/settings'],
      objects: [
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'ingress' } },
        {
          apiVersion: 'networking.k8s.io/v1',
          kind: 'IngressClass',
          metadata: { name: 'edge' },
          spec: { controller: 'k8s.io/ingress-nginx' },
        },
        settingsOf({ 'http-snippet': filler, 'lua-shared-dicts': 'certificate_data: 1' }),
        ...serviceAt('web', '10.20.3.4'),
        site('plain', { 'proxy-body-size': '1k' }),
        {
          ...site('edge'),
          metadata: { namespace: 'shop', name: 'edge' },
          spec: { ...site('edge').spec, ingressClassName: 'edge' },
        },
      ],
    })
  })
  afterAll(() => world?.close())

  it('honours IngressClasses after a 403 that outlasts its start', async () => {
    await until(() => world.daemon.output().includes('IngressClasses are readable now'))
    await world.until('200 one', 'edge.test')
    expect(JSON.parse(await world.health('/syncz')).versions).toHaveProperty('ingressclasses')
  })

  it('logs why it rejects a large body', async () => {
    expect(await world.ask('plain.test', '/', '-d', 'x'.repeat(2000))).toBe('413')
    await until(() => world.daemon.output().includes('client intended to send too large body: 2000 bytes'))
  })

  it('reports a certificate that does not fit, pushes the routes anyway, and recovers', async () => {
    const pairs = await makeCertificates([{ name: 'a', cn: 'a.test', dns: ['a.test'] }])
    await world.netns.mustRun('curl', ['-sf', 'http://127.0.0.1:8099/'])
    await world.put(tlsSecret('a', pairs.get('a')))
    await world.put(site('a', {}, { tlsSecret: 'a' }))
    await until(isPushFailing)
    await until(async () => (await world.eventReasons()).includes('PushFailed'))
    await world.put(site('later'))
    await world.until('200 one', 'later.test')

    // The retry replaces the whole dictionary, which removes the filler.
    await until(async () => !(await isPushFailing()))
    const { stderr } = await world.netns.run('curl', ['-skv', '--resolve', 'a.test:443:127.0.0.1', 'https://a.test/'])
    expect(stderr).toContain('CN=a.test')
  })

  it('applies a ConfigMap that removes a variable together with its last use', async () => {
    await world.put(
      settingsOf({
        'http-snippet': 'map $host $closed { default 1; }',
        'location-snippet': 'if ($closed) { return 418; }',
      }),
    )
    await world.until('418', 'plain.test')
    await world.put(settingsOf({ 'http-snippet': '', 'location-snippet': '' }))
    await world.until('200 one', 'plain.test')
    expect(world.daemon.output()).not.toContain('is quarantined')
  })
})
