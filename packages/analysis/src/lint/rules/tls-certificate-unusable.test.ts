import { readCertificate } from '@kubewire/nginx-gen/internal'
import { expect, it } from 'vitest'
import { pem } from '../../fixtures/pem.ts'
import { lint } from '../lint.ts'

const leaf = `${pem.certificate.trim()}\n`
const [host] = readCertificate(leaf).dnsNames
/** A self-signed certificate with a 1024-bit RSA key. */
const smallIssuer = `-----BEGIN CERTIFICATE-----
MIIB/jCCAWegAwIBAgIUIWsOp6CBS8bzwi3XPdVcbZKdLHAwDQYJKoZIhvcNAQEL
BQAwEDEOMAwGA1UEAwwFc21hbGwwIBcNMjcwMTAyMTkxMDQ5WhgPMjEyNjEyMDkx
OTEwNDlaMBAxDjAMBgNVBAMMBXNtYWxsMIGfMA0GCSqGSIb3DQEBAQUAA4GNADCB
iQKBgQDRZ+xUazJ2DgH0m8jaY9Rg6ztdVTx3JASC1JgdgQ+LwXY6mDngpq9izRFF
dM1wFqTBBK9iSdHnAtyrfJ2Jd9A63OlMuaApxciutCdodgJLe2sqQ4/UaOtDfCfK
338tJTUzI8XP3wujO1rNTc8x2eYbfnRW4dz7RVFq5B7bjoGHbQIDAQABo1MwUTAd
BgNVHQ4EFgQU/nrf0eZJxD/1PYJOc6Ij4qiIlpcwHwYDVR0jBBgwFoAU/nrf0eZJ
xD/1PYJOc6Ij4qiIlpcwDwYDVR0TAQH/BAUwAwEB/zANBgkqhkiG9w0BAQsFAAOB
gQDMA/LxRZv9u1f0wCfBPme4cxrrXSZ2hHutqIt27VXyTFHpCyEh/7w43VGG9U/6
OKmGafItl/aQ8gMAP53gFLfglTy2ReFViAdbsl9DkWY9DRkPcBDj8Lv+MFbmA0/W
YnfIlbtDj4ImZqt1BJIHApdQLNMpen7/mhjGik6gm3OwkQ==
-----END CERTIFICATE-----
`

function findings(certificate, annotations = {}) {
  const metadata = { namespace: 'shop', name: 'site' }
  const objects = [
    { apiVersion: 'v1', kind: 'Secret', metadata, data: { 'tls.crt': certificate, 'tls.key': btoa(pem.key) } },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { ...metadata, annotations },
      spec: { ingressClassName: 'nginx', tls: [{ hosts: [host], secretName: 'site' }], rules: [{ host }] },
    },
  ]
  const text = objects.map((object) => JSON.stringify(object)).join('\n---\n')
  return lint(text, { only: ['tls-certificate-unusable', 'tls-secret-missing'] }).findings.map(({ message }) => message)
}

it.each([
  ['has no newline after its END line', leaf + leaf.trim() + leaf],
  ['has no matching END line', leaf + leaf.slice(0, 200)],
  ['has a 1024-bit RSA key', leaf + smallIssuer],
])('reports an issuer that %s', (cause, chain) => {
  expect(findings(btoa(chain))).toEqual([expect.stringContaining(cause)])
})

it.each([
  ['CRLF and comments', btoa(`${leaf}# issuer\n${leaf}`.replaceAll('\n', '\r\n'))],
  ['a placeholder for the issuers', btoa(`${leaf}<issuers>\n`)],
  ['an encrypted value', 'ENC[AES256_GCM,data:AAAA,type:str]'],
  ['a variable', '$TLS_CRT'],
  ['a reference to a vault', btoa('<path:shop#crt>')],
  [
    'a small key at a lower security level',
    btoa(leaf + smallIssuer),
    { 'nginx.ingress.kubernetes.io/ssl-ciphers': 'DEFAULT@SECLEVEL=1' },
  ],
])('accepts %s', (_name, ...args) => {
  expect(findings(...args)).toEqual([])
})
