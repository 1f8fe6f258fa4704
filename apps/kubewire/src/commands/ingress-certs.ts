// `kubewire ingress certs` lists the certificate that each host serves and its expiry date. It is like `kubectl
// ingress-nginx certs`, but never prints the private key.

import { printRef } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { CliCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { printTable } from '../output/print-table.ts'
import { defineIngressModelCommand } from './ingress-model-command.ts'

interface CertificateRow {
  readonly host: string
  /**
   * The Secret with the host's certificate, or else the Secret with the controller's default certificate. Absent if
   * there is neither, in which case the host serves a certificate that the controller generates.
   */
  readonly secret?: string
  readonly names: readonly string[]
  readonly notAfter?: string
  readonly issuer?: string
}

export const command: CliCommand = defineIngressModelCommand({
  usage: '[HOST] -f FILE [flags]',
  takesArguments: true,
  flags: {},
  printText: (model, host) =>
    printTable(
      ['host', 'secret', 'valid until', 'issuer', 'names'],
      buildCertificateRows(model, host).map((row) => [
        row.host,
        row.secret ?? 'default certificate',
        row.notAfter ?? '-',
        row.issuer ?? '-',
        row.names.join(',') || '-',
      ]),
    ),
  emptyMessage: 'no host has TLS',
  toJson: buildCertificateRows,
})

function buildCertificateRows({ tls }: Model, wantedHost: string | undefined): readonly CertificateRow[] {
  const hosts = Object.keys(tls.hosts).filter((host) => wantedHost === undefined || host === wantedHost)
  if (wantedHost !== undefined && hosts.length === 0) {
    const tlsHostList = Object.keys(tls.hosts).sort().join(', ') || 'there are none'
    throw new UsageError(`expected a host with TLS (${tlsHostList}), found ${JSON.stringify(wantedHost)}`)
  }
  return hosts.sort().map((host): CertificateRow => {
    const id = tls.hosts[host]
    const certificate = tls.certificates.find((candidate) => candidate.id === id) ?? tls.defaultCertificate
    if (certificate === undefined) return { host, names: [] }
    const { dnsNames, notAfterMs, issuerCommonName, issuerOrganization } = certificate.facts
    return {
      host,
      secret: printRef(certificate.secret).replace(/^Secret /, ''),
      names: dnsNames,
      notAfter: new Date(notAfterMs).toISOString().slice(0, 10),
      issuer: issuerCommonName || issuerOrganization,
    }
  })
}
