// What `generateNginx` makes of certificates from openssl. key-material.kernel.ts checks the same files with nginx.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { diff } from '@kubewire/analysis'
import { generateNginx } from '@kubewire/nginx-gen'
import { afterAll, describe, expect, it } from 'vitest'
import { configMap, gateway, gatewayApi, ingress, service } from './lab/objects.ts'
import { createPki } from './lab/pem-forms.ts'

const directory = mkdtempSync(join(tmpdir(), 'kwtest-pki-'))
afterAll(() => rmSync(directory, { recursive: true }))
const pki = createPki(directory)
const root = pki.issue('root')
const otherRoot = pki.issue('other-root')
const upper = pki.issue('upper', { by: 'root' })
const lower = pki.issue('lower', { by: 'upper' })
const leaf = pki.issue('leaf', { by: 'lower', isCa: false })

function secret(name, data) {
  const encoded = Object.fromEntries(Object.entries(data).map(([key, text]) => [key, btoa(text)]))
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'victim', name }, data: encoded }
}

describe.each(['auth-tls-secret', 'proxy-ssl-secret'])('the CA file of %s', (annotation) => {
  const certsOf = (...pairs) => pairs.map(({ cert }) => cert).join('')

  it.each([
    ['the intermediates in any order, but not the leaf', certsOf(leaf, lower, upper), [upper, lower]],
    ['no second copy of the root', certsOf(leaf, upper, root), [upper]],
    ['no other root, nor what that issued', certsOf(pki.issue('stranger', { by: 'other-root' }), otherRoot), []],
    ['no intermediate whose issuer is missing', certsOf(leaf, lower), []],
    ['no cross-signed root', certsOf(upper, pki.issue('cross', { by: 'upper', commonName: 'ROOT' })), [upper]],
    ['no TRUSTED CERTIFICATE', upper.cert.replaceAll('CERTIFICATE', 'TRUSTED CERTIFICATE'), []],
    ['nothing from a damaged tls.crt', upper.cert.slice(0, 200), []],
    ['nothing from an empty tls.crt', '', []],
  ])('gets %s', (_, chain, added) => {
    const { files } = generateNginx([
      secret('ca', { 'ca.crt': root.cert, 'tls.crt': chain }),
      ingress('victim', 'web', { [annotation]: 'victim/ca' }),
    ])
    expect(files.find(({ name }) => name.startsWith('ca-')).content).toBe(certsOf(root, ...added))
  })
})

describe('generateNginx', () => {
  const small = pki.issue('small', { key: 'rsa:1024' })
  const underSmall = pki.issue('under-small', { by: 'small' })
  const served = (annotations = {}) => {
    const plain = ingress('victim', 'web', annotations)
    return { ...plain, spec: { ...plain.spec, tls: [{ hosts: ['web.victim.test'], secretName: 'keys' }] } }
  }
  const lowered = 'DEFAULT:@SECLEVEL=1'

  function warningsOf({ cert, key }, object, settings = {}, options = {}) {
    const { problems } = generateNginx(
      [
        secret('keys', { 'tls.crt': cert, 'tls.key': key, 'dhparam.pem': pki.dhParameters('dh_1024_160') }),
        configMap('victim', 'settings', settings),
        ...service('victim', 'web', ['10.20.3.4']),
        object,
      ],
      { configMap: 'victim/settings', ...options },
    )
    return problems.filter((problem) => problem.object.kind === 'Secret').map(({ message }) => message)
  }

  it.each([
    ['a 1024-bit key', small, served()],
    ['a weak issuer', { ...underSmall, cert: underSmall.cert + small.cert }, served()],
    ['a SHA-1 signature', pki.issue('sha1', { by: 'root', digest: 'sha1' }), served()],
    ['a weak default certificate', small, ingress('victim', 'web'), {}, { defaultCertificate: 'victim/keys' }],
    ['a weak proxy-ssl-secret', small, ingress('victim', 'web', { 'proxy-ssl-secret': 'victim/keys' })],
    [
      "a host whose ciphers replace the ConfigMap's",
      small,
      served({ 'ssl-ciphers': 'HIGH' }),
      { 'ssl-ciphers': lowered },
    ],
  ])('warns of %s', (_, ...inputs) => {
    expect(warningsOf(...inputs)).toEqual([expect.stringContaining('Secret victim/keys')])
  })

  it.each([
    ['a strong key', leaf, served()],
    ['a 1024-bit key under @SECLEVEL=1', small, served(), { 'ssl-ciphers': lowered }],
    ['a self-signed SHA-1 certificate', pki.issue('self', { digest: 'sha1' }), served()],
    ['a weak key that nothing uses', small, ingress('victim', 'web')],
  ])('does not warn of %s', (_, ...inputs) => {
    expect(warningsOf(...inputs)).toEqual([])
  })

  it('warns of 1024-bit DH parameters', () => {
    expect(warningsOf(leaf, served(), { 'ssl-dh-param': 'victim/keys' })).toEqual([
      expect.stringContaining('1024-bit DH'),
    ])
  })
})

describe.each([
  ['ConfigMap', (pem) => configMap('victim', 'ca', { 'ca.crt': pem })],
  ['Secret', (pem, other = '') => secret('ca', { 'ca.crt': pem, 'tls.crt': other })],
])('diff, for a CA in a %s', (kind, caOf) => {
  const caCertificateRefs = [{ group: '', kind, name: 'ca' }]
  const edge = gateway('victim', 'edge')
  const policySpec = {
    targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
    validation: { hostname: 'web.victim.test', caCertificateRefs },
  }

  it.each([
    { ...edge, spec: { ...edge.spec, tls: { frontend: { default: { validation: { caCertificateRefs } } } } } },
    {
      apiVersion: gatewayApi,
      kind: 'BackendTLSPolicy',
      metadata: { namespace: 'victim', name: 'web' },
      spec: policySpec,
    },
  ])('reports a changed CA of a $kind, and no other key', (user) => {
    const changesTo = (ca) => diff([user, caOf(root.cert)], [user, ca]).uncomparedChanges ?? []
    expect(changesTo(caOf(otherRoot.cert)).join()).toContain(user.kind)
    expect(changesTo(caOf(root.cert, leaf.cert))).toEqual([])
  })
})
