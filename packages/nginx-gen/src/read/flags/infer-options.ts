// Infers the controller's flags, class and ConfigMap from the objects that install it.

import {
  type ClusterSnapshot,
  type IngressClass,
  type KubeObject,
  snapshotOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { findConfigMap } from './controller-config-map.ts'
import type { ControllerOptions } from './controller-options.ts'
import { controllerOptionsOfArgs } from './from-flags.ts'
import { offlineGatewayOptions } from './gateway-options.ts'

/**
 * Returns the options of the controller that serves the requested class, or else of the one with the class `nginx`, or
 * else of the first. `userOptions` override its container's arguments, which are also returned.
 *
 * @param snapshot - where to look for the ConfigMap if no flag names it
 */
export function inferControllerOptions(
  objects: readonly KubeObject[],
  userOptions: Partial<ControllerOptions>,
  snapshot: ClusterSnapshot = snapshotOf(
    objects.filter(({ kind }) => kind === 'ConfigMap').map((one) => withDefaultNamespace(one)),
  ),
): { readonly options: Partial<ControllerOptions>; readonly optionsFromArgs: Partial<ControllerOptions> | undefined } {
  const classes: readonly IngressClass[] = objects.filter(({ kind }) => kind === 'IngressClass')
  const controllerClass = classes.find(({ metadata }) => metadata?.name === userOptions.ingressClass)?.spec?.controller
  const optionsFromArgs = chooseInstalled(
    objects.flatMap(readControllerArgs),
    userOptions.ingressClass,
    controllerClass,
  )
  const flags = mergeControllerFlags(optionsFromArgs, userOptions)
  return {
    options: { ...flags, configMap: flags.configMap ?? findConfigMap(snapshot, flags.ingressClass) },
    optionsFromArgs,
  }
}

function mergeControllerFlags(
  installedArgs: Partial<ControllerOptions> | undefined,
  userOptions: Partial<ControllerOptions>,
): Partial<ControllerOptions> {
  // The port flags are dropped, because requests go to the controller's Service regardless of the ports that its
  // container listens on.
  const { httpPort: _http, httpsPort: _https, ...installedFlags } = installedArgs ?? {}
  return { ...installedFlags, ...withoutUndefined(userOptions) }
}

/**
 * Chooses among the controllers that are installed in the input, each given by its arguments.
 *
 * @param ingressClass - the class that the user requested, if any
 * @param controllerClass - the `spec.controller` of that IngressClass, if the input contains it
 */
function chooseInstalled(
  installed: readonly Partial<ControllerOptions>[],
  ingressClass: string | undefined,
  controllerClass: string | undefined,
): Partial<ControllerOptions> | undefined {
  const byClassName = installed.find((args) => (args.ingressClass ?? 'nginx') === (ingressClass ?? 'nginx'))
  if (byClassName !== undefined) return byClassName
  if (ingressClass === undefined) return installed[0]
  return controllerClass === undefined ? undefined : installed.find((args) => args.controllerClass === controllerClass)
}

/** Returns the options of each container in the workload that runs an ingress-nginx compatible controller. */
function readControllerArgs(object: KubeObject): readonly Partial<ControllerOptions>[] {
  return (podTemplateOf(object)?.spec?.containers ?? []).flatMap(({ command = [], args = [] }) => {
    const argv = [command, args].flat().map(String)
    if (!argv.some((arg) => /^\/nginx-ingress-controller$|^--controller-class=k8s\.io\//.test(arg))) return []
    const namespace = object.metadata?.namespace || 'default'
    const expanded = argv.map((arg) => arg.replaceAll('$(POD_NAMESPACE)', namespace))
    const shared = /--shared-gateways[= ](\S+)/.exec(expanded.join(' '))?.[1]?.split(',')
    return { ...controllerOptionsOfArgs(expanded), ...(shared && { gateway: { ...offlineGatewayOptions, shared } }) }
  })
}
