// Lists the installations of ingress-nginx and ingress-ts that serve an Ingress, whether rendered or not. Only one is
// simulated, but a client may use any.

import { deepEqual, type Ingress, type IngressClass, refOf, type Service, snapshotOf } from '@kubewire/kube-model'
import { classOf, podTemplateOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import {
  type AddressRules,
  addressRulesOf,
  configMapNamed,
  defaultControllerOptions,
  ownClass,
} from '@kubewire/nginx-gen/internal'
import { printObjectRef } from '../input/environments.ts'
import { type IngressOptions, optionsOfControllerFlags, translateInput } from '../input/ingress-input.ts'
import type { Input, InternalInput, UnrenderedController } from '../input/input.ts'
import { type InferredController, installedControllers } from './controllers.ts'

type Config = { readonly [key: string]: string }

/** A controller's workload, or a release of its chart. */
export interface Installation {
  /** The workload or release, as `Kind namespace/name`. */
  readonly name: string
  readonly options: IngressOptions
  readonly services: readonly Service[]
  /** The data of its ConfigMap. A release has only the keys about the client's address. */
  readonly config: Config
  /** Set if it is not rendered. */
  readonly release?: UnrenderedController
}

/** Returns the releases of the two ingress charts that are not rendered, but whose values could be read. */
const unrenderedInstallations = memoizeByIdentity((input: InternalInput): readonly Installation[] =>
  (input.skipped ?? []).flatMap(({ name, controller: release }) => {
    if (release === undefined || release === 'unreadable') return []
    const { flags, services, config } = release
    return { name, options: optionsOfControllerFlags(flags), services, config, release }
  }),
)

/** Workloads with equal arguments, such as a Deployment and its Pods, are one installation. */
const renderedInstallations = memoizeByIdentity((input: Input): readonly Installation[] =>
  installedControllers(input)
    .filter(({ args }, index, all) => all.findIndex((one) => deepEqual(one.args, args)) === index)
    .map(({ workload, args }) => {
      const { namespace = 'default' } = workload.metadata ?? {}
      const labels = podTemplateOf(workload)?.metadata?.labels ?? {}
      const selects = ({ spec }: Service): boolean => {
        const selector = Object.entries(spec?.selector ?? {})
        return selector.length > 0 && selector.every(([key, value]) => labels[key] === value)
      }
      return {
        name: printObjectRef(workload),
        options: args,
        services: [...input.snapshot.services].filter((one) => refOf(one).namespace === namespace && selects(one)),
        config: configMapNamed(input.snapshot, args.configMap)?.data ?? {},
      }
    }),
)

const classesOf = memoizeByIdentity((input: Input): readonly IngressClass[] => [
  ...unrenderedInstallations(input).flatMap(({ release, options: { controllerClass: controller = '' } }) =>
    (release?.classNames ?? []).map((name) => ({ kind: 'IngressClass', metadata: { name }, spec: { controller } })),
  ),
  ...input.objects.filter(({ kind }) => kind === 'IngressClass'),
])

/** Applies the daemon's class rule. A namespace selector is taken to match. */
function serves(
  input: Input,
  { options, release }: Installation,
  ingresses: readonly Ingress[],
  assumedClasses: Iterable<IngressClass> = [],
): boolean {
  const isOwn = ownClass(snapshotOf([...assumedClasses, ...classesOf(input)]), {
    ...defaultControllerOptions,
    ...options,
  })
  const { watchNamespace } = options
  return ingresses.some(
    (ingress) =>
      (isOwn(ingress) || (release?.isDefaultClass && classOf(ingress) === undefined)) &&
      (!watchNamespace || watchNamespace.includes('$') || watchNamespace === refOf(ingress).namespace),
  )
}

/** Returns the unrendered releases that serve any of the Ingresses. */
export function releasesServing(input: Input, ingresses: readonly Ingress[]): readonly Installation[] {
  return unrenderedInstallations(input).filter((one) => serves(input, one, ingresses))
}

/** Returns the unrendered releases that serve Gateways at their own address. */
export function releasesSharingGateways(input: Input): readonly Installation[] {
  return unrenderedInstallations(input).filter(({ release }) => release?.sharesGateways)
}

/**
 * Returns the installations that serve any of the Ingresses besides the workload of `controller`. Without Ingresses, they
 * are those that serve Gateways at their own address.
 */
export function otherInstallations(
  input: Input,
  { optionsFromArgs, snapshot }: InferredController,
  ingresses: readonly Ingress[],
): readonly Installation[] {
  if (optionsFromArgs === undefined) return []
  const rendered = renderedInstallations(input).filter(
    (one) => !deepEqual(one.options, optionsFromArgs) && serves(input, one, ingresses, snapshot.ingressClasses),
  )
  // A release whose output is in the files, as a copy, is not a second installation.
  const isCopied = ({ services }: Installation): boolean =>
    services.some(({ metadata }) => input.snapshot.services.get(metadata?.name ?? '', metadata?.namespace))
  const releases = ingresses.length > 0 ? releasesServing(input, ingresses) : releasesSharingGateways(input)
  return [...rendered, ...releases.filter((one) => !isCopied(one))]
}

const noOverrides: Config = {}

const cachedAddressRules = memoizeByIdentity((config: Config) =>
  memoizeByIdentity((overrides: Config) => {
    const metadata = { namespace: 'default', name: 'settings' }
    const snapshot = snapshotOf([{ kind: 'ConfigMap', metadata, data: { ...config, ...overrides } }])
    return addressRulesOf(translateInput(snapshot, { configMap: 'default/settings' }).value, undefined)
  }),
)

/** Returns how an installation learns the client's address. The keys of `overrides` take precedence over its own. */
export function addressRulesOfInstallation({ config }: Installation, overrides: Config = noOverrides): AddressRules {
  return cachedAddressRules(config)(overrides)
}
