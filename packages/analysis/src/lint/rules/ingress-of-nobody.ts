// Lint rule `ingress-of-nobody`: reports an Ingress without a class when there is no default IngressClass. By default,
// no controller serves it.

import { type IngressClass, sortedObjects } from '@kubewire/kube-model'
import { finding, type LintRule } from '../lint-rule.ts'

export const ingressOfNobody: LintRule = {
  id: 'ingress-of-nobody',
  severity: 'warning',
  summary: 'an Ingress has no class and there is no default IngressClass',
  docs:
    'A controller handles only Ingresses of its class. Without `spec.ingressClassName`, the ' +
    '`kubernetes.io/ingress.class` annotation or a default IngressClass, the Ingress is ignored unless the ' +
    'controller runs with `--watch-ingress-without-class`.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec: {rules: [{host: shop.example.org}]}
`,
  check: (snapshot) => {
    if ([...snapshot.ingressClasses].some(isDefault)) return []
    const message = 'the Ingress has no class and there is no default IngressClass: no controller serves it'
    // Reported as a note instead of `message` if the input may lack some of the cluster's IngressClasses.
    const ifIncomplete = 'the Ingress has no class, so the cluster needs a default IngressClass; none is in the files'
    return sortedObjects(snapshot.ingresses)
      .filter(({ spec }) => spec?.ingressClassName === undefined)
      .filter(({ metadata }) => metadata?.annotations?.['kubernetes.io/ingress.class'] === undefined)
      .map((ingress) => finding(ingress, 'spec.ingressClassName', message, ifIncomplete))
  },
}

function isDefault({ metadata }: IngressClass): boolean {
  return metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
}
