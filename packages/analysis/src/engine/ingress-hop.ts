// Finds the Ingress classes that serve a host, for `explain`, and checks that each has a controller. Classes of
// ingress-nginx and ingress-ts (its reimplementation in Kubewire) are simulated; all others are evaluated by the
// Ingress specification. A *hop* is one reported step of the connection.

import { groupBy, type Ingress, printRef, refOf, sortedObjects } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { claimsOf, matchesHost } from '@kubewire/nginx-gen/internal'
import { ingressPrivacy } from '../input/access.ts'
import { oncePer } from '../input/completeness.ts'
import { findController, type InferredController, nginxClasses } from '../input/find-controller.ts'
import { commandArgsOf, type KnownPod } from '../input/pod-index.ts'
import { vendorAnnotations } from '../input/vendor-objects.ts'
import { controllerPods } from './controller-pods.ts'
import { withField } from './edit.ts'
import type { ExplainContext } from './explain-context.ts'
import { fails, type Hop, unknown } from './hop.ts'
import { throughNginx } from './ingress-by-nginx.ts'
import { bySpecification } from './ingress-by-spec.ts'
import { nginxPrefix } from './ingress-rules.ts'
import { withVersionDefaults } from './older-nginx.ts'
import type { EntryPoint } from './plan.ts'

/**
 * Returns an `EntryPoint` (a candidate to receive the request) for each class that has an Ingress for the host.
 *
 * @param main - The nginx controller that the options or the input describe. Other classes may have controllers of
 * their own.
 */
export function ingressEntryPoints(
  context: ExplainContext,
  main: InferredController,
  host: string,
): readonly EntryPoint[] {
  const matching = ingressesForHost(context, host)
  // Throughout this file, the class name `''` stands for Ingresses without a class.
  return [...groupBy(matching, (ingress) => classOf(ingress) ?? '')].map(([className, ingresses]) => {
    const controller = nginxController(context, main, className, ingresses)
    const isNginx = controller !== undefined
    const pods = controllerPods(context, className, isNginx)
    // Every Ingress here matches the host, so each has a rank, and `closest` is not empty.
    const rank = Math.min(...ingresses.flatMap((ingress) => rankOf(ingress, host) ?? []))
    const closest = ingresses.filter((ingress) => rankOf(ingress, host) === rank)
    const closestIngress = closest[0] ?? {}
    // The class counts as internal only if all its best-matching Ingresses are.
    const mostPublic = closest.find((one) => !ingressPrivacy(one).isInternal) ?? closestIngress
    return {
      name: className === '' ? 'the Ingress controller' : `the controller of class ${className}`,
      hasOtherController: className !== '' && controller !== main,
      // The class is served on the main controller's own address.
      sharesAddress: controller === main,
      rank,
      pods,
      privacy: { ...ingressPrivacy(mostPublic), object: refOf(mostPublic, 'Ingress') },
      trafficKind: 'requests',
      addresses: ingresses.flatMap(({ status }) =>
        (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []),
      ),
      route: (from, request) => {
        const unserved = unservedHop(context, className, closestIngress, main, pods)
        if (unserved[0]?.verdict === 'fails') return { hops: unserved }
        const result = controller
          ? throughNginx(
              context,
              withVersionDefaults(context, controller, pods),
              ingresses,
              closestIngress,
              from,
              request,
            )
          : bySpecification(context, ingresses, closestIngress, from, request)
        return { ...result, hops: [...unserved, ...result.hops] }
      },
    }
  })
}

/** Returns the Ingresses that match the host, in the order of `sortedObjects`. */
function ingressesForHost({ snapshot }: ExplainContext, host: string): readonly Ingress[] {
  const index = ingressesByHost(snapshot.ingresses)
  const entries = [...(index.get(host) ?? []), ...(index.get(patternKey) ?? [])].sort((a, b) => a.order - b.order)
  const candidates = new Set(entries.map(({ ingress }) => ingress))
  return [...candidates].filter((one) => rankOf(one, host) !== undefined)
}

/** The key in `ingressesByHost` for wildcards, regular expressions and rules without a host. */
const patternKey = Symbol('pattern')

/** Indexes Ingresses by exact host name. `claimsOf` lists an Ingress's host names, each with how it is matched. */
const ingressesByHost = oncePer((ingresses: ExplainContext['snapshot']['ingresses']) =>
  groupBy(
    sortedObjects(ingresses).flatMap((ingress, order) => claimsOf(ingress).map((claim) => ({ ingress, order, claim }))),
    ({ claim }) => (claim.match === 'exact' ? claim.name : patternKey),
  ),
)

/**
 * Ranks how closely an Ingress matches the host: 0 for an exact name, 1 for a wildcard or regex, 2 for a rule without a
 * host, and undefined for no match. Hosts that appear only under `spec.tls` do not count.
 */
function rankOf(ingress: Ingress, host: string): number | undefined {
  const ranks = claimsOf(ingress)
    .filter((claim) => claim.source !== 'tls' && matchesHost(claim, host))
    .map(({ match }) => {
      if (match === 'exact') return 0
      // `unclaimed` is the match type of a rule without a host.
      return match === 'unclaimed' ? 2 : 1
    })
  return ranks.length === 0 ? undefined : Math.min(...ranks)
}

/** Returns the simulated controller for a class, or undefined if the class belongs to another product. */
function nginxController(
  context: ExplainContext,
  main: InferredController,
  className: string,
  ingresses: readonly Ingress[],
): InferredController | undefined {
  // The main controller serves the class if it selects any of these Ingresses. Otherwise the class may belong to a
  // second ingress-nginx installation.
  const ignored = new Set(main.ignoredIngresses.map((one) => printRef(refOf(one))))
  if (ingresses.some((one) => !ignored.has(printRef(refOf(one))))) return main
  if (nginxClasses(main).includes(className))
    return findController(context.input, { ...context.options.ingress, ingressClass: className })
  // An Ingress without a class but with ingress-nginx annotations is assumed to be served by ingress-nginx.
  const isAnnotated = ingresses.some((one) => vendorAnnotations(one).some((key) => key.startsWith(nginxPrefix)))
  return className === '' && isAnnotated
    ? findController(context.input, { ...context.options.ingress, watchWithoutClass: true })
    : undefined
}

/** Returns at most one reason why no controller may serve the Ingress: its class, or else its status. */
function unservedHop(
  context: ExplainContext,
  className: string,
  ingress: Ingress,
  main: InferredController,
  pods: readonly KnownPod[],
): readonly Hop[] {
  return [...classHop(context, className, ingress, main), ...statusHop(context, className, ingress, pods)].slice(0, 1)
}

/**
 * Returns a hop if the Ingress has no class or names a missing IngressClass, and nothing shows that a controller serves
 * it. If the input may lack IngressClasses, only adds a note.
 */
function classHop(
  context: ExplainContext,
  className: string,
  ingress: Ingress,
  main: InferredController,
): readonly Hop[] {
  const classes = context.input.objects
    .filter(({ kind }) => kind === 'IngressClass')
    .map(({ metadata }) => metadata?.name)
  // The Ingress is served if its status has an address, or if the main controller selects it.
  const hasController = ingress.status?.loadBalancer?.ingress?.length || !main.ignoredIngresses.includes(ingress)
  // A class in the legacy annotation needs no IngressClass object.
  const hasLegacyClass = ingress.metadata?.annotations?.['kubernetes.io/ingress.class'] !== undefined
  if (hasController || hasLegacyClass || classes.includes(className)) return []
  const filesHaveNoClass = classes.length === 0 && !context.input.isCluster
  if (filesHaveNoClass || !context.hasAll('IngressClass')) {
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
    edits: classes.map((one) => ({
      text: `use the class ${one}`,
      object: withField(ingress, 'spec.ingressClassName', one),
    })),
  }
  if (className !== '')
    return [
      fails('route', {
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
    hasNoOtherController && (classes.length === 0 || controllerPods(context, 'nginx', isNginx).length > 0)
  return [
    (isIgnored ? fails : unknown)('route', {
      ...problem,
      what: 'the Ingress has no class, and only some controllers serve such Ingresses',
    }),
  ]
}

/** Returns a hop if, in a live cluster, the Ingress has no address in its status and no controller Pod was found. */
function statusHop(
  context: ExplainContext,
  className: string,
  ingress: Ingress,
  pods: readonly KnownPod[],
): readonly Hop[] {
  const hasController = pods.length > 0 || ingress.status?.loadBalancer?.ingress?.length
  if (hasController || !context.input.isCluster) return []
  const mentionsClass = (pod: KnownPod): boolean =>
    [pod.name, ...commandArgsOf(pod)].some((arg) => arg.includes(className))
  const isInputComplete = context.hasAll('Pod') && context.hasAll('IngressClass')
  // GKE's controllers (classes `gce*`) run outside the cluster and have no IngressClass.
  const mayHaveController = (): boolean =>
    context.snapshot.ingressClasses.get(className) !== undefined ||
    className.startsWith('gce') ||
    context.pods.all.some(mentionsClass)
  const isCertain = isInputComplete && !mayHaveController()
  const object = refOf(ingress)
  return [
    (isCertain ? fails : unknown)('route', {
      what: `${printRef(object)} has no address in its status, and no controller for ${className ? `class ${className}` : 'it'} was found`,
      object,
      field: 'status.loadBalancer',
      fix: "check the class and the controller's logs, or install a controller",
    }),
  ]
}
