// The files of `generateNginx` on a real nginx that loads no module and runs without root.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { generateNginx } from '@kubewire/nginx-gen'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { createNetns, type Netns } from '../harness/netns.ts'

const backend = `http.createServer(({ url, headers }, response) => {
  const own = { 'X-Frame-Options': 'backend', 'X-Powered-By': 'backend', 'X-Debug': 'backend', 'Set-Cookie': 'of=' + url }
  response.writeHead(url === '/auth' && !headers.token ? 401 : 200, own).end()
}).listen(8080)`

const annotationsByHost = {
  plain: {},
  tls: {},
  basic: { 'auth-type': 'basic', 'auth-secret': 'users' },
  auth: { 'auth-url': 'http://10.244.0.1:8080/auth' },
  listed: { 'whitelist-source-range': '192.0.2.0/24' },
  cors: { 'enable-cors': 'true', 'cors-allow-origin': 'https://app.test' },
  snippet: { 'configuration-snippet': 'more_set_headers "X-Frame-Options: own"; more_clear_headers X-Debug;' },
  module: { 'configuration-snippet': 'more_clear_input_headers X-User; deny 192.0.2.1;' },
}

function objects(pair) {
  const inShop = (kind, name, rest) => ({ kind, metadata: { name, namespace: 'shop' }, ...rest })
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
  const snippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
  return [
    service('shop/web'),
    endpointSlice('shop/web', ['10.244.0.1']),
    inShop('Secret', 'users', { stringData: { auth: 'ann:{PLAIN}secret' } }),
    inShop('Secret', 'tls', { stringData: pair }),
    inShop('ConfigMap', 'headers', { data: { 'X-Frame-Options': 'DENY' } }),
    inShop('ConfigMap', 'main', {
      data: { ...snippets, 'add-headers': 'shop/headers', 'hide-headers': 'X-Powered-By' },
    }),
    Object.entries(annotationsByHost).map(([name, annotations]) => {
      const tls = name === 'tls' ? [{ hosts: ['tls.test'], secretName: 'tls' }] : []
      const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
      return ingress(
        `shop/${name}`,
        { ingressClassName: 'nginx', tls, rules: [{ host: `${name}.test`, http: { paths } }] },
        Object.fromEntries(prefixed),
      )
    }),
  ]
}

describe.skipIf(whyNoIngress() !== undefined)('stock nginx', () => {
  let directory = ''
  let netns: Netns

  async function request(url, ...flags) {
    const target = ['--connect-to', `::127.0.0.1:${url.startsWith('https') ? 8443 : 8000}`, '--noproxy', '*']
    const output = ['-so', '/dev/null', '-D', '-', '--cacert', join(directory, 'tls.crt')]
    const { stdout } = await netns.run('curl', [...target, ...output, ...flags, url])
    const response = { status: Number(stdout.split(' ')[1] ?? 0) }
    for (const [, name, value] of stdout.matchAll(/^([\w-]+): (.*)/gm))
      response[name.toLowerCase()] = [...(response[name.toLowerCase()] ?? []), value]
    return response
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'kwtest-stock-'))
    const makePair =
      'req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=tls.test -addext subjectAltName=DNS:tls.test'
    execFileSync('openssl', makePair.split(' '), { cwd: directory, stdio: 'ignore' })
    const pair = Object.fromEntries(
      ['tls.crt', 'tls.key'].map((name) => [name, readFileSync(join(directory, name), 'utf8')]),
    )
    const { files } = generateNginx(objects(pair), { httpPort: 8000, httpsPort: 8443, configMap: 'shop/main' })
    expect(files.find(({ content }) => content.includes('PRIVATE KEY')).mode).toBe(0o600)
    for (const { name, content, mode } of files) writeFileSync(join(directory, name), content, { mode })
    execFileSync('chown', ['-R', '65534', directory])
    netns = await createNetns('stock')
    await netns.addAddresses(['10.244.0.1'])
    netns.start({ program: process.execPath, args: ['-e', backend] })
    const args = ['--reuid=65534', 'nginx', '-p', directory, '-c', 'nginx.conf', '-g', 'daemon off;']
    await netns
      .start({ program: 'setpriv', args })
      .waitUntil(async () => (await request('plain.test')).status === 200, 60_000)
  })
  afterAll(async () => {
    await netns?.close()
    rmSync(directory, { recursive: true })
  })

  it.each([
    [
      'plain.test',
      { status: 200, 'x-frame-options': ['DENY'], 'x-powered-by': undefined, 'strict-transport-security': undefined },
    ],
    ['unknown.test', { status: 404 }],
    ['tls.test', { status: 308 }],
    ['https://tls.test', { status: 200, 'strict-transport-security': ['max-age=31536000; includeSubDomains'] }],
    ['https://plain.test -k', { status: 0 }],
    ['basic.test', { status: 401, 'x-frame-options': ['DENY'] }],
    ['basic.test -u ann:secret', { status: 200 }],
    ['auth.test', { status: 401 }],
    ['auth.test -H Token:1', { status: 200, 'x-frame-options': ['DENY'], 'set-cookie': ['of=/', 'of=/auth'] }],
    ['listed.test', { status: 403 }],
    [
      'cors.test -H Origin:https://app.test',
      { status: 200, 'access-control-allow-origin': ['https://app.test'], 'x-frame-options': ['DENY'] },
    ],
    [
      'cors.test -H Origin:https://app.test -X OPTIONS',
      { status: 204, 'access-control-allow-origin': ['https://app.test'] },
    ],
    ['cors.test -H Origin:https://else.test', { status: 200, 'access-control-allow-origin': undefined }],
    ['snippet.test', { 'x-frame-options': ['own'], 'x-debug': undefined, 'x-powered-by': undefined }],
    ['module.test', { status: 503 }],
  ])('answers %s', async (command, wanted) => {
    const response = await request(...command.split(' '))
    expect(Object.fromEntries(Object.keys(wanted).map((key) => [key, response[key]]))).toEqual(wanted)
  })
})
