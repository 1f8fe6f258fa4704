import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { describe, expect, it, onTestFinished } from 'vitest'
import { detectInstalledModules, readCoreRulesVersion } from './installed-modules.ts'

const none = { brotli: false, modsecurity: undefined, geoip2: undefined }
const city = '/etc/ingress-controller/geoip/GeoLite2-City.mmdb'
const asn = '/etc/ingress-controller/geoip/GeoLite2-ASN.mmdb'

describe('detectInstalledModules', () => {
  const rows: readonly (readonly [string, readonly string[], ReturnType<typeof detectInstalledModules>])[] = [
    ['finds nothing if no module file exists', [], { brotli: false, modsecurity: undefined, geoip2: undefined }],
    [
      'finds Brotli if its module exists',
      ['/m/ngx_http_brotli_filter_module.so'],
      { brotli: true, modsecurity: undefined, geoip2: undefined },
    ],
    [
      'finds ModSecurity with the rules of the Debian packages',
      ['/m/ngx_http_modsecurity_module.so', '/etc/nginx/modsecurity.conf', '/usr/share/modsecurity-crs/owasp-crs.load'],
      {
        brotli: false,
        modsecurity: { rules: '/etc/nginx/modsecurity.conf', coreRules: '/usr/share/modsecurity-crs/owasp-crs.load' },
        geoip2: undefined,
      },
    ],
    [
      'prefers the ModSecurity rules of the ingress-nginx image',
      ['/m/ngx_http_modsecurity_module.so', '/etc/nginx/modsecurity.conf', '/etc/nginx/modsecurity/modsecurity.conf'],
      {
        brotli: false,
        modsecurity: { rules: '/etc/nginx/modsecurity/modsecurity.conf', coreRules: undefined },
        geoip2: undefined,
      },
    ],
    [
      'ignores the ModSecurity module without rules',
      ['/m/ngx_http_modsecurity_module.so'],
      { brotli: false, modsecurity: undefined, geoip2: undefined },
    ],
    [
      'finds GeoIP2 if the module and all databases exist',
      ['/m/ngx_http_geoip2_module.so', city, asn],
      { ...none, geoip2: [city, asn] },
    ],
    ['ignores GeoIP2 if a database is missing', ['/m/ngx_http_geoip2_module.so', city], none],
    ['ignores GeoIP2 databases without the module', [city, asn], none],
  ]
  it.each(rows)('%s', (_, files, modules) => {
    expect(
      detectInstalledModules('/m', ['GeoLite2-City', 'GeoLite2-ASN'], (path) => files.includes(path)),
    ).toMatchObject(modules)
  })
})

it('reads the version of the core rule set from its signature, not from the example in a comment', () => {
  const directory = mkdtempSync(`${tmpdir()}/core-rules-`)
  onTestFinished(() => rmSync(directory, { recursive: true }))
  expect(readCoreRulesVersion(`${directory}/nginx-modsecurity.conf`)).toEqual({})
  mkdirSync(`${directory}/rules`)
  const text = '# - Producer: OWASP_CRS/3.1.0.\nSecComponentSignature "OWASP_CRS/4.22.0"\n'
  writeFileSync(`${directory}/rules/REQUEST-901-INITIALIZATION.conf`, text)
  expect(readCoreRulesVersion(`${directory}/nginx-modsecurity.conf`)).toEqual({ coreRulesVersion: '4.22.0' })
})
