// Lint rule `annotation-refused`: reports annotations whose value the controller rejects, and what it does instead.

import { type ClusterSnapshot, compareText, type Problem, printRef } from '@kubewire/kube-model'
import type { LintFinding, LintRule } from '../lint-rule.ts'
import { nginxModelOf, translationOf } from '../translation-of.ts'

export const annotationRefused: LintRule = {
  id: 'annotation-refused',
  severity: 'error',
  summary: 'an Ingress annotation has an invalid value',
  docs:
    'Depending on the annotation, an invalid value is ignored, makes the paths of the Ingress return 503, or ' +
    'causes the whole Ingress to be rejected; the finding says which. The annotation reference lists the valid ' +
    'values.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: fast}
spec:
  ingressClassName: nginx
  rules: [{host: shop.example.org}]
`,
  check: (snapshot) => {
    // `translationOf` processes the Ingresses as the controller would. Each problem that it finds has a `fallback`,
    // which says what the controller does instead.
    const { problems } = translationOf(snapshot)
    return (
      problems
        .filter(({ code }) => /^NGX_(?:ANNOTATION_|INGRESS_REFUSED)/.test(code))
        // Snippets are reported by their own rules. A path looks like `metadata.annotations["…/server-snippet"]`.
        .filter(({ path }) => !path.endsWith('snippet"]'))
        .map((problem) => ({
          object: problem.object,
          path: problem.path,
          message: `${problem.message}; ${problem.fallback}${problem.reason === 'InvalidPathRegex' ? ingressNginxConsequence : ''}`,
          ...incompleteNote(snapshot, problem),
        }))
        .sort((a, b) => compareText(printRef(a.object), printRef(b.object)))
    )
  },
}

/**
 * Returns an `ifIncomplete` message for a problem that an object outside the linted files could resolve. Unless the
 * files are known to be the whole cluster, the linter then reports a note with that message instead of an error.
 * The absent object is one of:
 * - the object that the annotation names, or
 * - the controller's ConfigMap, if requests are denied because the annotation needs a setting in it.
 */
function incompleteNote(
  snapshot: ClusterSnapshot,
  { missing, needsSetting, effect }: Problem,
): Pick<LintFinding, 'ifIncomplete'> {
  if (missing !== undefined)
    return { ifIncomplete: `${missing.namespace}/${missing.name} is not in the files; it must be defined elsewhere` }
  const isDeniedBySetting = needsSetting !== undefined && effect === 'denies'
  const hasConfigMap = nginxModelOf(snapshot).options.configMap !== undefined
  if (!isDeniedBySetting || hasConfigMap) return {}
  return { ifIncomplete: "the controller's ConfigMap must allow this; it is not in the files" }
}

const ingressNginxConsequence = '; in ingress-nginx this fails nginx -t and blocks updates to every Ingress'
