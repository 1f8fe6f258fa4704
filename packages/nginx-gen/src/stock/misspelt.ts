// Finds input to `generateNginx`, which renders nginx.conf from Ingresses, that would silently have no effect:
// misspelled annotations and options, and access rules that are blank or incomplete. It only warns, and corrects
// nothing. In a warning, `fallback` tells the user what happens instead.

import { type Ingress, nearestWord, type Problem, quoteFound, refOf } from '@kubewire/kube-model'
import { isAccessControlKey, misspeltOptionWarnings } from '@kubewire/kube-model/internal'
import { annotations } from '../read/annotations/registry.ts'
import { retiredAnnotations } from '../read/annotations/retired.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'

/**
 * Returns a warning for each unknown annotation under `prefix`, and for each access-restricting annotation that is set
 * only under a similar but wrong prefix.
 */
export function misspeltAnnotationWarnings(ingresses: readonly Ingress[], prefix: string): readonly Problem[] {
  const knownNames = annotations.flatMap(({ names }) => names)
  // A `protective` annotation is one that restricts access.
  const accessNames = annotations.filter(({ protective }) => protective).flatMap(({ names }) => names)
  const problems: Problem[] = []
  for (const ingress of ingresses) {
    const ingressAnnotations = ingress.metadata?.annotations ?? {}
    for (const key of Object.keys(ingressAnnotations)) {
      const name = key.slice(key.lastIndexOf('/') + 1)
      const keyPrefix = key.slice(0, -`/${name}`.length)
      const isKnownName = knownNames.includes(name) || retiredAnnotations.includes(name)
      const isUnknown = key.startsWith(`${prefix}/`) && !isKnownName
      const isSetUnderPrefix = `${prefix}/${name}` in ingressAnnotations
      const hasWrongPrefix = accessNames.includes(name) && !isSetUnderPrefix && resemblesPrefix(keyPrefix, prefix)
      if (!isUnknown && !hasWrongPrefix) continue
      // The closest known name that is at most three edits away.
      const suggestion = nearestWord(name, knownNames, 3)
      problems.push({
        code: 'NGX_ANNOTATION_UNKNOWN',
        severity: 'warning',
        object: refOf(ingress, 'Ingress'),
        path: `metadata.annotations["${key}"]`,
        message: `unknown annotation${suggestion === undefined ? '' : `, did you mean ${prefix}/${suggestion}?`}`,
        fallback: 'it is ignored',
        effect: 'ignored',
      })
    }
  }
  return problems
}

/**
 * Reports whether `keyPrefix` looks like a mistake for `prefix`. Unrelated prefixes do not count, because other controllers
 * use the same names, such as `alb.ingress.kubernetes.io/auth-type`.
 */
function resemblesPrefix(keyPrefix: string, prefix: string): boolean {
  return keyPrefix.includes('nginx') || prefix.endsWith(keyPrefix) || nearestWord(keyPrefix, [prefix]) !== undefined
}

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

/** The option names that cause no warning. The list adds the controller's options that the defaults object lacks. */
export const knownOptionNames: readonly string[] = [
  ...Object.keys(defaultExtendedOptions),
  ...`isPreview resolvers previous keyMatches nginxVersion allowedLocalPorts allowsUnsafeSnippets backlog hostOwnership
  hostOwnersConfigMap maxServerBlocks maxPasswordCost`.split(/\s+/),
]

/** Warns about misspelled options, and a default certificate or backend that is not given as `namespace/name`. */
export function optionProblems(options: Partial<ControllerOptions>): readonly Problem[] {
  const unqualified = (['defaultCertificate', 'defaultBackendService'] as const)
    .filter((name) => options[name] && !/^[^/]+\/[^/]+$/.test(options[name]))
    .map(
      (name): Problem => ({
        code: 'NGX_NEEDS_OPTION',
        severity: 'warning',
        object: { kind: 'Option', name },
        path: '',
        message: `expected namespace/name, got ${quoteFound(options[name])}`,
        fallback: 'the option is ignored',
      }),
    )
  return [...misspeltOptionWarnings(options, knownOptionNames, 'NGX_NEEDS_OPTION'), ...unqualified]
}
