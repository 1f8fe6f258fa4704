// Infers how an ingress controller is installed (its arguments, class, ConfigMap and version), and translates the
// Ingresses as that controller would. A translation is a model of the nginx configuration, with the problems found.

import {
  type ClusterSnapshot,
  type ConfigMap,
  deepEqual,
  type Ingress,
  type IngressClass,
  type KubeObject,
  snapshotOf,
} from '@kubewire/kube-model'
import { assumeClasses, classOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity, withoutUndefined } from '@kubewire/kube-model/internal'
import type { Translation } from '@kubewire/nginx-gen'
import { controllerOptionsOfArgs } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import {
  configMapNamed,
  type InstalledController,
  inferControllerOptions,
  readControllers,
} from '@kubewire/nginx-gen/internal'
import { isAnalysedKind } from '../input/api-versions.ts'
import { hasAllOfKind } from '../input/completeness.ts'
import { printObjectRef } from '../input/environments.ts'
import { type IngressOptions, translateInput } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { applicableVersionChanges, detectRunningVersions, type RunningVersion } from '../versions/running-version.ts'
import {
  type DoubtfulIngress,
  findDoubtfulIngresses,
  resolveWatchedNamespaces,
  type UnknownSettings,
} from './controller-doubts.ts'
import type { Doubt, KnownObjects } from './doubt.ts'
import { findRolloutDoubts } from './rollout-doubts.ts'

/** One ingress controller, with its translation of the input. */
export interface InferredController {
  /** The input's snapshot. The controller's IngressClass is assumed if the files lack it or it could not be listed. */
  readonly snapshot: ClusterSnapshot
  readonly translation: Translation
  /** The flags that the user or the input gives. */
  readonly options: IngressOptions
  /** The options from the arguments of the controller's container, if the input contains it. */
  readonly optionsFromArgs?: IngressOptions | undefined
  /** The Ingresses that this controller ignores because of their class. */
  readonly ignoredIngresses: readonly Ingress[]
  /** The version of ingress-nginx, if its defaults apply. */
  readonly version: RunningVersion | undefined
  /** True if the input has its container, with the image of ingress-ts. */
  readonly isIngressTs: boolean
  /** The flags and ConfigMap data of the translation, which include the defaults of `version`. */
  readonly effective: { readonly options: IngressOptions; readonly config: { readonly [key: string]: string } }
  readonly unknownSettings: UnknownSettings
  readonly doubtfulIngresses: readonly DoubtfulIngress[]
  /** The namespaces that are simulated as watched, but may not be. */
  readonly namespaceDoubts: ReadonlyMap<string, Doubt>
  /** The workloads that run the controllers of other classes, by `printRef`. */
  readonly otherWorkloads: ReadonlySet<string>
}

/** A ConfigMap key or a `--flag`, with its value. */
export type ControllerSetting = readonly [name: string, value: string]

interface ControllerRequest {
  readonly userOptions: IngressOptions
  readonly isComplete: boolean
  /** Replaces the defaults of the installed version. */
  readonly defaults?: readonly ControllerSetting[]
  /** Whether to allow snippets if the settings for them are unknown. */
  readonly assumesSnippets?: boolean
  /** Selects the controller by the arguments of its container, instead of by its class. */
  readonly args?: IngressOptions
}

const controllerCacheOf = memoizeByIdentity(
  (_: Input): { readonly request: ControllerRequest; readonly controller: InferredController }[] => [],
)

/**
 * Returns the controller that the user's options select. They override the arguments of its container, which override
 * the defaults. The result is cached, so all analyses share one model.
 */
export function inferController(input: Input, request: ControllerRequest): InferredController {
  const cache = controllerCacheOf(input)
  const cached = cache.find((one) => deepEqual(one.request, request))
  if (cached !== undefined) return cached.controller
  const controller = buildController(input, request)
  cache.push({ request: { ...request, userOptions: { ...request.userOptions } }, controller })
  return controller
}

function buildController(input: Input, request: ControllerRequest): InferredController {
  const { userOptions, isComplete } = request
  const known = { input, isComplete }
  const objects = input.objects.filter(isAnalysedKind)
  const classes: readonly IngressClass[] = objects.filter(({ kind }) => kind === 'IngressClass')
  const chosen = request.args && ((one: InstalledController) => one.servesGateways && deepEqual(one.args, request.args))
  const {
    options: inferred,
    ofClass,
    ofOtherClasses,
  } = inferControllerOptions(objects, userOptions, input.snapshot, chosen)
  const [installed, ...peers] = ofClass
  // Unlike the daemon's flag, `ingressClass` here asks for whichever controller serves that class.
  const controllerClass = classes.find(({ metadata }) => metadata?.name === userOptions.ingressClass)?.spec?.controller
  const flags = { ...(installed === undefined && controllerClass !== undefined && { controllerClass }), ...inferred }
  const snapshot = { ...input.snapshot, ingressClasses: effectiveIngressClasses(input, objects, classes, flags) }
  // Files, and a cluster narrowed by `-n` or `-l`, are not required to contain the listeners' Secrets.
  const assumesCertificates = !input.isCluster || input.selected !== undefined
  const options = { ...flags, gateway: { ...offlineGatewayOptions, assumesCertificates, ...flags.gateway } }

  const unknownSettings = findUnknownSettings(known, options, installed?.image)
  const [version] = installed && !request.defaults ? detectRunningVersions('ingress-nginx', [installed.workload]) : []
  const assumed = request.assumesSnippets ? snippetSettings(unknownSettings) : []
  const watched = resolveWatchedNamespaces(
    known,
    options,
    peers.map(({ args }) => ({ ...args, ...withoutUndefined(userOptions) })),
  )
  const { effective, translation } = translateWithDefaults(
    snapshot,
    { ...options, ...watched.options },
    request.defaults ?? [...defaultsOf(version), ...assumed],
  )
  const installation = { installed, isConfigMapKnown: !unknownSettings.configMap }
  return {
    snapshot,
    translation,
    options,
    optionsFromArgs: installed?.args,
    ignoredIngresses: translation.problems.flatMap(({ code, object }) =>
      code === 'CLI_NOT_OURS' ? (snapshot.ingresses.get(object.name, object.namespace) ?? []) : [],
    ),
    version,
    isIngressTs: ingressTsImage.test(installed?.image ?? ''),
    effective,
    unknownSettings,
    doubtfulIngresses: [
      ...findDoubtfulIngresses(known, translation, unknownSettings, watched.doubts),
      ...findRolloutDoubts(input, translation, installation),
    ],
    namespaceDoubts: watched.doubts,
    otherWorkloads: new Set(ofOtherClasses.map(({ workload }) => printObjectRef(workload))),
  }
}

/** Returns the controllers that the input installs. */
export const installedControllers: (input: Input) => readonly InstalledController[] = memoizeByIdentity(
  ({ objects }: Input) => objects.filter(isAnalysedKind).flatMap(readControllers),
)

/** Reports whether two inferred controllers stand for one installation. */
export function isSameInstallation(a: InferredController, b: InferredController): boolean {
  return a === b || (a.optionsFromArgs !== undefined && deepEqual(a.optionsFromArgs, b.optionsFromArgs))
}

const ingressTsImage = /ingress-ts|kubewire/

function findUnknownSettings(
  { input, isComplete }: KnownObjects,
  { configMap, allowsUnsafeSnippets }: IngressOptions,
  image: string | undefined,
): UnknownSettings {
  const hasConfigMap = configMap === '' || configMapNamed(input.snapshot, configMap) !== undefined
  const isIngressTs = image === undefined ? isComplete : ingressTsImage.test(image)
  const isUnknown = !hasConfigMap && !hasAllOfKind(input, isComplete, 'ConfigMap', configMap?.split('/')[0])
  return {
    configMap: isUnknown,
    namedConfigMap: isUnknown && configMap !== undefined,
    program: allowsUnsafeSnippets === undefined && !isIngressTs,
  }
}

function snippetSettings({ configMap, program }: UnknownSettings): readonly ControllerSetting[] {
  return Object.entries({
    ...(configMap && { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }),
    ...(program && { '--allow-unsafe-snippet-directives': 'true' }),
  })
}

/** Returns the settings with which ingress-ts accepts what this version of ingress-nginx accepts. */
function defaultsOf(version: RunningVersion | undefined): readonly ControllerSetting[] {
  if (version === undefined) return []
  // A change with `symptoms` alters the output instead.
  return applicableVersionChanges('ingress-nginx', version, '').flatMap(({ setting, symptoms }) =>
    setting && !symptoms ? [setting] : [],
  )
}

/** Keys and flags that are already set keep their values. */
function translateWithDefaults(
  snapshot: ClusterSnapshot,
  flags: IngressOptions,
  defaults: readonly ControllerSetting[],
): Pick<InferredController, 'effective' | 'translation'> {
  const options = { ...controllerOptionsOfArgs(defaults.map((setting) => setting.join('='))), ...flags }
  const defaultData = defaults.filter(([key]) => !key.startsWith('--'))
  const config = { ...Object.fromEntries(defaultData), ...configMapNamed(snapshot, options.configMap)?.data }
  const effective = { options, config }
  if (defaultData.length === 0) return { effective, translation: translateInput(snapshot, options) }
  const configMap = options.configMap || 'ingress-nginx/ingress-nginx-controller'
  const [namespace = '', name = ''] = configMap.split('/')
  const extended: ConfigMap = { kind: 'ConfigMap', metadata: { name, namespace }, data: config }
  const { configMaps } = snapshotOf([...snapshot.configMaps, extended])
  return { effective, translation: translateInput({ ...snapshot, configMaps }, { ...options, configMap }) }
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
