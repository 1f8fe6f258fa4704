// Checks that some controller serves an Ingress, judging by its class and status, for `explain` (ingress-hop.ts).
//
// The class name `''` stands for an Ingress without a class. `mainController` is the ingress-nginx or ingress-ts
// controller that the options or the input describe.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import type { InferredController } from '../../cluster/controllers.ts'
import { missingObject } from '../../cluster/doubt-reason.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { commandArgsOf } from '../../input/pod-ports.ts'
import { withField } from '../edit.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'
import { findControllerPods } from '../web/controller-pods.ts'

/** Returns at most one reason why no controller may serve the Ingress: its class, or else its status. */
export function checkIngressHasController(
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
      reason: missingObject({ kind: 'IngressClass' }),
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
      reason: missingObject({ kind: 'Pod', name: className }),
      fix: "check the class and the controller's logs, or install a controller",
    }),
  ]
}
