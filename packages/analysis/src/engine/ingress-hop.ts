// Finds the Ingress classes that serve a host, for `explain`, and checks that each has a controller. Classes of
// ingress-nginx and ingress-ts (its reimplementation in Kubewire) are simulated; all others are evaluated by the
// Ingress specification. A *hop* is one reported step of the connection.

import { groupBy, type Ingress, printRef, refOf, sortedObjects } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { listHostClaims, matchesHost } from '@kubewire/nginx-gen/internal'
import { inferIngressScope } from '../input/access.ts'
import { memoizeByIdentity } from '../input/completeness.ts'
import { type InferredController, inferMainController, otherNginxClasses } from '../input/find-controller.ts'
import { commandArgsOf, type KnownPod } from '../input/pod-index.ts'
import { vendorAnnotations } from '../input/vendor-objects.ts'
import { findControllerPods } from './controller-pods.ts'
import { withField } from './edit.ts'
import type { ExplainContext } from './explain-context.ts'
import { failingHop, type Hop, unknownHop } from './hop.ts'
import { routeByNginx } from './ingress-by-nginx.ts'
import { routeByIngressSpec } from './ingress-by-spec.ts'
import { nginxAnnotationPrefix } from './ingress-rules.ts'
import { withVersionSnippetDefaults } from './older-nginx.ts'
import type { EntryPoint } from './plan.ts'

/**
 * Returns an `EntryPoint` (a candidate to receive the request) for each class that has an Ingress for the host.
 *
 * @param main - The nginx controller that the options or the input describe. Other classes may have controllers of
 * their own.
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
    const pods = findControllerPods(context, className, isNginx)
    // Every Ingress here matches the host, so each has a rank, and `closest` is not empty.
    const hostMatchRank = Math.min(...ingresses.flatMap((ingress) => rankIngressForHost(ingress, host) ?? []))
    const closest = ingresses.filter((ingress) => rankIngressForHost(ingress, host) === hostMatchRank)
    const closestIngress = closest[0] ?? {}
    // The class counts as internal only if all its best-matching Ingresses are.
    const mostPublic = closest.find((one) => !inferIngressScope(one).isInternal) ?? closestIngress
    return {
      name: className === '' ? 'the Ingress controller' : `the controller of class ${className}`,
      hasOtherController: className !== '' && controller !== mainController,
      // The class is served on the main controller's own address.
      usesMainControllerAddress: controller === mainController,
      hostMatchRank,
      pods,
      loadBalancerScope: { ...inferIngressScope(mostPublic), object: refOf(mostPublic, 'Ingress') },
      trafficKind: 'requests',
      addresses: ingresses.flatMap(({ status }) =>
        (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []),
      ),
      route: (from, request) => {
        const noControllerHops = checkIngressHasController(context, className, closestIngress, mainController, pods)
        if (noControllerHops[0]?.verdict === 'fails') return { plan: noControllerHops }
        const result = controller
          ? routeByNginx(
              context,
              withVersionSnippetDefaults(context, controller, pods),
              ingresses,
              closestIngress,
              from,
              request,
            )
          : routeByIngressSpec(context, ingresses, closestIngress, from, request)
        return { ...result, plan: [...noControllerHops, ...result.plan] }
      },
    }
  })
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

/** Indexes Ingresses by exact host name. `listHostClaims` lists an Ingress's host names, each with how it is matched. */
const ingressesByHost = memoizeByIdentity((ingresses: ExplainContext['snapshot']['ingresses']) =>
  groupBy(
    sortedObjects(ingresses).flatMap((ingress, order) =>
      listHostClaims(ingress).map((claim) => ({ ingress, order, claim })),
    ),
    ({ claim }) => (claim.match === 'exact' ? claim.name : patternKey),
  ),
)

/**
 * Ranks how closely an Ingress matches the host: 0 for an exact name, 1 for a wildcard or regex, 2 for a rule without a
 * host, and undefined for no match. Hosts that appear only under `spec.tls` do not count.
 */
function rankIngressForHost(ingress: Ingress, host: string): number | undefined {
  const ranks = listHostClaims(ingress)
    .filter((claim) => claim.source !== 'tls' && matchesHost(claim, host))
    .map(({ match }) => {
      if (match === 'exact') return 0
      // `unclaimed` is the match type of a rule without a host.
      return match === 'unclaimed' ? 2 : 1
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
  if (otherNginxClasses(mainController).includes(className))
    return inferMainController(context.input, { ...context.options.ingress, ingressClass: className })
  // An Ingress without a class but with ingress-nginx annotations is assumed to be served by ingress-nginx.
  const isAnnotated = ingresses.some((one) =>
    vendorAnnotations(one).some((key) => key.startsWith(nginxAnnotationPrefix)),
  )
  return className === '' && isAnnotated
    ? inferMainController(context.input, { ...context.options.ingress, watchWithoutClass: true })
    : undefined
}

/** Returns at most one reason why no controller may serve the Ingress: its class, or else its status. */
function checkIngressHasController(
  context: ExplainContext,
  className: string,
  ingress: Ingress,
  mainController: InferredController,
  pods: readonly KnownPod[],
): readonly Hop[] {
  return [
    ...checkIngressClass(context, className, ingress, mainController),
    ...checkIngressStatus(context, className, ingress, pods),
  ].slice(0, 1)
}

/**
 * Returns a hop if the Ingress has no class or names a missing IngressClass, and nothing shows that a controller serves
 * it. If the input may lack IngressClasses, only adds a note.
 */
function checkIngressClass(
  context: ExplainContext,
  className: string,
  ingress: Ingress,
  mainController: InferredController,
): readonly Hop[] {
  const classes = context.input.objects
    .filter(({ kind }) => kind === 'IngressClass')
    .map(({ metadata }) => metadata?.name)
  // The Ingress is served if its status has an address, or if the main controller selects it.
  const hasController =
    ingress.status?.loadBalancer?.ingress?.length || !mainController.ignoredIngresses.includes(ingress)
  // A class in the legacy annotation needs no IngressClass object.
  const hasLegacyClass = ingress.metadata?.annotations?.['kubernetes.io/ingress.class'] !== undefined
  if (hasController || hasLegacyClass || classes.includes(className)) return []
  const filesHaveNoClass = classes.length === 0 && !context.input.isCluster
  if (filesHaveNoClass || !context.inputHasAll('IngressClass')) {
    context.notes.add(
      className === ''
        ? `${printRef(refOf(ingress))} has no class; a default controller is assumed`
        : `a controller for class ${className} is assumed`,
    )
    return []
  }
  const problem = {
    object: refOf(ingress),
    field: 'spec.ingressClassName',
    fix: classes.length > 0 ? `use the class ${classes.join(' or ')}` : 'install an ingress controller',
    candidateFixes: classes.map((one) => ({
      instruction: `use the class ${one}`,
      changedObject: withField(ingress, 'spec.ingressClassName', one),
    })),
  }
  if (className !== '')
    return [
      failingHop('route', {
        ...problem,
        what: `IngressClass ${className} does not exist, so no controller serves the Ingress`,
      }),
    ]
  // The Ingress has no class. By default, ingress-nginx ignores such an Ingress, but other controllers may serve it.
  const hasNoOtherController = [...context.snapshot.ingressClasses].every(
    ({ spec }) => spec?.controller === 'k8s.io/ingress-nginx',
  )
  // The failure is certain if there is no IngressClass, or if all belong to ingress-nginx and its Pods are known.
  const isNginx = true
  const isIgnored =
    hasNoOtherController && (classes.length === 0 || findControllerPods(context, 'nginx', isNginx).length > 0)
  return [
    (isIgnored ? failingHop : unknownHop)('route', {
      ...problem,
      what: 'the Ingress has no class, and only some controllers serve such Ingresses',
    }),
  ]
}

/** Returns a hop if, in a live cluster, the Ingress has no address in its status and no controller Pod was found. */
function checkIngressStatus(
  context: ExplainContext,
  className: string,
  ingress: Ingress,
  pods: readonly KnownPod[],
): readonly Hop[] {
  const hasController = pods.length > 0 || ingress.status?.loadBalancer?.ingress?.length
  if (hasController || !context.input.isCluster) return []
  const mentionsClass = (pod: KnownPod): boolean =>
    [pod.name, ...commandArgsOf(pod)].some((arg) => arg.includes(className))
  const isInputComplete = context.inputHasAll('Pod') && context.inputHasAll('IngressClass')
  // GKE's controllers (classes `gce*`) run outside the cluster and have no IngressClass.
  const mayHaveController = (): boolean =>
    context.snapshot.ingressClasses.get(className) !== undefined ||
    className.startsWith('gce') ||
    context.pods.all.some(mentionsClass)
  const isCertain = isInputComplete && !mayHaveController()
  const object = refOf(ingress)
  return [
    (isCertain ? failingHop : unknownHop)('route', {
      what: `${printRef(object)} has no address in its status, and no controller for ${className ? `class ${className}` : 'it'} was found`,
      object,
      field: 'status.loadBalancer',
      fix: "check the class and the controller's logs, or install a controller",
    }),
  ]
}
