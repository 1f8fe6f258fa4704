// Lists the ConfigMaps from which Gateways and routes take their settings, and finds the objects that those settings
// need but the input lacks.

import { type ConfigMap, type KubeObject, type ObjectRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import {
  type Gateway,
  type GatewayRoute,
  type GatewaySnapshot,
  gatewayKindOf,
  type RouteRule,
} from '@kubewire/kube-model/gateway'
import { caReferencesOf } from './referenced-secrets.ts'
import { variablesIn } from './repository-files.ts'

/** Returns the ConfigMaps that the ExtensionRef filters of a rule and of its backends name. */
export function extensionRefsOf({ filters = [], backendRefs = [] }: RouteRule, namespace = ''): readonly ObjectRef[] {
  return [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])].flatMap(({ extensionRef }) =>
    extensionRef?.kind === 'ConfigMap' ? { kind: 'ConfigMap', namespace, name: extensionRef.name } : [],
  )
}

/** Returns the ConfigMap of a Gateway's `parametersRef`, if it has one. */
export function parametersRefsOf({ metadata, spec }: Gateway): readonly ObjectRef[] {
  const { kind, name = '' } = spec?.infrastructure?.parametersRef ?? {}
  return kind === 'ConfigMap' ? [{ kind, namespace: metadata?.namespace ?? '', name }] : []
}

/** Returns the ConfigMaps that configure an object, if it is a Gateway or route. */
export function settingRefsOf(original: KubeObject): readonly ObjectRef[] {
  const kind = gatewayKindOf(original)
  if (kind !== 'Gateway' && kind !== 'HTTPRoute' && kind !== 'GRPCRoute') return []
  const object = withDefaultNamespace(original)
  if (kind === 'Gateway') return parametersRefsOf(object)
  const { rules = [] } = (object as GatewayRoute).spec ?? {}
  return rules.flatMap((rule) => extensionRefsOf(rule, object.metadata?.namespace))
}

/** Returns those of the ConfigMaps that are in the input. */
export function configMapsAt({ configMaps }: GatewaySnapshot, refs: readonly ObjectRef[]): readonly ConfigMap[] {
  return refs.flatMap(({ kind, name, namespace }) => (kind === 'ConfigMap' && configMaps.get(name, namespace)) || [])
}

/** The keys whose value names an object, with its kind. */
const referenceKeys = { 'auth-secret': 'Secret', 'auth-proxy-set-headers': 'ConfigMap' }

/** Returns the objects that the keys of these ConfigMaps name. */
function namedRefsOf(snapshot: GatewaySnapshot, refs: readonly ObjectRef[]): readonly ObjectRef[] {
  return configMapsAt(snapshot, refs).flatMap(({ metadata, data = {} }) =>
    Object.entries(referenceKeys).flatMap(([key, kind]) => {
      const [name, namespace = metadata?.namespace ?? ''] = data[key]?.trim().split('/').reverse() ?? []
      return name ? { kind, namespace, name } : []
    }),
  )
}

/** Reports whether an error quotes an unresolved variable of a Secret that one of these ConfigMaps names. */
export function quotesSecretVariable(error: string, snapshot: GatewaySnapshot, refs: readonly ObjectRef[]): boolean {
  const quoted = variablesIn(error)
  return namedRefsOf(snapshot, refs)
    .flatMap(({ kind, name, namespace }) => (kind === 'Secret' && snapshot.secrets.get(name, namespace)) || [])
    .some(({ data = {} }) =>
      Object.values(data)
        .flatMap(variablesIn)
        .some((variable) => quoted.includes(variable)),
    )
}

/** Returns the first of these ConfigMaps, Secrets and Services, or of the objects that their keys name, that the input lacks. */
export function findMissingReference(snapshot: GatewaySnapshot, refs: readonly ObjectRef[]): ObjectRef | undefined {
  const indexOf = (kind: string) =>
    ({ Secret: snapshot.secrets, Service: snapshot.services })[kind] ?? snapshot.configMaps
  return [...refs, ...namedRefsOf(snapshot, refs)].find(
    ({ kind, name, namespace }) => !indexOf(kind).get(name, namespace),
  )
}

/** Returns the CAs of a Gateway or BackendTLSPolicy. */
export function caRefsOf(object: KubeObject): readonly ObjectRef[] {
  return caReferencesOf(object).map(({ kind = 'ConfigMap', name, namespace = refOf(object).namespace ?? '' }) => ({
    kind,
    namespace,
    name,
  }))
}

/** Returns an object that a Gateway's parameters or client validation need, but that the input lacks. */
export function findMissingGatewayReference(snapshot: GatewaySnapshot, gateway: Gateway): ObjectRef | undefined {
  const { parametersRef } = snapshot.gatewayClasses?.get(gateway.spec?.gatewayClassName ?? '')?.spec ?? {}
  const ofClass = parametersRef ? [{ ...parametersRef, kind: 'ConfigMap' }] : []
  return findMissingReference(snapshot, [...ofClass, ...parametersRefsOf(gateway), ...caRefsOf(gateway)])
}
