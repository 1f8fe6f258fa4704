// Defines the ingress controller flags that offline commands such as `kubewire lint` accept. It also translates a
// snapshot of cluster objects into the model of the nginx configuration that a controller with those flags would serve.

import { type ClusterSnapshot, type Problem, printRef, quoteFound, refOf, sortedObjects } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { type ControllerOptions, controllerOptionsOfArgs, type Translation } from '@kubewire/nginx-gen'
import { defaultGatewayController } from '@kubewire/nginx-gen/gateway'
import { controllerOptionFlags, imageModules, translateCluster } from '@kubewire/nginx-gen/internal'

/** The flags of the ingress controller, such as `ingressClass` and `configMap`. */
export type IngressOptions = Partial<ControllerOptions>

/** Translates the Ingresses of a snapshot as a controller with these flags would. */
export function translateInput(snapshot: ClusterSnapshot, options: IngressOptions = {}): Translation {
  // By default, assume the optional nginx modules (Brotli, ModSecurity) that the ConfigMaps or Ingresses enable.
  const translation = translateCluster(snapshot, { modules: imageModules(snapshot), ...withoutUndefined(options) })
  return { ...translation, problems: [...translation.problems, ...ignoredIngressWarnings(snapshot, translation)] }
}

// Returns a warning for each Ingress of another class. A controller ignores these silently, but a user of the offline
// tools needs to know why they have no effect.
function ignoredIngressWarnings(snapshot: ClusterSnapshot, { accepted, refused, problems }: Translation): Problem[] {
  // An Ingress of this controller's class is normally in `accepted` or `refused`. The exception is one whose hosts are
  // all owned by other namespaces, which appears only as an `NGX_HOST_OWNED` problem.
  const withoutOwnedHosts = problems.flatMap(({ code, object }) => (code === 'NGX_HOST_OWNED' ? object : []))
  const selected = new Set([...accepted, ...refused, ...withoutOwnedHosts].map(printRef))
  return sortedObjects(snapshot.ingresses)
    .filter((ingress) => !selected.has(printRef(refOf(ingress, 'Ingress'))))
    .map((ingress) => {
      const ingressClassName = classOf(ingress)
      const found = ingressClassName === undefined ? 'none' : quoteFound(ingressClassName)
      return {
        code: 'CLI_NOT_OURS',
        severity: 'warning',
        object: refOf(ingress, 'Ingress'),
        path: 'spec.ingressClassName',
        message: `expected a class of this controller, found ${found}`,
        fallback: 'it is ignored; see --ingress-class and --watch-ingress-without-class',
      }
    })
}

/** The names of the command line flags that describe a controller. None of them takes a file path. */
export const controllerFlagNames: readonly string[] = [...controllerOptionFlags, 'gateway-class']

/** Converts the values of the flags in `controllerFlagNames` to controller options. */
export function optionsOfControllerFlags(flags: { readonly [name: string]: string }): IngressOptions {
  const gatewayClass = flags['gateway-class']
  return {
    ...controllerOptionsOfArgs(Object.entries(flags).map(([name, value]) => `--${name}=${value}`)),
    // `--gateway-class` makes the controller handle that GatewayClass, whichever controller the class names.
    ...(gatewayClass !== undefined && {
      gateway: { controllerName: defaultGatewayController, assumedClasses: [gatewayClass] },
    }),
  }
}
