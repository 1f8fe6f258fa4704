// Names that nothing reads. What they were meant to do is not known, so each gets a warning with the nearest known name.

import { type Ingress, nearestWord, type Problem, quoteFound, refOf } from '@kubewire/kube-model'
import { isAccessRule, misspeltOptions } from '@kubewire/kube-model/internal'
import { annotations } from '../read/annotations/registry.ts'
import { retiredAnnotations } from '../read/annotations/retired.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'

/** The unknown annotations under the prefix, and the protections under a similar one, of Ingresses that are served. */
export function misspeltAnnotations(ingresses: readonly Ingress[], prefix: string): readonly Problem[] {
  const known = annotations.flatMap(({ names }) => names)
  const protections = annotations.filter(({ protective }) => protective).flatMap(({ names }) => names)
  return ingresses.flatMap((ingress) => {
    const all = ingress.metadata?.annotations ?? {}
    return Object.keys(all).flatMap((key): Problem | [] => {
      const name = key.slice(key.lastIndexOf('/') + 1)
      const isUnknown = key.startsWith(`${prefix}/`) && !known.includes(name) && !retiredAnnotations.includes(name)
      const isMisplaced =
        protections.includes(name) &&
        !(`${prefix}/${name}` in all) &&
        isLikePrefix(key.slice(0, -name.length - 1), prefix)
      if (!isUnknown && !isMisplaced) return []
      const meant = nearestWord(name, known, 3)
      return {
        code: 'NGX_ANNOTATION_UNKNOWN',
        severity: 'warning',
        object: refOf(ingress, 'Ingress'),
        path: `metadata.annotations["${key}"]`,
        message: `unknown annotation${meant === undefined ? '' : `, did you mean ${prefix}/${meant}?`}`,
        fallback: 'it is ignored',
        effect: 'ignored',
      }
    })
  })
}

/** Other controllers have annotations of the same names, such as `alb.ingress.kubernetes.io/auth-type`. */
function isLikePrefix(found: string, prefix: string): boolean {
  return found.includes('nginx') || prefix.endsWith(found) || nearestWord(found, [prefix]) !== undefined
}

/** The allow lists and logins that are begun but, as in ingress-nginx, keep nobody out. */
export function blankAccessRules(ingresses: readonly Ingress[], prefix: string): readonly Problem[] {
  return ingresses.flatMap((ingress) => {
    const all = ingress.metadata?.annotations ?? {}
    const ignored = (name: string, message: string): Problem => ({
      code: 'NGX_ANNOTATION_VALUE',
      severity: 'warning',
      object: refOf(ingress, 'Ingress'),
      path: `metadata.annotations["${prefix}/${name}"]`,
      message,
      fallback: name.endsWith('-range') || name.endsWith('-cn') ? 'it keeps nobody out' : 'it asks nobody to log in',
      effect: 'ignored',
    })
    const lacksType = Boolean(all[`${prefix}/auth-secret`]) && !all[`${prefix}/auth-type`]
    // These two are reported where they deny.
    const denying = ['allowlist-source-range', ...(all[`${prefix}/auth-type`]?.trim() ? ['auth-secret'] : [])]
    const blank = Object.keys(all)
      .filter((key) => key.startsWith(`${prefix}/`) && all[key]?.trim() === '' && isAccessRule(key))
      .map((key) => key.slice(prefix.length + 1))
      .filter((name) => !denying.includes(name) && !(lacksType && name === 'auth-type'))
      .map((name) => ignored(name, name === 'auth-url' ? 'expected a URL, got ""' : 'the value is blank'))
    return lacksType ? [ignored('auth-secret', 'expected auth-type beside it'), ...blank] : blank
  })
}

/** The options of `generateNginx`, and the other flags of the controller. */
export const optionNames: readonly string[] = [
  ...Object.keys(defaultExtendedOptions),
  ...`isPreview resolvers previous keyMatches nginxVersion allowedLocalPorts allowsUnsafeSnippets backlog hostOwnership
  hostOwnersConfigMap maxServerBlocks maxPasswordCost`.split(/\s+/),
]

/** The misspelt options, and those that name an object without its namespace. */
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
  return [...misspeltOptions(options, optionNames, 'NGX_NEEDS_OPTION'), ...unqualified]
}
