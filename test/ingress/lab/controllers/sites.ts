// The sites that get certificates: each kind of name and of protection, with each kind of solver.

import { gateway, ingress, route } from '../objects.ts'
import { namespace } from './cluster.ts'

const separate = { 'cert-manager.io/cluster-issuer': 'ingress' }
const noRedirect = { 'ssl-redirect': 'false' }
const inPlace = { ...separate, 'acme.cert-manager.io/http01-edit-in-place': 'true' }

/**
 * `statuses` has the status of /page over HTTP and HTTPS, for each name of the certificate. `annotations` on `owner`
 * request that certificate. A wildcard host and a rule without a host keep the default certificate.
 */
function site(name, annotations, host, statuses, settings = {}) {
  const plain = ingress(namespace, name, settings, { host })
  const names = Object.keys(statuses)
  const owner = { ...plain, spec: { ...plain.spec, tls: [{ hosts: names, secretName: name }] } }
  return { name, names, statuses, owner, annotations, objects: [owner], servesCertificate: names.includes(host) }
}

function kindsOfName(prefix, annotations) {
  const named = (name, statusesOf, settingsOf = (_host) => ({})) => {
    const host = `${prefix}-${name}.test`
    return site(`${prefix}-${name}`, annotations, host, statusesOf(host), settingsOf(host))
  }
  const alone = (https) => (host) => ({ [host]: [308, https] })
  const withWww = (statuses) => (host) => ({ [host]: [308, 200], [`www.${host}`]: statuses })
  return [
    named('plain', alone(200)),
    named('login', alone(401), () => ({ 'auth-type': 'basic', 'auth-secret': 'users' })),
    named('alias', withWww([308, 200]), (host) => ({ 'server-alias': `www.${host}`, 'force-ssl-redirect': 'true' })),
    named('www', withWww([308, 308]), () => ({ 'from-to-www-redirect': 'true' })),
    site(`${prefix}-wildcard`, annotations, `*.${prefix}.test`, { [`a.${prefix}.test`]: [200, 200] }, noRedirect),
  ]
}

function behindGateway(name) {
  const host = `${name}.test`
  const owner = gateway(namespace, name, [
    { hostname: host },
    { hostname: host, protocol: 'HTTPS', port: 443, tls: { mode: 'Terminate', certificateRefs: [{ name }] } },
  ])
  const routeOn = (sectionName, rule) =>
    route(namespace, `${name}-${sectionName}`, {
      parentRefs: [{ name, sectionName }],
      hostnames: [host],
      rules: [rule],
    })
  const redirect = { type: 'RequestRedirect', requestRedirect: { scheme: 'https', statusCode: 301 } }
  return {
    name,
    names: [host],
    statuses: { [host]: [301, 200] },
    owner,
    annotations: { 'cert-manager.io/cluster-issuer': 'gateway' },
    objects: [
      owner,
      routeOn('l0', { filters: [redirect] }),
      routeOn('l1', { backendRefs: [{ name: 'web', port: 80 }] }),
    ],
    servesCertificate: true,
    needsCertificateForHttps: true,
  }
}

export const sites = [
  ...kindsOfName('separate', separate),
  ...kindsOfName('in-place', inPlace),
  site(
    'office',
    separate,
    'office.test',
    { 'office.test': [403, 403] },
    { ...noRedirect, 'allowlist-source-range': '192.0.2.0/24' },
  ),
  site(
    'blog',
    separate,
    'blog.test',
    { 'blog.test': [308, 200], 'www.blog.test': [301, 301] },
    {
      'server-alias': 'www.blog.test',
      'server-snippet': 'if ($host = www.blog.test) { return 301 https://blog.test$request_uri; }',
    },
  ),
  site(
    'partners',
    separate,
    '*.partners.test',
    { 'a.partners.test': [403, 400] },
    {
      'auth-tls-secret': `${namespace}/client-ca`,
      'auth-tls-match-cn': 'CN=partner',
    },
  ),
  site(
    'hostless',
    separate,
    '',
    { 'hostless.test': [200, 200] },
    {
      ...noRedirect,
      'use-regex': 'true',
      'server-snippet': 'location ~ /\\. { deny all; }',
    },
  ),
  behindGateway('gate'),
]
