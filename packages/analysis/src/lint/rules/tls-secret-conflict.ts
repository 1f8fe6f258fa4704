// Lint rule `tls-secret-conflict`: reports two Ingresses that use different TLS Secrets for one host. All clients get
// the certificate of the older Ingress.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { oldestFirst } from '../oldest-first.ts'

export const tlsSecretConflict: LintRule = {
  id: 'tls-secret-conflict',
  severity: 'warning',
  summary: 'two Ingresses use different TLS Secrets for one host',
  docs:
    'A host has one certificate, taken from the oldest Ingress with a `tls` section. The other Secret is unused ' +
    'until that Ingress is deleted.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: a, namespace: shop, annotations: {cert-manager.io/issuer: example}}
spec:
  ingressClassName: nginx
  tls: [{hosts: [shop.example.org], secretName: one}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: b, namespace: shop, annotations: {cert-manager.io/issuer: example}}
spec:
  ingressClassName: nginx
  tls: [{hosts: [shop.example.org], secretName: two}]
`,
  check: (snapshot) => {
    // For each host, the oldest Ingress that names a Secret for it. Ingresses without timestamps are ordered by name.
    const owners = new Map<string, { readonly ingress: Ingress; readonly secret: string }>()
    const findings: LintFinding[] = []
    for (const ingress of oldestFirst(snapshot.ingresses)) {
      for (const [i, { hosts = [], secretName = '' }] of (ingress.spec?.tls ?? []).entries()) {
        const secret = `${ingress.metadata?.namespace}/${secretName}`
        for (const host of secretName === '' ? [] : hosts) {
          const owner = owners.get(host) ?? { ingress, secret }
          owners.set(host, owner)
          if (owner.secret === secret) continue
          const message = `${host} serves the certificate of Secret ${owner.secret}, from the older ${printRef(refOf(owner.ingress, 'Ingress'))}`
          findings.push(finding(ingress, `spec.tls[${i}].secretName`, message))
        }
      }
    }
    return findings
  },
}
