// Lint rule `annotation-unknown`: reports annotations that have the ingress-nginx prefix but an unknown name. The
// controller ignores them, so a typo silently disables a setting.

import { nearestWord, printRef, refOf, sortedEntries, sortedObjects } from '@kubewire/kube-model'
import { annotations } from '@kubewire/nginx-gen'
import { annotationPath, annotationPrefix } from '../ingress-annotations.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

export const annotationUnknown: LintRule = {
  id: 'annotation-unknown',
  severity: 'error',
  summary: 'an Ingress has an unknown ingress-nginx annotation',
  docs:
    'The controller silently ignores unknown annotations. For example, a misspelled `whitelist-source-range` ' +
    'leaves the host open to all clients.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/whitelist-source-ranges: 203.0.113.0/24}
spec:
  ingressClassName: nginx
  rules: [{host: shop.example.org}]
`,
  check: (snapshot) => {
    const knownNames = annotations.flatMap(({ names }) => names)
    // `translationOf` reads the Ingresses as the controller would. Skip the annotations for which it reports a problem
    // on the same Ingress, such as those that ingress-nginx has removed.
    const reported = new Set(translationOf(snapshot).problems.map(({ object, path }) => `${printRef(object)} ${path}`))
    return sortedObjects(snapshot.ingresses).flatMap((ingress) =>
      sortedEntries(ingress.metadata?.annotations)
        .filter(([key]) => key.startsWith(annotationPrefix))
        .map(([key]) => key.slice(annotationPrefix.length))
        .filter((name) => !knownNames.includes(name))
        .filter((name) => !reported.has(`${printRef(refOf(ingress, 'Ingress'))} ${annotationPath(name)}`))
        .map((name) =>
          finding(
            ingress,
            annotationPath(name),
            `unknown annotation "${name}" is ignored${suggestion(name, knownNames)}`,
          ),
        ),
    )
  },
}

function suggestion(name: string, knownNames: readonly string[]): string {
  const near = nearestWord(name, knownNames, /* maxEdits */ 3)
  return near === undefined ? '' : `; did you mean "${near}"?`
}
