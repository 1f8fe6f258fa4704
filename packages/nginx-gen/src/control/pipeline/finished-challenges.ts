// When an ACME challenge ends, cert-manager deletes the solver's Service before the path that refers to it.

import { objectKey, type Problem } from '@kubewire/kube-model'
import { acmeChallengePath } from '../../read/claims/claims.ts'
import { isAcmeSolverRoute } from '../../read/claims/gateway-claims.ts'
import type { Pipeline } from './pipeline.ts'

/** Reports whether the problem is a missing Service to which only challenge paths of its object refer. */
export function isFinishedChallenge({ object, code, missing, reason }: Problem, pipeline: Pipeline): boolean {
  const key = objectKey(object.namespace, object.name)
  if (object.kind === 'HTTPRoute' && reason === 'BackendNotFound') {
    const route = pipeline.gateway.routesWithStatus.get(`HTTPRoute ${key}`)
    return route !== undefined && isAcmeSolverRoute(route)
  }
  if (object.kind !== 'Ingress' || code !== 'NGX_BACKEND' || missing?.kind !== 'Service') return false
  const parsed = pipeline.outputs.ingressesToTranslate.get(key)?.parsed
  if (parsed === undefined || parsed.ingress.spec?.defaultBackend?.service?.name === missing.name) return false
  const users = parsed.paths.filter(({ location }) => location.serviceName === missing.name)
  return users.length > 0 && users.every(({ location }) => acmeChallengePath.test(location.path))
}
