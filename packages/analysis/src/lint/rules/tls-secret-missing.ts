// Lint rule `tls-secret-missing`: reports a Secret that an Ingress's `tls` section names but that does not exist, so
// that clients get the controller's default certificate. Secrets that a controller will write are not reported.

import { sortedObjects } from '@kubewire/kube-model'
import { isIssuedSecret } from '../../input/issued-secrets.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const tlsSecretMissing: LintRule = {
  id: 'tls-secret-missing',
  severity: 'warning',
  summary: 'an Ingress references a TLS Secret that does not exist',
  docs:
    'Without the Secret, the default certificate is served, which browsers do not trust, and HTTP is still ' +
    'redirected to HTTPS. The rule skips Secrets that will be issued later: through cert-manager annotations, ' +
    '`kubernetes.io/tls-acme` or a Certificate, ExternalSecret or SealedSecret.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  tls: [{hosts: [shop.example.org], secretName: shop-tls}]
  rules: [{host: shop.example.org}]
`,
  check: (snapshot, objects = []) => {
    return sortedObjects(snapshot.ingresses).flatMap((ingress): LintFinding[] => {
      const { namespace = 'default' } = ingress.metadata ?? {}
      return (ingress.spec?.tls ?? []).flatMap(({ secretName = '' }, i) => {
        if (secretName === '') return []
        const secret = `${namespace}/${secretName}`
        if (snapshot.secrets.get(secretName, namespace) !== undefined) return []
        if (isIssuedSecret(objects, { namespace, name: secretName }, ingress)) return []
        const message = `there is no Secret ${secret}: the default certificate is served`
        // Unless the input is known to be the whole cluster, the finding is only a note with this text.
        const ifIncomplete = `Secret ${secret} is not in the files; it must be defined elsewhere`
        return [finding(ingress, `spec.tls[${i}].secretName`, message, ifIncomplete)]
      })
    })
  },
}
