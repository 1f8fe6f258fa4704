// Lint rule `snippet-invalid`: reports snippets that `nginx -t` is expected to reject. It is only a warning, because
// the controller's nginx may have modules that Kubewire does not know.

import { predictSnippetFaults } from '@kubewire/nginx-gen'
import type { LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

export const snippetInvalid: LintRule = {
  id: 'snippet-invalid',
  severity: 'warning',
  summary: 'nginx will reject a snippet',
  docs:
    'The snippet has an unknown directive, variable or zone, or a directive in the wrong context. Snippet annotations ' +
    "are checked only if the controller's ConfigMap is in the files and allows them. Argument values are not checked.",
  example: `apiVersion: v1
kind: ConfigMap
metadata: {name: ingress-nginx-controller, namespace: ingress-nginx}
data: {location-snippet: 'more_set_header "X-Team: shop";'}
`,
  check: (snapshot) =>
    predictSnippetFaults(snapshot, translationOf(snapshot))
      .filter(({ path }) => path.endsWith('snippet"]'))
      .map(({ object, path, message, fallback }) => ({ object, path, message: `${message}; ${fallback}` })),
}
