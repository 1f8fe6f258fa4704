// TLS between tenants on a real nginx: connection pools, and SSL passthrough behind a PROXY protocol load balancer.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeCertificates } from '../conformance/ingress/certificates.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { serviceAt, settingsOf, site, tlsSecret } from './sites.ts'
import { startWorld, type World } from './world.ts'

const longHost = `${'long-'.repeat(12)}x.test`

// Sends a PROXY header with the given source, then an HTTPS request, and prints the response.
const client = `
const [source, host] = process.argv.slice(1)
const socket = require('net').connect({ host: '10.20.3.5', localAddress: '10.20.3.5', port: 443 })
socket.write('PROXY TCP4 ' + source + ' 10.20.3.5 4000 443\\r\\n', () => {
  const tls = require('tls').connect({ socket, servername: host, rejectUnauthorized: false })
  tls.write('GET / HTTP/1.0\\r\\nHost: ' + host + '\\r\\n\\r\\n')
  tls.pipe(process.stdout)
})`

describe.skipIf(whyNoIngress() !== undefined).each(['--routes=data', '--dynamic=false'])('with %s', (mode) => {
  let world: World
  let dir: string
  const https = (host, source = '198.51.100.7') => world.netns.mustRun(process.execPath, ['-e', client, source, host])

  beforeAll(async () => {
    const pairs = await makeCertificates(
      ['a', 'b'].map((name) => ({ name, cn: `${name}.test`, dns: [`${name}.test`] })),
    )
    dir = mkdtempSync(join(tmpdir(), 'kubewire-pools-'))
    const file = join(dir, 'a.pem')
    writeFileSync(file, pairs.get('a').cert + pairs.get('a').key)
    const backend = `server { listen 10.20.3.4:9443 ssl; ssl_certificate ${file}; ssl_certificate_key ${file};
      ssl_verify_client optional_no_ca; return 200 "backend sees [$ssl_client_s_dn] request $connection_requests"; }`
    const verified = (name) => ({
      'backend-protocol': 'HTTPS',
      'proxy-ssl-verify': 'on',
      'proxy-ssl-secret': `shop/${name}`,
      'proxy-ssl-name': `${name}.test`,
    })
    world = await startWorld({
      label: 'tenants',
      flags: [mode, '--configmap=shop/settings', '--enable-ssl-passthrough'],
      objects: [
        settingsOf({
          'http-snippet': backend,
          'worker-processes': '1',
          'use-proxy-protocol': 'true',
          'proxy-real-ip-cidr': '10.20.0.0/16',
        }),
        ...serviceAt('web', '10.20.3.4'),
        ...serviceAt('secure', '10.20.3.4', 9443),
        ...['a', 'b'].flatMap((name) => [
          tlsSecret(name, pairs.get(name)),
          site(name, verified(name), { service: 'secure' }),
        ]),
        site('anonymous', { 'backend-protocol': 'HTTPS' }, { service: 'secure' }),
        site('wildcard', { 'ssl-passthrough': 'true' }, { host: '*.w.test', service: 'secure' }),
        site('long', { 'ssl-passthrough': 'true' }, { host: longHost, service: 'secure' }),
        site('own', { 'whitelist-source-range': '10.20.0.0/16' }, { host: 'own.w.test' }),
      ],
    })
    await world.until('404', 'none.test', '/', '--haproxy-protocol')
  })
  afterAll(async () => {
    await world?.close()
    rmSync(dir, { recursive: true })
  })

  it('no Ingress borrows the verified connection or the client certificate of another', async () => {
    expect(await https('a.test')).toContain('backend sees [CN=a.test]')
    expect(await https('b.test')).toContain(' 502 ')
    expect(await https('anonymous.test')).toContain('backend sees []')
    expect(await https('a.test')).toContain(`[CN=a.test] request ${mode === '--routes=data' ? 2 : 1}`)
  })

  it.each(['any.w.test', longHost])('TLS for %s is passed through', async (host) => {
    const response = await https(host)
    expect(response).toContain('backend sees')
    expect(response).not.toContain('Strict-Transport-Security')
  })

  it('a host under a passthrough wildcard is terminated, and sees the client behind the load balancer', async () => {
    expect(await https('own.w.test')).toContain(' 403 ')
    expect(await https('own.w.test', '10.20.9.9')).toContain('"name":"one"')
  })
})
