// The controller must accept exactly the PEM that nginx loads, in every kind of Secret and ConfigMap. The scenarios
// build on each other.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, configMap, gatewayApi, ingress, route, service } from './objects.ts'
import { createPki, pemForms } from './pem-forms.ts'

const mapValues = (object, map) => Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value)]))

function secret(name, data) {
  const encoded = mapValues(data, (text) => Buffer.from(text).toString('base64'))
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'victim', name }, data: encoded }
}

const pairSecret = (name, { cert, key }) => secret(name, { 'tls.crt': cert, 'tls.key': key })

function pairFiles({ cert, key }) {
  const file = `${cert.trim()}\n${key.trim()}\n`
  return { ssl_certificate: file, ssl_certificate_key: file }
}

function site(name) {
  const plain = ingress('victim', name)
  return { ...plain, spec: { ...plain.spec, tls: [{ hosts: [`${name}.victim.test`], secretName: name }] } }
}

const verifying = (name) =>
  ingress('victim', name, { 'auth-tls-secret': `victim/${name}`, 'auth-tls-verify-client': 'optional' })

const backendTlsPolicy = (name, hostname, ca) => ({
  apiVersion: gatewayApi,
  kind: 'BackendTLSPolicy',
  metadata: { namespace: 'victim', name },
  spec: {
    targetRefs: [{ group: '', kind: 'Service', name }],
    validation: { hostname, caCertificateRefs: [{ group: '', ...ca }] },
  },
})

const dial = (name, clientPair = {}) =>
  connect({ port: 443, host: '127.0.0.1', servername: `${name}.victim.test`, rejectUnauthorized: false, ...clientPair })
const getTls = (name, clientPair = {}) =>
  ask({ agent: undefined, createConnection: () => dial(name, clientPair), headers: { host: `${name}.victim.test` } })

function servedName(name) {
  return new Promise((resolve) => {
    const socket = dial(name).on('error', () => resolve('no handshake'))
    socket.on('secureConnect', () => {
      resolve(socket.getPeerCertificate().subject.CN)
      socket.destroy()
    })
  })
}

function createSamples(lab: Lab) {
  const pki = createPki(mkdtempSync(join(lab.runDir, 'pki-')))
  const root = pki.issue('root')
  const issuer = pki.issue('issuer', { by: 'root' })
  const good = pki.issue('good', { by: 'issuer' })
  const renew = (options = {}) => pki.issue('renewed', { by: 'issuer', ...options })
  const { cert, key } = renew()
  const withChain = (chain) => ({ cert: cert + chain, key })
  const pairs = {
    ...mapValues(pemForms, (edit) => withChain(edit(issuer.cert) + root.cert)),
    ...Object.fromEntries(Object.entries(pemForms).map(([name, edit]) => [`key-${name}`, { cert, key: edit(key) }])),
    'own-key-in-chain': withChain(key + issuer.cert),
    'other-key-in-chain': withChain(issuer.key + issuer.cert),
    'short-chain-in-key': { cert, key: key + issuer.cert.slice(0, 150) },
    'rsa-1024': renew({ key: 'rsa:1024' }),
    'rsa-2047': renew({ key: 'rsa:2047' }),
    'p-192': renew({ key: 'ec -pkeyopt ec_paramgen_curve:P-192' }),
    ed25519: renew({ key: 'ed25519' }),
    sha1: renew({ digest: 'sha1' }),
    'sha1-root': withChain(pki.issue('old-root', { digest: 'sha1' }).cert),
    'small-issuer': withChain(pki.issue('small', { key: 'rsa:1024' }).cert),
  }
  const bundles = {
    ...mapValues(pemForms, (edit) => good.cert + edit(issuer.cert) + root.cert),
    'with-key': issuer.cert + issuer.key + root.cert,
    'small-key': pairs['rsa-1024'].cert,
  }
  const [first, second] = [pki.crl('issuer'), pki.crl('root')]
  const crls = mapValues(pemForms, (edit) => edit(first) + second)
  const loadsWith = (files) => pki.nginxLoads({ ...pairFiles(good), ...files })
  return { pki, root, good, pairs, bundles, crls, loadsWith }
}

let samples: ReturnType<typeof createSamples>

async function change(lab: Lab, ...objects) {
  lab.apply(...objects.flat(2))
  await lab.synced()
}

/** Compares what the controller does with each input to what follows from nginx's verdict. */
async function assertEach(inputs, observe, expect) {
  const observed = {}
  for (const [name, input] of Object.entries(inputs)) observed[name] = await observe(name, input)
  assert.deepEqual(observed, mapValues(inputs, expect))
  assert.equal(new Set(Object.values(observed)).size, 2, 'the inputs must include both verdicts')
}

const eventsOf = (lab: Lab, name) =>
  lab.api
    .list('Event')
    .filter(({ involvedObject }) => involvedObject.kind === 'Secret' && involvedObject.name === name)
    .map(({ message }) => message)
    .join()

export const keyMaterialScenarios = {
  'a renewal replaces the certificate only if nginx can load it': async (lab: Lab) => {
    samples = createSamples(lab)
    const { good, pairs, loadsWith } = samples
    await change(
      lab,
      Object.keys(pairs).map((name) => [pairSecret(name, good), site(name)]),
    )
    await change(
      lab,
      Object.entries(pairs).map(([name, pair]) => pairSecret(name, pair)),
    )
    await assertEach(pairs, servedName, (pair) => (loadsWith(pairFiles(pair)) ? 'renewed' : 'good'))
    await until(() => /tls.crt .* no newline after its END line/.test(eventsOf(lab, 'no-final-newline')))
    await until(() => lab.controller.output().includes('has a 1024-bit RSA key'))
  },

  'a small key is served while ssl-ciphers lowers the security level': async (lab: Lab) => {
    lab.configure({ 'ssl-ciphers': 'DEFAULT:@SECLEVEL=1' })
    await change(lab, pairSecret('default', samples.pairs['rsa-1024']))
    // Levels 1 and 2 treat SHA-1 alike.
    const sha1 = samples.loadsWith(pairFiles(samples.pairs.sha1)) ? 'renewed' : 'good'
    assert.deepEqual(await Promise.all(['rsa-1024', 'other', 'sha1'].map(servedName)), ['renewed', 'renewed', sha1])
    lab.configure({})
    await change(lab)
    assert.match(await servedName('other'), /Fake/)
  },

  'a client certificate for backends that nginx cannot load gives 503': async (lab: Lab) => {
    const { pairs, loadsWith } = samples
    await change(
      lab,
      Object.entries(pairs).map(([name, pair]) => [
        pairSecret(`client-${name}`, pair),
        ingress('victim', name, { 'proxy-ssl-secret': `victim/client-${name}` }),
      ]),
    )
    await assertEach(
      pairs,
      (name) => get(`${name}.victim.test`),
      (pair) => (loadsWith(pairFiles(pair)) ? '200 victim' : '503'),
    )
    lab.remove(...Object.keys(pairs).map(site))
  },

  'a CA bundle or CRL that nginx cannot load denies': async (lab: Lab) => {
    const { root, bundles, crls, loadsWith } = samples
    const objects = [
      ...Object.entries(bundles).flatMap(([name, pem]) => [
        secret(`ca-${name}`, { 'ca.crt': pem }),
        verifying(`ca-${name}`),
        ingress('victim', `backend-${name}`, { 'proxy-ssl-secret': `victim/ca-${name}` }),
        configMap('victim', name, { 'ca.crt': pem }),
        ...service('victim', name, [addresses.victim]),
        backendTlsPolicy(name, 'backend.test', { kind: 'ConfigMap', name }),
        route('victim', `route-${name}`, { rules: [{ backendRefs: [{ name, port: 80 }] }] }),
      ]),
      ...Object.entries(crls).flatMap(([name, pem]) => [
        secret(`crl-${name}`, { 'ca.crt': root.cert, 'ca.crl': pem }),
        verifying(`crl-${name}`),
      ]),
    ]
    await change(lab, objects)
    const ifLoaded = (served, denied) => (pem) => (loadsWith({ ssl_trusted_certificate: pem }) ? served : denied)
    await assertEach(bundles, (name) => getTls(`ca-${name}`), ifLoaded('200 victim', '403'))
    await assertEach(bundles, (name) => get(`backend-${name}.victim.test`), ifLoaded('200 victim', '503'))
    // The backend speaks no TLS, so 502 shows that nginx has tried it.
    await assertEach(bundles, (name) => get(`route-${name}.victim.test`), ifLoaded('502', '500'))
    await assertEach(
      crls,
      (name) => getTls(`crl-${name}`),
      (pem) => (loadsWith({ ssl_crl: pem }) ? '200 victim' : '403'),
    )
    assert.doesNotMatch(lab.controller.output(), /\[emerg\]|SSL_CTX_/)
    lab.remove(...objects)
  },

  "intermediates in tls.crt complete a peer's chain, and a root there admits no client": async (lab: Lab) => {
    const pki = createPki(mkdtempSync(join(lab.runDir, 'pki-')))
    const [root, otherRoot] = [pki.issue('root'), pki.issue('other-root')]
    const issuer = pki.issue('issuer', { by: 'root' })
    const peer = pki.issue('peer', { by: 'issuer', isCa: false })
    const stranger = pki.issue('stranger', { by: 'other-root', isCa: false })
    const crossSignedRoot = pki.issue('cross', { by: 'other-root', commonName: 'root' })
    const backend = createServer(peer, (_, response) => response.end('tls')).listen(8444, addresses.victim)
    const chain = [peer, issuer, crossSignedRoot, otherRoot].map(({ cert }) => cert).join('')
    const toBackend = {
      'backend-protocol': 'HTTPS',
      'proxy-ssl-secret': 'victim/chain',
      'proxy-ssl-verify': 'on',
      'proxy-ssl-name': 'vault.victim.test',
    }
    const objects = [
      secret('chain', { 'ca.crt': root.cert, 'tls.crt': chain, 'tls.key': peer.key }),
      ingress('victim', 'mutual', { 'auth-tls-secret': 'victim/chain' }),
      ...service('victim', 'vault', [addresses.victim], 8444),
      ingress('victim', 'vault', toBackend, { service: 'vault' }),
      secret('vault-ca', { 'ca.crt': root.cert + issuer.cert }),
      backendTlsPolicy('vault', 'vault.victim.test', { kind: 'Secret', name: 'vault-ca' }),
      route('victim', 'to-vault', { rules: [{ backendRefs: [{ name: 'vault', port: 80 }] }] }),
    ]
    await change(lab, objects)
    assert.equal(await getTls('mutual', peer), '200 victim')
    assert.match(await getTls('mutual', stranger), /^400/)
    assert.equal(await get('vault.victim.test'), '200 tls')
    assert.equal(await get('to-vault.victim.test'), '200 tls')
    backend.close()
    lab.remove(...objects)
  },

  'DH parameters that nginx cannot load are ignored': async (lab: Lab) => {
    const { pki, loadsWith } = samples
    const intact = pki.dhParameters('ffdhe2048')
    const forms = ['cut-short', 'lost-line', 'blank-line', 'one-line', 'crlf', 'bom', 'comments']
    const files = {
      small: pki.dhParameters('modp_1536'),
      joined: intact.trim() + intact,
      ...Object.fromEntries(forms.map((name) => [name, pemForms[name](intact)])),
    }
    lab.configure({ 'ssl-dh-param': 'victim/dh' })
    const isUsed = async (_name, pem) => {
      await change(lab, secret('dh', { 'dhparam.pem': pem }))
      return readFileSync(join(lab.runDir, 'nginx.conf'), 'utf8').includes('ssl_dhparam')
    }
    await assertEach(files, isUsed, (pem) => loadsWith({ ssl_dhparam: pem }))
    assert.doesNotMatch(lab.controller.output(), /\[emerg\]|SSL_CTX_/)
  },

  'a CA or CRL that only OpenSSL rejects denies, too': async (lab: Lab) => {
    const { root } = samples
    const withoutFields = (label) => `-----BEGIN ${label}-----\nMAMCAQE=\n-----END ${label}-----\n`
    const names = ['deep-ca', 'deep-crl']
    const responses = async () => (await Promise.all(names.map(getTls))).join()
    await change(
      lab,
      names.map((name) => [secret(name, { 'ca.crt': root.cert }), verifying(name)]),
    )
    assert.equal(await responses(), '200 victim,200 victim')
    lab.apply(
      secret('deep-ca', { 'ca.crt': root.cert + withoutFields('CERTIFICATE') }),
      secret('deep-crl', { 'ca.crt': root.cert, 'ca.crl': withoutFields('X509 CRL') }),
    )
    await until(responses, '403,403')
    lab.remove(...names.map(verifying))
  },

  'a bad default certificate stops neither a reload nor a start': async (lab: Lab) => {
    await change(lab, pairSecret('default', samples.good))
    for (const [index, name] of ['rsa-1024', 'other-key-in-chain', 'no-final-newline'].entries()) {
      lab.configure({ 'keep-alive': String(30 + index) })
      await change(lab, pairSecret('default', samples.pairs[name]))
      assert.match(readFileSync(join(lab.runDir, 'nginx.conf'), 'utf8'), new RegExp(`keepalive_timeout ${30 + index}`))
      assert.equal(await servedName('other'), 'good')
    }
    await lab.controller.stop()
    lab.controller = lab.start()
    await until(lab.health, '200 ok')
    assert.equal(await getTls('shop'), '200 victim')
  },
}
