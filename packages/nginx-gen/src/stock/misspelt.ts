// Names that nothing reads. What they were meant to do is not known, so each gets a warning with the nearest known name.

import { type Ingress, nearestWord, type Problem, quoteFound, refOf } from '@kubewire/kube-model'
import { annotations } from '../read/annotations/registry.ts'
import { retiredAnnotations } from '../read/annotations/retired.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'

/** The unknown annotations under the prefix, and the protections under another one, of Ingresses that are served. */
export function misspeltAnnotations(ingresses: readonly Ingress[], prefix: string): readonly Problem[] {
  const known = annotations.flatMap(({ names }) => names)
  const protections = annotations.filter(({ protective }) => protective).flatMap(({ names }) => names)
  return ingresses.flatMap((ingress) => {
    const all = ingress.metadata?.annotations ?? {}
    return Object.keys(all).flatMap((key): Problem | [] => {
      const name = key.slice(key.lastIndexOf('/') + 1)
      const isUnknown = key.startsWith(`${prefix}/`) && !known.includes(name) && !retiredAnnotations.includes(name)
      const isMisplaced = protections.includes(name) && !(`${prefix}/${name}` in all)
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

/** The logins that are begun but, as in ingress-nginx, ask nobody to log in. */
export function unfinishedLogins(ingresses: readonly Ingress[], prefix: string): readonly Problem[] {
  return ingresses.flatMap((ingress) => {
    const all = ingress.metadata?.annotations ?? {}
    const ignored = (name: string, message: string): Problem => ({
      code: 'NGX_ANNOTATION_VALUE',
      severity: 'warning',
      object: refOf(ingress, 'Ingress'),
      path: `metadata.annotations["${prefix}/${name}"]`,
      message,
      fallback: 'it asks nobody to log in',
      effect: 'ignored',
    })
    const problems: Problem[] = []
    if (all[`${prefix}/auth-secret`] && !all[`${prefix}/auth-type`])
      problems.push(ignored('auth-secret', 'expected auth-type beside it'))
    if (all[`${prefix}/auth-url`] === '') problems.push(ignored('auth-url', 'expected a URL, got ""'))
    return problems
  })
}

/** The unknown options, and those that name an object without its namespace. */
export function misspeltOptions(options: object): readonly Problem[] {
  const references = ['defaultCertificate', 'defaultBackendService']
  const known = [...Object.keys(defaultExtendedOptions), ...references, 'configMap', 'isPreview', 'resolvers']
  return Object.entries(options).flatMap(([name, value]): Problem | [] => {
    const ignored = (message: string): Problem => ({
      code: 'NGX_NEEDS_OPTION',
      severity: 'warning',
      object: { kind: 'Option', name },
      path: '',
      message,
      fallback: 'the option is ignored',
    })
    if (references.includes(name) && value && !/^[^/]+\/[^/]+$/.test(String(value)))
      return ignored(`expected namespace/name, got ${quoteFound(value)}`)
    const meant = known.includes(name) ? undefined : nearestWord(name, known)
    return meant === undefined ? [] : ignored(`unknown option, did you mean ${meant}?`)
  })
}
