// Finds the Ingress classes that serve a host, for `explain`, and checks that each has a controller. Classes of
// ingress-nginx and ingress-ts (its reimplementation in Kubewire) are simulated; all others are evaluated by the
// Ingress specification.

import { type Ingress, printRef, refOf, sortedObjects } from '@kubewire/kube-model'
import { anyHostname, coveringHostnames } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity, once } from '@kubewire/kube-model/internal'
import { listHostClaims, matchesHost } from '@kubewire/nginx-gen/internal'
import { type InferredController, otherNginxClasses } from '../../cluster/controllers.ts'
import { type Installation, releasesServing } from '../../cluster/installations.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { createLookup } from '../../input/lookup.ts'
import { ingressSettings } from '../../input/private-balancers.ts'
import { classEntry } from '../../input/private-entries.ts'
import { isExposedService } from '../../input/service-entry-points.ts'
import { vendorAnnotations } from '../../input/vendor-annotations.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { isVersionInRange } from '../../versions/running-version.ts'
import { ingressScope, mostOpenScope, type PrivateScope, sharedScope } from '../access/balancer-scope.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { EntryPoint, RouteResult } from '../plan.ts'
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
  const ranks = rankIngressesForHost(context, host)
  // Throughout this file, the class name `''` stands for Ingresses without a class.
  return [...Map.groupBy(ranks.keys(), (ingress) => classOf(ingress) ?? '')].map(([className, ingresses]) => {
    const controller = findNginxController(context, mainController, className, ingresses)
    const isNginx = controller !== undefined
    const pods = findControllerPods(context, className, isNginx).filter(
      ({ ref }) => !controller?.otherWorkloads.has(printRef(ref)),
    )
    // Every Ingress here matches the host, so each has a rank, and `closest` is not empty.
    const hostMatchRank = Math.min(...ingresses.flatMap((ingress) => ranks.get(ingress) ?? []))
    const closest = ingresses.filter((ingress) => ranks.get(ingress) === hostMatchRank)
    const closestIngress = closest[0] ?? {}
    const releases = once(() => (pods.length === 0 ? releasesServing(context.input, ingresses) : []))
    const ingressClass = { className, ingresses, closestIngress, controller, mainController, pods }
    return {
      name: className === '' ? 'the Ingress controller' : `the controller of class ${className}`,
      hasOtherController: className !== '' && controller !== mainController,
      nginxController: controller,
      mayBeCloudService: !isNginx,
      hostMatchRank,
      pods,
      ingresses,
      names: [classEntry(className)],
      releases,
      scope: () => classScope(context, ingressClass, closest, releases()),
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

/** @param closest - the Ingresses that match the host best. The class is private only if all of them are. */
function classScope(
  context: ExplainContext,
  { className, controller, pods }: ClassForHost,
  closest: readonly Ingress[],
  releases: readonly Installation[],
): PrivateScope | undefined {
  if (releases.some(({ services }) => services.some(isExposedService))) return undefined
  const names = [classEntry(className)]
  const services = findControllerServices(context, pods).filter(isExposedService)
  // The Pods of another product may belong to any of its classes, so a public Service does not refute a sign.
  const isDeclared = context.options.private?.includes(classEntry(className))
  if (services.length > 0 && (controller !== undefined || isDeclared)) return sharedScope(context, services, names)
  // A cloud's controller gives each Ingress, or each group, a load balancer of its own.
  const { input, sampledOwner } = context
  const sampled = closest.find((one) => sampledOwner && printRef(refOf(one)) === printRef(sampledOwner))
  const deciding = sampled && ingressSettings(input, sampled) ? [sampled] : closest
  return mostOpenScope(deciding.map((one) => ingressScope(context, one, pods.length + releases.length > 0)))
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

/**
 * Returns the Ingresses that match the host, in the order of `sortedObjects`, each with the rank of its closest match.
 * A regex ranks like a wildcard.
 */
function rankIngressesForHost({ snapshot }: ExplainContext, host: string): ReadonlyMap<Ingress, number> {
  const ranks = new Map<Ingress, number>()
  for (const { ingress, claim } of claimsWithName(hostClaimsOf(snapshot.ingresses), coveringHostnames(host))) {
    if (!matchesHost(claim, host)) continue
    // `unclaimed` is the match type of a rule without a host.
    const rank = claim.match === 'exact' ? exactHostRank : claim.match === 'unclaimed' ? anyHostRank : wildcardRank
    ranks.set(ingress, Math.min(rank, ranks.get(ingress) ?? rank))
  }
  return ranks
}

/** Lists the host names of all Ingresses. Hosts that appear only under `spec.tls` do not count. */
const hostClaimsOf = memoizeByIdentity((ingresses: ExplainContext['snapshot']['ingresses']) =>
  sortedObjects(ingresses).flatMap((ingress) =>
    listHostClaims(ingress).flatMap((claim) => (claim.source === 'tls' ? [] : [{ ingress, claim }])),
  ),
)

// Any host may match a regex, a name that ends in `.*`, or a rule without a host.
const claimsWithName = createLookup<ReturnType<typeof hostClaimsOf>[number]>(({ claim: { match, name } }) => [
  ['exact', 'one-label', 'subdomains'].includes(match) ? name : anyHostname,
])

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
