// Chooses the certificate for each host of the Ingresses, and collects the results in the TLS model. A host whose
// Secret is unusable gets the controller's default certificate (`--default-ssl-certificate`).
// Source: ingress-nginx 1.15 controller.go createServers (SSL part) and extractTLSSecretName.

import { compareText, type Problem, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { coversHost, matchesSubjectAltName } from '../../language/encoding/certificate.ts'
import type { Server, WwwRedirect } from '../model/server.ts'
import { catchAllHost } from '../model/server.ts'
import { type Certificate, defaultCertificateId, type TlsModel } from '../model/tls.ts'
import type { CertificateStore } from './certificate-store.ts'
import type { ParsedIngress } from './drafts.ts'

/** The certificate of a host: its own, the default certificate, or `undefined` if the host has no TLS settings. */
export type HostCertificate = Certificate | typeof defaultCertificateId | undefined

/**
 * Returns the certificate for `host` from the first of `ingresses` that has a `tls` section, or `defaultCertificateId`
 * if that Ingress has no usable certificate for the host. Returns `undefined` if no Ingress has a `tls` section.
 * Adds a warning to `problems` if the Ingress names a Secret for the host that is unusable or does not cover it.
 */
export function selectCertificate(
  host: string,
  ingresses: readonly ParsedIngress[],
  store: CertificateStore,
  problems: Problem[],
): HostCertificate {
  const parsed = ingresses.find(hasTlsSection)
  if (parsed === undefined) return undefined
  const secretName = findSecretName(host, parsed, store)
  if (secretName === undefined || secretName === '') return defaultCertificateId
  const candidate = store.read(parsed.namespace, secretName)
  // `candidate` is an error message, or a certificate whose `facts` are its parsed fields, such as its DNS names.
  if (typeof candidate !== 'string' && coversHost(candidate.facts, host)) return candidate
  const reason = typeof candidate === 'string' ? candidate : `it does not cover ${host}`
  const missing = { kind: 'Secret', namespace: parsed.namespace, name: secretName }
  problems.push({
    ...certificateProblem(parsed, host, secretName, reason),
    ...(!store.has(parsed.namespace, secretName) && { missing }),
  })
  return defaultCertificateId
}

function hasTlsSection({ ingress }: ParsedIngress): boolean {
  return (ingress.spec?.tls ?? []).length !== 0
}

/** Collects the certificates of all servers, aliases and www redirects. */
export function buildTlsModel(
  servers: readonly { readonly server: Server; readonly certificate: HostCertificate }[],
  redirects: readonly { readonly redirect: WwwRedirect; readonly certificate: HostCertificate }[],
  defaultCertificate: Certificate | undefined,
): TlsModel {
  const hosts = new Map<string, string>()
  const certificates = new Map<string, Certificate>()
  const add = (host: string, certificate: HostCertificate): void => {
    if (certificate === undefined) return
    hosts.set(host, certificate === defaultCertificateId ? certificate : certificate.id)
    if (certificate !== defaultCertificateId) certificates.set(certificate.id, certificate)
  }
  add(catchAllHost, defaultCertificateId)
  for (const { server, certificate } of servers) {
    add(server.host, certificate)
    for (const alias of server.aliases) add(alias, aliasCertificate(alias, certificate, defaultCertificate))
  }
  for (const { redirect, certificate } of redirects)
    add(redirect.from, aliasCertificate(redirect.from, certificate, defaultCertificate))
  return {
    defaultCertificate,
    certificates: [...certificates.values()].sort((a, b) => compareText(a.id, b.id)),
    hosts: Object.fromEntries([...hosts].sort(([a], [b]) => compareText(a, b))),
  }
}

/**
 * Returns a server's `certificate` if it also covers `alias`, which is a server alias or the source of a www redirect.
 * Otherwise returns `undefined`.
 */
function aliasCertificate(
  alias: string,
  certificate: HostCertificate,
  defaultCertificate: Certificate | undefined,
): HostCertificate {
  const candidate = certificate === defaultCertificateId ? defaultCertificate : certificate
  return candidate !== undefined && coversHost(candidate.facts, alias) ? certificate : undefined
}

/**
 * Returns the name of the Secret for `host`. It comes from the first `tls` entry that has the host in `hosts`, or else
 * from the first entry whose certificate lists the host.
 */
function findSecretName(host: string, parsed: ParsedIngress, store: CertificateStore): string | undefined {
  const tls = parsed.ingress.spec?.tls ?? []
  const listed = secretNamesByHost(tls).get(host.toLowerCase())
  if (listed !== undefined) return listed
  // COMPAT: only subject alternative names count here, not the Common Name (extractTLSSecretName).
  const covering = tls.find(({ secretName }) => {
    if (!secretName) return false
    const candidate = store.read(parsed.namespace, secretName)
    return typeof candidate !== 'string' && matchesSubjectAltName(candidate.facts, host)
  })
  return covering?.secretName
}

/** Maps each host to the Secret name in the first `tls` entry that lists it, or to `''` if that entry names none. */
const secretNamesByHost = memoizeByIdentity(
  (tls: readonly { readonly hosts?: readonly string[]; readonly secretName?: string }[]) => {
    const byHost = new Map<string, string>()
    for (const { hosts, secretName } of tls)
      for (const host of hosts ?? [])
        if (!byHost.has(host.toLowerCase())) byHost.set(host.toLowerCase(), secretName ?? '')
    return byHost
  },
)

function certificateProblem(parsed: ParsedIngress, host: string, secretName: string, reason: string): Problem {
  return {
    code: 'NGX_CERTIFICATE',
    severity: 'warning',
    object: refOf(parsed.ingress, 'Ingress'),
    path: 'spec.tls',
    message: `Secret ${parsed.namespace}/${secretName} cannot be used for ${host}: ${reason}`,
    fallback: 'the default certificate is served',
  }
}
