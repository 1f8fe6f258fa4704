// The controller as an operator meets it: logs, /dbg, growing dictionaries, certificate rotation and shutdown.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeCertificates } from '../conformance/ingress/certificates.ts'
import { bundleDaemon } from '../harness/daemon.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { serviceAt, settingsOf, site, tlsSecret } from './sites.ts'
import { startWorld, type World } from './world.ts'

describe.skipIf(whyNoIngress() !== undefined)('a running controller', () => {
  let world: World
  let pairs: Awaited<ReturnType<typeof makeCertificates>>
  let dir: string
  const settings = { 'lua-shared-dicts': 'certificate_data: 100k' }
  const config = () => readFileSync(join(world.dir, 'run/nginx.conf'), 'utf8')
  const until = (holds) => world.daemon.waitUntil(async () => holds(), 60_000)
  const logged = (text) => until(() => world.daemon.output().includes(text))
  const handshake = async (host, port = 443) =>
    (await world.netns.run('curl', ['-skv', '--resolve', `${host}:${port}:127.0.0.1`, `https://${host}:${port}/`]))
      .stderr

  beforeAll(async () => {
    pairs = await makeCertificates(['a', 'b'].map((name) => ({ name, cn: `${name}.test`, dns: [`${name}.test`] })))
    dir = mkdtempSync(join(tmpdir(), 'kubewire-webhook-'))
    for (const part of ['cert', 'key']) writeFileSync(join(dir, part), pairs.get('a')[part])
    const external = { type: 'ExternalName', externalName: 'far.example', ports: [{ port: 80, targetPort: 8080 }] }
    world = await startWorld({
      label: 'operation',
      // As an API server answers that is starting or overloaded.
      apiFlags: [
        '--fault',
        'serverError,verb=get,resource=secrets,times=2',
        '--fault',
        'forbidden,resource=ingressclasses',
        '--fault',
        'forbidden,verb=watch,resource=secrets',
      ],
      etc: { hosts: '10.20.3.5 far.example\n' },
      flags: [
        '--enable-metrics',
        '--configmap=shop/settings',
        '--post-shutdown-grace-period=3',
        '--validating-webhook=:8443',
        `--validating-webhook-certificate=${dir}/cert`,
        `--validating-webhook-key=${dir}/key`,
        `--temp-directory=${dir}/bodies`,
      ],
      objects: [
        settingsOf(settings),
        ...serviceAt('web', '10.20.3.4'),
        ...serviceAt('dead', '10.20.3.4', 9),
        { apiVersion: 'v1', kind: 'Service', metadata: { name: 'far', namespace: 'shop' }, spec: external },
        tlsSecret('a', pairs.get('a')),
        site('a', {}, { tlsSecret: 'a' }),
        site('plain'),
        site('rooted', { 'app-root': '/app' }, { tlsSecret: 'absent' }),
        site('far', {}, { service: 'far' }),
        site('dead', {}, { service: 'dead' }),
      ],
    })
  })
  afterAll(async () => {
    await world?.close()
    rmSync(dir, { recursive: true })
  })

  it('has read its Secrets when it is ready', async () => {
    expect(await handshake('a.test')).toContain('CN=a.test')
  })

  it('watches IngressClasses despite a 403 at startup', async () => {
    await until(async () => 'ingressclasses' in JSON.parse(await world.health('/syncz')).versions)
    expect(world.daemon.output()).toContain('API request failed')
  })

  it('serves an ExternalName Service as soon as it is ready', async () => {
    expect(await world.ask('far.test')).toBe('200 two')
  })

  it('writes the logs of nginx to its own output, and bodies outside the run directory', async () => {
    expect(await world.ask('dead.test', '/logged')).toBe('502')
    await logged('"GET /logged HTTP/1.1" 502')
    await logged('connect() failed')
    expect(config()).toContain(`client_body_temp_path ${dir}/bodies/`)
  })

  it('logs the upstream name of a proxied request, and - for a redirect', async () => {
    await Promise.all([world.ask('plain.test', '/named'), world.ask('rooted.test')])
    await until(() => /"GET \/named HTTP\/1.1" 200 .* \[shop-web-80\] \[\] /.test(world.daemon.output()))
    await until(() => /"GET \/ HTTP\/1.1" 302 .* \[-\] \[\] /.test(world.daemon.output()))
  })

  it('exports the fake certificate for a host whose Secret is missing, without an expiry time', async () => {
    const series = (await world.health('/metrics')).match(/^\w+_ssl_\w+\{.*host="rooted\.test".*/gm)
    expect(series).toEqual([expect.stringMatching(/ssl_certificate_info.*Fake Certificate.* 1$/)])
  })

  it('listens with the backlog that the kernel allows', async () => {
    const limit = (await world.netns.mustRun('cat', ['/proc/sys/net/core/somaxconn'])).trim()
    expect((await world.netns.mustRun('ss', ['-Hltn', 'sport = :80'])).split(/ +/)[2]).toBe(limit)
  })

  it('answers the commands of the kubectl plugin', async () => {
    const dbg = async (...words) =>
      world.netns.mustRun(process.execPath, [
        await bundleDaemon('ingress-ts'),
        'dbg',
        `--run-directory=${world.dir}/run`,
        ...words,
      ])
    expect(await dbg('backends', 'list')).toContain('shop-web-80\n')
    expect(JSON.parse(await dbg('backends', 'get', 'shop-web-80')).endpoints).toEqual([
      { address: '10.20.3.4', port: '8080' },
    ])
    expect(await dbg('certs', 'get', 'a.test')).toContain(pairs.get('a').cert)
    expect(await dbg('conf')).toMatch(/## start server a\.test\n.*shop-web-80.*## end server a\.test/s)
    expect(await dbg('general')).toBe('{}\n')
    expect(await world.netns.mustRun('curl', ['-s', 'http://127.0.0.1:10246/configuration/backends'])).toContain(
      '"shop-web-80"',
    )
  })

  it('grows a dictionary that its data does not fit into', async () => {
    const { cert, key } = pairs.get('b')
    await world.put(tlsSecret('b', { cert: cert + '\n'.repeat(120_000) + cert, key }, cert))
    await world.put(site('b', {}, { tlsSecret: 'b' }))
    await until(async () => (await handshake('b.test')).includes('CN=b.test'))
    expect(await handshake('a.test')).toContain('CN=a.test')
    expect(config()).toContain('lua_shared_dict certificate_data 1m')
  })

  it('loses no request while dictionaries are resized', async () => {
    await world.put(settingsOf({ 'lua-shared-dicts': 'configuration_data: 3, route_table: 3' }))
    const answers = new Set()
    await until(
      async () =>
        answers.add(await world.ask('plain.test')) &&
        world.daemon.output().includes('setting lua-shared-dicts changed'),
    )
    expect([...answers]).toEqual(['200 one'])
    await world.put(site('later'))
    await world.until('200 one', 'later.test')
  })

  it('keeps a protective setting whose new value nginx rejects', async () => {
    await world.put(settingsOf({ 'server-snippet': 'deny 127.0.0.1;' }))
    await world.until('403', 'plain.test')
    await world.put(settingsOf({ 'server-snippet': 'deny 127.0.0.1/99;' }))
    await until(async () => /rejected_setting\{.*key="server-snippet"/.test(await world.health('/metrics')))
    expect(await world.ask('plain.test')).toBe('403')
  })

  it('survives a webhook certificate that is written before its key', async () => {
    writeFileSync(join(dir, 'cert'), pairs.get('b').cert)
    await logged('failed to load the webhook certificate')
    expect(await handshake('hook.test', 8443)).toContain('CN=a.test')
    writeFileSync(join(dir, 'key'), pairs.get('b').key)
    await until(async () => (await handshake('hook.test', 8443)).includes('CN=b.test'))
  })

  it('exits with 0 after a second SIGTERM during the post-shutdown grace period', async () => {
    process.kill(world.daemon.pid, 'SIGTERM')
    await logged('shutdown is complete')
    if (world.daemon.isRunning()) process.kill(world.daemon.pid, 'SIGTERM')
    expect(await world.daemon.ended).toMatchObject({ exitCode: 0 })
  })
})
