// Infers how the ingress controller is installed (its arguments, class and ConfigMap) from an input, the objects read
// from files or a cluster. It then translates the Ingresses as that controller would. A translation is a model of the
// resulting nginx configuration, with the problems found on the way. An input may have several controllers. The main
// one serves the class that the user requested; without a request it is that of class `nginx`, or else the first found.

import {
  type ClusterSnapshot,
  deepEqual,
  type Ingress,
  type IngressClass,
  type KubeObject,
  snapshotOf,
} from '@kubewire/kube-model'
import { assumeClasses, classOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Translation } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { inferControllerOptions } from '@kubewire/nginx-gen/internal'
import { isAnalysedKind } from '../input/api-versions.ts'
import { type IngressOptions, translateInput } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'

/** One ingress controller, with its translation of the input. */
export interface InferredController {
  /** The input's snapshot. The controller's IngressClass is assumed if the files lack it or it could not be listed. */
  readonly snapshot: ClusterSnapshot
  readonly translation: Translation
  /** The options that were used for the translation. */
  readonly options: IngressOptions
  /** The options from the arguments of the controller's container, if the input contains it. */
  readonly optionsFromArgs?: IngressOptions | undefined
  /** The Ingresses that this controller ignores because of their class. */
  readonly ignoredIngresses: readonly Ingress[]
}

/** The cache of `inferMainController`: the controllers that were already built for an input, with their options. */
const controllerCacheOf = memoizeByIdentity(
  (_: Input): { readonly userOptions: IngressOptions; readonly controller: InferredController }[] => [],
)

/**
 * Returns the main controller of an input. The given options override the arguments of a controller in the input, which
 * override the defaults. The result is cached per input and options, so all analyses share one model.
 */
export function inferMainController(input: Input, userOptions: IngressOptions = {}): InferredController {
  const cache = controllerCacheOf(input)
  const cached = cache.find((one) => deepEqual(one.userOptions, userOptions))
  if (cached !== undefined) return cached.controller
  const controller = buildController(input, userOptions)
  cache.push({ userOptions: { ...userOptions }, controller })
  return controller
}

function buildController(input: Input, userOptions: IngressOptions): InferredController {
  // Keep only the API groups and kinds that Kubewire analyses. A Knative Service, for example, is dropped.
  const objects = input.objects.filter(isAnalysedKind)
  const classes: readonly IngressClass[] = objects.filter(({ kind }) => kind === 'IngressClass')
  const { options: inferred, optionsFromArgs } = inferControllerOptions(objects, userOptions, input.snapshot)
  // Unlike the daemon's flag, `ingressClass` here asks for whichever controller serves that class.
  const controllerClass = classes.find(({ metadata }) => metadata?.name === userOptions.ingressClass)?.spec?.controller
  const flags = { ...(controllerClass !== undefined && { controllerClass }), ...inferred }
  const snapshot = { ...input.snapshot, ingressClasses: effectiveIngressClasses(input, objects, classes, flags) }
  const options = {
    ...flags,
    gateway: {
      ...offlineGatewayOptions,
      // Files, and a cluster narrowed by `-n` or `-l`, are not required to contain the listeners' Secrets.
      assumesCertificates: !input.isCluster || input.selected !== undefined,
      ...flags.gateway,
    },
  }
  const translation = translateInput(snapshot, options)
  // `translateInput` reports each Ingress of another class with the code `CLI_NOT_OURS`.
  const ignoredIngresses = translation.problems.flatMap(({ code, object }) =>
    code === 'CLI_NOT_OURS' ? (snapshot.ingresses.get(object.name, object.namespace) ?? []) : [],
  )
  return { snapshot, translation, options, ignoredIngresses, optionsFromArgs }
}

/**
 * Returns a cluster's IngressClasses as they are if all could be listed. Otherwise, and for files, returns the
 * `declaredClasses`, with the controller's IngressClass added if it is missing.
 */
function effectiveIngressClasses(
  input: Input,
  analysedObjects: readonly KubeObject[],
  declaredClasses: readonly IngressClass[],
  flags: IngressOptions,
): ClusterSnapshot['ingressClasses'] {
  if (input.isCluster && input.partial?.['IngressClass'] === undefined) return input.snapshot.ingressClasses
  return snapshotOf([...declaredClasses, ...assumeClasses(analysedObjects, flags)]).ingressClasses
}

/**
 * Returns the main controller and, unless `ingressClass` is given, one for each other class that appears to be
 * ingress-nginx.
 */
export function inferControllers(
  input: Input,
  userOptions: IngressOptions = {},
): readonly [InferredController, ...InferredController[]] {
  const main = inferMainController(input, userOptions)
  const classes = userOptions.ingressClass === undefined ? otherNginxClasses(main) : []
  // The user's `watchWithoutClass` applies only to the main controller.
  const { watchWithoutClass: _takenByMain, ...rest } = userOptions
  return [main, ...classes.map((ingressClass) => inferMainController(input, { ...rest, ingressClass }))]
}

/**
 * Returns the classes of the controller's ignored Ingresses that appear to be ingress-nginx, going by the
 * IngressClass's controller, the class name or the annotations.
 */
export function otherNginxClasses({ ignoredIngresses, snapshot }: InferredController): readonly string[] {
  const names = ignoredIngresses.flatMap((ingress) => {
    const name = classOf(ingress) ?? ''
    const controller = snapshot.ingressClasses.get(name)?.spec?.controller
    const isAnnotated = Object.keys(ingress.metadata?.annotations ?? {}).some((key) => key.startsWith('nginx.ingress.'))
    const looksLikeNginx = name.includes('nginx') || (isAnnotated && !otherProductPattern.test(name))
    // The IngressClass decides if there is one. Any controller name under `k8s.io/` counts as ingress-nginx, whose
    // default is `k8s.io/ingress-nginx`.
    const isNginx = controller === undefined ? looksLikeNginx : controller.startsWith('k8s.io/')
    return isNginx && name !== '' ? [name] : []
  })
  return [...new Set(names)]
}

const otherProductPattern = /\b(?:alb|gce|azure|traefik|haproxy|kong|istio|cilium|contour|apisix|tailscale|openshift)\b/
