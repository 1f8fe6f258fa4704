// The three reasons why a request matches no Ingress rule in the simulated nginx: a rejected Ingress, a host of another
// namespace, or no matching path. ingress-by-nginx.ts reports one of them as a hop.
//
// A controller's `translation` is the result of converting its Ingresses: the `Model` of its nginx configuration
// (`value`), the `problems` found, and which Ingresses were `accepted` or `refused`.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import { settingDoubt } from '../../cluster/controller-doubts.ts'
import type { InferredController } from '../../cluster/controllers.ts'
import { translateInput } from '../../input/ingress-input.ts'
import type { ExplainContext } from '../explain-context.ts'
import { decidingHop, failingHop, type Hop, unknownHop } from '../hop.ts'
import type { WebRequest } from '../web/web-request.ts'
import { type IngressPathRule, listIngressPathRules, noMatchingPathHop, rankHostMatch } from './ingress-rules.ts'
import { configProblemHop } from './nginx-config-causes.ts'

/**
 * If the controller rejects one of the host's Ingresses, returns a hop that says so. A hop with the verdict `unknown`
 * is preferred: the controller's real settings may accept that Ingress, which may then serve the path.
 */
export function rejectedIngressHop(
  context: ExplainContext,
  { translation, unknownSettings }: InferredController,
  ingresses: readonly Ingress[],
): Hop | undefined {
  const names = new Set(ingresses.map((one) => printRef(refOf(one))))
  const hops = translation.refused
    .map(printRef)
    .filter((name) => names.has(name))
    .flatMap((name) => {
      const rejections = translation.problems.filter(
        ({ object, effect }) => effect === 'rejects' && printRef(object) === name,
      )
      const what = `the controller rejects ${name}`
      const rejectionHops = rejections.map((problem) => {
        const doubt = settingDoubt(unknownSettings, problem)
        return doubt ? unknownHop('route', doubt) : configProblemHop(context, problem, what)
      })
      return decidingHop(rejectionHops) ?? []
    })
  return hops.find(({ verdict }) => verdict === 'unknown') ?? hops[0]
}

/** Returns the model as it would be without `--host-ownership`, the flag that reserves a host for one namespace. */
const modelWithoutHostOwnership = memoizeByIdentity(
  ({ snapshot, options }: InferredController): Model =>
    translateInput(snapshot, { ...options, hostOwnership: false }).value,
)

/**
 * Returns a failing hop if an Ingress would serve the request, but `--host-ownership` gives the host to another
 * namespace.
 */
export function hostOwnershipHop(controller: InferredController, request: SimulatedRequest): Hop | undefined {
  const ownershipProblems = controller.translation.problems.filter(({ code }) => code === 'NGX_HOST_OWNED')
  if (!controller.options.hostOwnership || ownershipProblems.length === 0) return undefined
  // nginx's `$ingress_name` and `$namespace` identify the Ingress that would serve the request without the flag.
  const { variables } = simulateIngressesOnly(modelWithoutHostOwnership(controller), request).trace
  const problem = ownershipProblems.find(
    ({ object }) => object.name === variables['ingress_name'] && object.namespace === variables['namespace'],
  )
  return (
    problem &&
    failingHop('route', {
      what: `${printRef(problem.object)} has the path, but the host belongs to another namespace`,
      object: problem.object,
      field: problem.path,
      message: problem.message,
      fix: 'ask the owner to share the host, or use another',
    })
  )
}

/** Returns the 404 hop, which lists the paths of the `server` that gets the request. */
export function noServedPathHop(
  { translation }: InferredController,
  ingresses: readonly Ingress[],
  closestIngress: Ingress,
  request: WebRequest,
): Hop {
  const accepted = new Set(translation.accepted.map(printRef))
  const served = ingresses.filter((one) => accepted.has(printRef(refOf(one))))
  // nginx selects one `server` by host, and does not fall back to the paths of a less specific one.
  const rank = (rule: IngressPathRule): number => rankHostMatch(rule.host, request.host) ?? Number.POSITIVE_INFINITY
  const rules = listIngressPathRules(served).filter(({ pathType }) => pathType !== 'default')
  const best = rules.reduce((min, rule) => Math.min(min, rank(rule)), Number.POSITIVE_INFINITY)
  const serverRules = rules.filter((rule) => rank(rule) === best)
  return noMatchingPathHop(
    served.includes(closestIngress) ? closestIngress : (served[0] ?? closestIngress),
    serverRules,
    request,
  )
}
