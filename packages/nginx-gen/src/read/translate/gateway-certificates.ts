// Chooses the certificates that an HTTPS or TLS port of a Gateway presents for each server name (SNI).
// The `facts` of a certificate are its parsed fields, such as its DNS names.

import { deepEqual, type Secret } from '@kubewire/kube-model'
import { coveringHostnames, type ResolvedListener } from '@kubewire/kube-model/gateway'
import { coversHost } from '../../language/encoding/certificate.ts'
import type { GatewayPort } from '../model/gateway.ts'
import type { Certificate } from '../model/tls.ts'

/**
 * Maps server names to certificate ids. A listener with several certificates presents the one that lists the SNI name,
 * or else the first. `moreCertificates` has the alternatives with other key types, such as ECDSA in addition to RSA.
 *
 * @param addCertificate - adds the certificate of a Secret to the model, and returns it
 */
export function certificatesByName(
  listeners: readonly Pick<ResolvedListener, 'hostname' | 'certificates'>[],
  addCertificate: (secret: Secret) => Certificate,
): Pick<GatewayPort, 'certificates' | 'moreCertificates'> {
  const hostnames = new Set(listeners.map(({ hostname }) => hostname))
  const primary = new Map<string, string>()
  const additional = new Map<string, readonly string[]>()
  for (const { hostname, certificates } of listeners) {
    const available = certificates.map(addCertificate)
    // A name belongs to the most specific listener that covers it.
    const belongsToListener = (name: string): boolean =>
      coveringHostnames(name).find((covering) => hostnames.has(covering)) === hostname
    // With several certificates, each DNS name that they list needs its own entry.
    const listedDnsNames =
      available.length < 2 ? [] : available.flatMap(({ facts }) => facts.dnsNames.filter(belongsToListener))
    for (const name of new Set([hostname, ...listedDnsNames])) {
      const [id, ...others] = chooseCertificateIds(name, available)
      if (id !== undefined) primary.set(name, id)
      if (others.length > 0) additional.set(name, others)
    }
  }
  return {
    certificates: Object.fromEntries(primary),
    ...(additional.size > 0 && { moreCertificates: Object.fromEntries(additional) }),
  }
}

/**
 * Returns the id of the best certificate for `name`, for each key type. If none covers the name, the candidates are
 * those with the same names as the first certificate.
 */
function chooseCertificateIds(name: string, available: readonly Certificate[]): readonly string[] {
  // A certificate that lists the name itself is better than one that covers it with a wildcard.
  const matching = [
    ...available.filter(({ facts }) => facts.dnsNames.includes(name)),
    ...available.filter(({ facts }) => coversHost(facts, name)),
  ]
  const withNamesOfFirst = available.filter(({ facts }) => deepEqual(facts.dnsNames, available[0]?.facts.dnsNames))
  const byType = Map.groupBy(matching.length > 0 ? matching : withNamesOfFirst, ({ facts }) => facts.publicKeyAlgorithm)
  return [...byType.values()].flatMap(([best]) => best?.id ?? [])
}
