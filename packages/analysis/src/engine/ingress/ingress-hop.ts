// Finds the Ingress classes that serve a host, for `explain`, and checks that each has a controller. Classes of
// ingress-nginx and ingress-ts (its reimplementation in Kubewire) are simulated; all others are evaluated by the
// Ingress specification.

import { groupBy, type Ingress, printRef, refOf, sortedObjects } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { listHostClaims, matchesHost } from '@kubewire/nginx-gen/internal'
import { type InferredController, otherNginxClasses } from '../../cluster/controllers.ts'
import { inferIngressScope } from '../../input/access.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { vendorAnnotations } from '../../input/vendor-annotations.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { isVersionInRange } from '../../versions/running-version.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { EntryPoint, RouteResult } from '../plan.ts'
import { mayBePublic } from '../service/service-addresses.ts'
import { findControllerPods, findControllerServices } from '../web/controller-pods.ts'
import { anyHostRank, exactHostRank, wildcardRank } from '../web/host-rank.ts'
import type { WebRequest } from '../web/web-request.ts'
import { routeByNginx } from './ingress-by-nginx.ts'
import { routeByIngressSpec } from './ingress-by-spec.ts'
import { checkIngressHasController } from './ingress-class-checks.ts'
import { nginxAnnotationPrefix } from './ingress-rules.ts'

/**
 * Returns an `EntryPoint` (a candidate to receive the request) for each class that has an Ingress for the host.
 *
 * @param mainController - The nginx controller that the options or the input describe. Other classes may have
 * controllers of their own.
 */
export function buildIngressEntryPoints(
  context: ExplainContext,
  mainController: InferredController,
  host: string,
): readonly EntryPoint[] {
  const matching = ingressesForHost(context, host)
  // Throughout this file, the class name `''` stands for Ingresses without a class.
  return [...groupBy(matching, (ingress) => classOf(ingress) ?? '')].map(([className, ingresses]) => {
    const controller = findNginxController(context, mainController, className, ingresses)
    const isNginx = controller !== undefined
    const pods = findControllerPods(context, className, isNginx).filter(
      ({ ref }) => !controller?.otherWorkloads.has(printRef(ref)),
    )
    // Every Ingress here matches the host, so each has a rank, and `closest` is not empty.
    const hostMatchRank = Math.min(...ingresses.flatMap((ingress) => rankIngressForHost(ingress, host) ?? []))
    const closest = ingresses.filter((ingress) => rankIngressForHost(ingress, host) === hostMatchRank)
    const closestIngress = closest[0] ?? {}
    // The class counts as internal only if all its best-matching Ingresses are.
    const mostPublic = closest.find((one) => !inferIngressScope(one).isInternal) ?? closestIngress
    // The Pods of another product may belong to any of its classes, so their Services show nothing.
    const hasOwnScope = isNginx && findControllerServices(context, pods).some(mayBePublic)
    const ingressClass = { className, ingresses, closestIngress, controller, mainController, pods }
    return {
      name: className === '' ? 'the Ingress controller' : `the controller of class ${className}`,
      hasOtherController: className !== '' && controller !== mainController,
      nginxController: controller,
      mayBeCloudService: !isNginx,
      hostMatchRank,
      pods,
      ...(!hasOwnScope && {
        loadBalancerScope: { ...inferIngressScope(mostPublic), object: refOf(mostPublic, 'Ingress') },
      }),
      trafficKind: 'requests',
      addresses: ingresses.flatMap(({ status }) =>
        (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []),
      ),
      route: (from, request) => routeThroughClass(context, ingressClass, from, request),
    }
  })
}

/** An Ingress class, with its controller and its Ingresses for one host. */
interface ClassForHost {
  readonly className: string
  readonly ingresses: readonly Ingress[]
  /** The Ingress that matches the host best. */
  readonly closestIngress: Ingress
  /** The simulated controller, or undefined if the class belongs to another product. */
  readonly controller: InferredController | undefined
  readonly mainController: InferredController
  readonly pods: readonly KnownPod[]
}

/** Checks that the class has a controller, and routes the request by simulating nginx or by the specification. */
function routeThroughClass(
  context: ExplainContext,
  { className, ingresses, closestIngress, controller, mainController, pods }: ClassForHost,
  from: FlowEnd,
  request: WebRequest,
): RouteResult {
  const noControllerHops = checkIngressHasController(context, className, closestIngress, mainController, pods)
  if (noControllerHops[0]?.verdict === 'fails') return { plan: noControllerHops }
  if (controller?.version && isVersionInRange(controller.version, { until: '1.12' })) {
    const minorVersion = controller.version.number.split('.', 2).join('.')
    context.notes.add(`the controller is ingress-nginx ${minorVersion}, so its defaults for snippets apply`)
  }
  const result = controller
    ? routeByNginx(context, controller, ingresses, closestIngress, from, request)
    : routeByIngressSpec(context, ingresses, closestIngress, from, request)
  return { ...result, plan: [...noControllerHops, ...result.plan] }
}

/** Returns the Ingresses that match the host, in the order of `sortedObjects`. */
function ingressesForHost({ snapshot }: ExplainContext, host: string): readonly Ingress[] {
  const index = ingressesByHost(snapshot.ingresses)
  const entries = [...(index.get(host) ?? []), ...(index.get(patternKey) ?? [])].sort((a, b) => a.order - b.order)
  const candidates = new Set(entries.map(({ ingress }) => ingress))
  return [...candidates].filter((one) => rankIngressForHost(one, host) !== undefined)
}

/** The key in `ingressesByHost` for wildcards, regular expressions and rules without a host. */
const patternKey = Symbol('pattern')

/**
 * Indexes Ingresses by exact host name. `listHostClaims` lists an Ingress's host names, each with how it is matched.
 */
const ingressesByHost = memoizeByIdentity((ingresses: ExplainContext['snapshot']['ingresses']) =>
  groupBy(
    sortedObjects(ingresses).flatMap((ingress, order) =>
      listHostClaims(ingress).map((claim) => ({ ingress, order, claim })),
    ),
    ({ claim }) => (claim.match === 'exact' ? claim.name : patternKey),
  ),
)

/**
 * Ranks how closely an Ingress matches the host, or returns undefined for no match. A regex ranks like a wildcard.
 * Hosts that appear only under `spec.tls` do not count.
 */
function rankIngressForHost(ingress: Ingress, host: string): number | undefined {
  const ranks = listHostClaims(ingress)
    .filter((claim) => claim.source !== 'tls' && matchesHost(claim, host))
    .map(({ match }) => {
      if (match === 'exact') return exactHostRank
      // `unclaimed` is the match type of a rule without a host.
      return match === 'unclaimed' ? anyHostRank : wildcardRank
    })
  return ranks.length === 0 ? undefined : Math.min(...ranks)
}

/** Returns the simulated controller for a class, or undefined if the class belongs to another product. */
function findNginxController(
  context: ExplainContext,
  mainController: InferredController,
  className: string,
  ingresses: readonly Ingress[],
): InferredController | undefined {
  // The main controller serves the class if it selects any of these Ingresses. Otherwise the class may belong to a
  // second ingress-nginx installation.
  const ignored = new Set(mainController.ignoredIngresses.map((one) => printRef(refOf(one))))
  if (ingresses.some((one) => !ignored.has(printRef(refOf(one))))) return mainController
  if (otherNginxClasses(mainController).includes(className)) return context.cluster.controllerOf(className)
  // An Ingress without a class but with ingress-nginx annotations is assumed to be served by ingress-nginx.
  const isAnnotated = ingresses.some((one) =>
    vendorAnnotations(one).some((key) => key.startsWith(nginxAnnotationPrefix)),
  )
  return className === '' && isAnnotated ? context.cluster.controllerOf(className) : undefined
}
