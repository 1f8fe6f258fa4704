// Infers the controller's flags, class and ConfigMap from the objects that install it.

import {
  type ClusterSnapshot,
  type Ingress,
  type IngressClass,
  type KubeObject,
  snapshotOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { classOf, podTemplateOf } from '@kubewire/kube-model/infer'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { findConfigMap } from './controller-config-map.ts'
import { type ControllerOptions, defaultControllerOptions } from './controller-options.ts'
import { flagsOfArgs, toControllerOptions } from './from-flags.ts'
import { offlineGatewayOptions } from './gateway-options.ts'

/** A container that runs an ingress-nginx compatible controller. */
export interface InstalledController {
  readonly workload: KubeObject
  readonly image: string
  readonly args: Partial<ControllerOptions>
  readonly servesWebhook: boolean
  /** Whether it has `--enable-gateway-api`. */
  readonly servesGateways: boolean
}

interface InferredOptions {
  readonly options: Partial<ControllerOptions>
  /** The controllers that serve the class. `options` are based on the first. */
  readonly ofClass: readonly InstalledController[]
  readonly ofOtherClasses: readonly InstalledController[]
}

/**
 * Returns the options of the controller that serves the requested class, by default `nginx`. `userOptions` override its
 * container's arguments.
 *
 * @param snapshot - where to look for the ConfigMap if no flag names it
 * @param chosen - the controllers to use instead of those of the class
 */
export function inferControllerOptions(
  objects: readonly KubeObject[],
  userOptions: Partial<ControllerOptions>,
  snapshot: ClusterSnapshot = snapshotOf(
    objects.filter(({ kind }) => kind === 'ConfigMap').map((one) => withDefaultNamespace(one)),
  ),
  chosen?: (controller: InstalledController) => boolean,
): InferredOptions {
  const installed = objects.flatMap(readControllers)
  const ofClass = chosen ? installed.filter(chosen) : chooseControllers(installed, objects, userOptions)
  const ofOtherClasses = installed.filter((one) => !ofClass.includes(one))
  // The port flags are dropped, because requests go to the controller's Service regardless of the ports that its
  // container listens on.
  const { httpPort: _http, httpsPort: _https, ...installedFlags } = ofClass[0]?.args ?? {}
  const flags = { ...installedFlags, ...withoutUndefined(userOptions) }
  const takenConfigMaps = installed.flatMap(({ args }) => args.configMap ?? [])
  const configMap = flags.configMap ?? findConfigMap(snapshot, takenConfigMaps, flags.ingressClass)
  return { options: { ...flags, configMap }, ofClass, ofOtherClasses }
}

const ingressClassOf = ({ args }: InstalledController): string =>
  args.ingressClass ?? defaultControllerOptions.ingressClass

const controllerClassOf = ({ args }: InstalledController): string =>
  args.controllerClass ?? defaultControllerOptions.controllerClass

function chooseControllers(
  installed: readonly InstalledController[],
  objects: readonly KubeObject[],
  { ingressClass, controllerClass }: Partial<ControllerOptions>,
): readonly InstalledController[] {
  const className = ingressClass ?? defaultControllerOptions.ingressClass
  const classes: readonly IngressClass[] = objects.filter(({ kind }) => kind === 'IngressClass')
  const ingresses: readonly Ingress[] = objects.filter(({ kind }) => kind === 'Ingress')
  const controllersOf = (name: string): readonly InstalledController[] =>
    controllersOfClass(installed, name, classes, ingresses)
  const requested =
    controllerClass === undefined
      ? controllersOf(className)
      : installed.filter((one) => controllerClassOf(one) === controllerClass)
  if (requested.length > 0 || ingressClass !== undefined || controllerClass !== undefined)
    return preferring(requested, (one) => ingressClassOf(one) === className)
  // No controller has the default class. Another one stands for its own Ingresses, but not for those of that class.
  const usedClasses = new Set(ingresses.flatMap((ingress) => classOf(ingress) ?? []))
  const inUse = [...usedClasses].flatMap(controllersOf)
  const first = installed.find((one) => inUse.includes(one)) ?? (usedClasses.has(className) ? undefined : installed[0])
  if (first === undefined) return []
  return installed.filter(
    (one) => controllerClassOf(one) === controllerClassOf(first) && ingressClassOf(one) === ingressClassOf(first),
  )
}

/** As in the daemon, an IngressClass selects by `--controller-class`, and the old annotation by `--ingress-class`. */
function controllersOfClass(
  installed: readonly InstalledController[],
  name: string,
  classes: readonly IngressClass[],
  ingresses: readonly Ingress[],
): readonly InstalledController[] {
  const declared = classes.find(({ metadata }) => metadata?.name === name)
  const byName = installed.filter((one) => ingressClassOf(one) === name)
  const byController = installed.filter((one) => controllerClassOf(one) === declared?.spec?.controller)
  if (byController.length > 0) return byController
  const hasDefaultController = (one: InstalledController): boolean =>
    controllerClassOf(one) === defaultControllerOptions.controllerClass
  const members = ingresses.filter((ingress) => classOf(ingress) === name)
  const usesAnnotation = members.length > 0 && members.every(({ spec }) => spec?.ingressClassName === undefined)
  // No controller matches the IngressClass, or it is missing, so go by its name. ingress-nginx's chart leaves
  // `--ingress-class=nginx` on a second controller, so that name does not count for one that has another IngressClass.
  const isInstalledForClass = (one: InstalledController): boolean => {
    if (!classes.some(({ spec }) => spec?.controller === controllerClassOf(one))) return true
    return declared === undefined ? hasDefaultController(one) : name !== defaultControllerOptions.ingressClass
  }
  return preferring(
    byName.filter((one) => usesAnnotation || one.args.classByName || isInstalledForClass(one)),
    hasDefaultController,
  )
}

/** Returns the preferred items, or all if there is none. */
function preferring<T>(items: readonly T[], isPreferred: (item: T) => boolean): readonly T[] {
  return items.some(isPreferred) ? items.filter(isPreferred) : items
}

/** Returns the controllers among the containers of an object. */
export function readControllers(workload: KubeObject): readonly InstalledController[] {
  return (podTemplateOf(workload)?.spec?.containers ?? []).flatMap(({ command = [], args = [], env, image = '' }) => {
    const argv = [command, args].flat().map(String)
    if (!argv.some((arg) => /^\/nginx-ingress-controller$|^--controller-class=k8s\.io\//.test(arg))) return []
    const variables = knownVariables(env ?? [], workload.metadata?.namespace || 'default')
    const expanded = argv.map((arg) => arg.replaceAll(/\$\((\w+)\)/g, (text, name) => variables.get(name) ?? text))
    const flags = flagsOfArgs(expanded)
    const { 'gateway-controller-name': controllerName, 'shared-gateways': shared } = flags
    const serviceType = flags['gateway-service-type']
    const given = {
      ...(controllerName && { controllerName }),
      ...(shared && { shared }),
      ...(serviceType && { serviceType }),
    }
    const gateway = Object.keys(given).length > 0 && { gateway: { ...offlineGatewayOptions, ...given } }
    const servesGateways = Boolean(flags['enable-gateway-api'])
    const servesWebhook = Boolean(flags['validating-webhook'])
    return { workload, image, args: { ...toControllerOptions(flags), ...gateway }, servesWebhook, servesGateways }
  })
}

interface EnvVar {
  readonly name?: string
  readonly value?: string
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath?: string } }
}

/** Returns the values of `$(NAME)` that the manifest determines. */
function knownVariables(env: readonly EnvVar[], namespace: string): ReadonlyMap<string, string> {
  const variables = new Map([['POD_NAMESPACE', namespace]])
  for (const { name = '', value, valueFrom } of env) {
    const known = valueFrom?.fieldRef?.fieldPath === 'metadata.namespace' ? namespace : value
    if (known !== undefined) variables.set(name, known)
  }
  return variables
}
