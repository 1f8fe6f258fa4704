// Attributes a request that nginx denies to its cause in the configuration, for `explain`: the annotation or ConfigMap
// key of an access control, or an invalid field.

import { type Ingress, type Problem, refOf } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import { invalidField } from '../../cluster/doubt-reason.ts'
import { placeholderFix, variablesIn } from '../../input/repository-files.ts'
import { accessControlFields, type FieldLocator } from '../access/access-hops.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'
import { controllerSettingRef } from '../web/web-request.ts'
import { nginxAnnotationPrefix } from './ingress-rules.ts'

/** The access control that requires each kind of credentials. */
export const credentialKinds = {
  password: 'basic authentication',
  subrequest: 'external authentication',
  certificate: 'client certificate',
} as const

const annotationField = (name: string): string => `metadata.annotations["${nginxAnnotationPrefix}${name}"]`

/**
 * Returns a function that finds the annotation or, failing that, the ConfigMap key that configures an access control.
 */
export function fieldLocatorFor(model: Model, ingress: Ingress): FieldLocator {
  return (protection) => {
    const name = accessControlFields[protection].annotationNames.find(
      (one) => ingress.metadata?.annotations?.[nginxAnnotationPrefix + one] !== undefined,
    )
    if (name !== undefined) return { object: refOf(ingress), field: annotationField(name) }
    const key = accessControlFields[protection].configMapKeys.find((one) => String(model.settings[one] ?? '') !== '')
    return key === undefined ? { object: refOf(ingress) } : controllerSettingRef(model, key)
  }
}

/**
 * Returns the hop for a configuration problem that denies requests or rejects an Ingress. The verdict is `unknown` if
 * objects that are not in the input could resolve the problem, and `fails` otherwise.
 */
export function configProblemHop(context: ExplainContext, problem: Problem, what: string): Hop {
  const { object, path: field, message } = problem
  if (problem.missing !== undefined)
    return missingObjectHop(context, 'route', problem.missing, {
      object,
      field,
      fix: `create the ${problem.missing.kind}`,
    })

  if (field.endsWith('-secret"]') && variablesIn(message).length > 0)
    return unknownHop('route', { what, object, field, message, reason: invalidField(field), fix: placeholderFix })

  // Manifest files often contain placeholders for credentials or for the URL of the auth service. An invalid value is
  // therefore a certain failure only if the input is known to have all Secrets of the namespace.
  const isAuthField = Object.values(credentialKinds).some(
    (kind) => field === annotationField(accessControlFields[kind].annotationNames[0]),
  )
  const mayBePlaceholder =
    isAuthField && problem.effect === 'denies' && !context.inputHasAll('Secret', object.namespace)
  return (mayBePlaceholder ? unknownHop : failingHop)('route', {
    what,
    object,
    field,
    message,
    reason: invalidField(field),
    fix: 'correct the field',
  })
}
