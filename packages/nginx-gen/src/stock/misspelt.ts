// Warns about misspelled annotations and options, which would silently have no effect. Nothing is corrected. In a
// warning, `fallback` says what happens instead.

import { type Ingress, nearestWord, type Problem, quoteFound, refOf } from '@kubewire/kube-model'
import { misspeltOptionWarnings, type Optional } from '@kubewire/kube-model/internal'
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
 * Reports whether `keyPrefix` looks like a mistake for `prefix`. Unrelated prefixes do not count, because other
 * controllers use the same names, such as `alb.ingress.kubernetes.io/auth-type`.
 */
function resemblesPrefix(keyPrefix: string, prefix: string): boolean {
  return keyPrefix.includes('nginx') || prefix.endsWith(keyPrefix) || nearestWord(keyPrefix, [prefix]) !== undefined
}

/** The option names that cause no warning. The list adds the controller's options that the defaults object lacks. */
export const knownOptionNames: readonly string[] = [
  ...Object.keys(defaultExtendedOptions),
  ...`isPreview resolvers previous keyMatches nginxVersion allowedLocalPorts allowsUnsafeSnippets backlog hostOwnership
  hostOwnersConfigMap maxServerBlocks maxPasswordCost`.split(/\s+/),
]

/** Warns about misspelled options, and a default certificate or backend that is not given as `namespace/name`. */
export function optionProblems(options: Optional<ControllerOptions>): readonly Problem[] {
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
