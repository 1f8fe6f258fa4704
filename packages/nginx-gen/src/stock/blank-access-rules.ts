// Warns about Ingress annotations that look like access rules but restrict nothing, such as an empty `auth-url`. In a
// warning, `fallback` says what happens instead.

import { type Ingress, type Problem, refOf } from '@kubewire/kube-model'
import { isAccessControlKey } from '@kubewire/kube-model/internal'

/**
 * Returns a warning for each allow list or authentication setting that is blank or incomplete and so, as in
 * ingress-nginx, restricts nothing.
 */
export function blankAccessRuleWarnings(ingresses: readonly Ingress[], prefix: string): readonly Problem[] {
  return ingresses.flatMap((ingress) => blankRuleWarningsOf(ingress, prefix))
}

function blankRuleWarningsOf(ingress: Ingress, prefix: string): readonly Problem[] {
  const ingressAnnotations = ingress.metadata?.annotations ?? {}
  const problems: Problem[] = []
  const warn = (name: string, message: string): void => {
    problems.push({
      code: 'NGX_ANNOTATION_VALUE',
      severity: 'warning',
      object: refOf(ingress, 'Ingress'),
      path: `metadata.annotations["${prefix}/${name}"]`,
      message,
      // Source ranges and `auth-tls-match-cn` restrict clients. The other access rules ask for credentials.
      fallback: name.endsWith('-range') || name.endsWith('-cn') ? 'it keeps nobody out' : 'it asks nobody to log in',
      effect: 'ignored',
    })
  }
  const authType = ingressAnnotations[`${prefix}/auth-type`]
  // A blank `allowlist-source-range`, or a blank `auth-secret` with `auth-type`, denies requests instead of admitting
  // them. Both are already reported when the annotations are parsed.
  const alreadyReported = ['allowlist-source-range']
  if (authType?.trim()) alreadyReported.push('auth-secret')
  if (ingressAnnotations[`${prefix}/auth-secret`] && !authType) {
    warn('auth-secret', 'expected auth-type beside it')
    alreadyReported.push('auth-type')
  }
  for (const [key, text] of Object.entries(ingressAnnotations)) {
    if (!key.startsWith(`${prefix}/`) || !isAccessControlKey(key) || text?.trim() !== '') continue
    const name = key.slice(`${prefix}/`.length)
    if (alreadyReported.includes(name)) continue
    warn(name, name === 'auth-url' ? 'expected a URL, got ""' : 'the value is blank')
  }
  return problems
}
