// Finds the Ingresses and routes that the real controller may treat differently, because the input lacks one of its settings.

import {
  type Ingress,
  matchesSelector,
  type ObjectRef,
  type Problem,
  parseSelector,
  printRef,
  refOf,
} from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import type { Translation } from '@kubewire/nginx-gen'
import type { Decision } from '@kubewire/nginx-gen/internal'
import { hasAllOfKind } from '../input/completeness.ts'
import { gatewayRoutesOf } from '../input/gateway-input.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Doubt, KnownObjects } from './doubt.ts'
import { missingObject, missingSetting } from './doubt-reason.ts'

export interface DoubtfulIngress {
  readonly ingress: Ingress
  readonly doubt: Doubt
  /** Selects the doubtful requests. By default, they are all that the Ingress may affect. */
  readonly appliesTo?: (decision: Decision) => boolean
}

/** The parts of a controller's installation that the input does not show. */
export interface UnknownSettings {
  readonly configMap: boolean
  /** True if, in addition, a flag shows that there is a ConfigMap. */
  readonly namedConfigMap: boolean
  /** Whether it is ingress-nginx, which accepts any directive in a snippet, or ingress-ts. */
  readonly program: boolean
}

/** Returns a doubt if an unknown setting would remove the problem. */
export function settingDoubt(unknown: UnknownSettings, problem: Problem): Doubt | undefined {
  const { object, path: field, message, needsSetting, reason, effect } = problem
  const isSnippet = field.endsWith('-snippet"]')
  const action = effect === 'denies' ? 'denies the requests for' : 'rejects'
  const what = `the controller ${action} ${printRef(object)}`
  const cause = { object, field, message }
  if (reason === 'UnsafeDirective' && unknown.program)
    return {
      ...cause,
      what: `${what} only if it is ingress-ts without --allow-unsafe-snippet-directives`,
      reason: missingSetting({ name: 'flag', flag: 'allow-unsafe-snippet-directives', value: 'true' }),
      fix: "add the controller's workload to the input",
    }
  const needing = (keys: readonly string[]): Pick<Doubt, 'reason' | 'fix'> => ({
    reason: missingObject({ kind: 'ConfigMap' }, { name: 'configMap', keys }),
    fix: "add the controller's ConfigMap to the input",
  })
  if (isSnippet && effect === 'ignored' && unknown.namedConfigMap)
    return {
      ...cause,
      what: `the controller ignores a snippet of ${printRef(object)} without allow-snippet-annotations`,
      ...needing(['allow-snippet-annotations']),
    }
  if (needsSetting === undefined || !unknown.configMap) return undefined
  const keys = isSnippet ? ['allow-snippet-annotations', needsSetting] : [needsSetting]
  return { ...cause, what: `${what} under its default settings (${keys.join(' and ')})`, ...needing(keys) }
}

/** Returns the Ingresses that only unknown settings reject or deny, and those of doubtful namespaces. */
export function findDoubtfulIngresses(
  { input }: KnownObjects,
  { accepted, refused, problems }: Translation,
  unknown: UnknownSettings,
  namespaceDoubts: WatchedNamespaces['doubts'],
): readonly DoubtfulIngress[] {
  const certainRejections = problems.filter((one) => one.effect === 'rejects' && !settingDoubt(unknown, one))
  const certainlyRejected = new Set(certainRejections.map(({ object }) => printRef(object)))
  return [
    ...[...accepted, ...refused].map((object) => ({ object, doubt: namespaceDoubts.get(object.namespace ?? '') })),
    ...problems.map((problem) => ({ object: problem.object, doubt: settingDoubt(unknown, problem) })),
  ].flatMap(({ object, doubt }) => {
    if (doubt === undefined || object.kind !== 'Ingress' || certainlyRejected.has(printRef(object))) return []
    const ingress = input.snapshot.ingresses.get(object.name, object.namespace)
    return ingress ? { ingress, doubt: { object, ...doubt } } : []
  })
}

/** Doubts each of the Gateway API objects that serve a connection, if its namespace may not be watched. */
export function watchDoubts(
  namespaceDoubts: WatchedNamespaces['doubts'],
  objects: readonly ObjectRef[],
): readonly Doubt[] {
  return objects.flatMap((object) => {
    const doubt = namespaceDoubts.get(object.namespace ?? '')
    return doubt ? { object, ...doubt } : []
  })
}

interface WatchedNamespaces {
  /** Makes the controller watch the doubtful namespaces too, so that `diff` and `lint` see their objects. */
  readonly options: IngressOptions
  readonly doubts: ReadonlyMap<string, Doubt>
}

const nameLabel = 'kubernetes.io/metadata.name'

/** @param peers - the flags of the other controllers of the same class, which may divide the namespaces among them */
export function resolveWatchedNamespaces(
  known: KnownObjects,
  flags: IngressOptions,
  peers: readonly IngressOptions[],
): WatchedNamespaces {
  const doubts = new Map<string, Doubt>()
  const unwatched: string[] = []
  const snapshot: GatewaySnapshot = known.input.snapshot
  const { ingresses, gateways = [], listenerSets = [] } = snapshot
  const objects = [...ingresses, ...gateways, ...listenerSets, ...gatewayRoutesOf(snapshot)]
  for (const name of new Set(objects.map((one) => refOf(one).namespace ?? ''))) {
    const isWatched = watches(known, flags, name)
    if (isWatched === true) continue
    if (isWatched !== false) doubts.set(name, isWatched)
    else if (peers.every((peer) => watches(known, peer, name) === false)) unwatched.push(name)
    else
      doubts.set(name, {
        what: `another controller of the same class watches namespace ${name}`,
        reason: missingSetting({ name: 'flag', flag: 'watch-namespace', value: name }),
      })
  }
  const watchNamespaceSelector = unwatched.length > 0 ? `${nameLabel} notin (${unwatched.join()})` : ''
  return { doubts, options: doubts.size > 0 ? { watchNamespace: '', watchNamespaceSelector } : {} }
}

function watches(
  { input, isComplete }: KnownObjects,
  { watchNamespace, watchNamespaceSelector }: IngressOptions,
  name: string,
): boolean | Doubt {
  const value = watchNamespace || watchNamespaceSelector
  if (!value) return true
  const flag = watchNamespace ? 'watch-namespace' : 'watch-namespace-selector'
  const what = `it is not known whether --${flag}=${value} includes namespace ${name}`
  if (value.includes('$')) return { what, reason: missingSetting({ name: 'flag', flag, value: 'VALUE' }) }
  if (watchNamespace) return watchNamespace === name
  const selector = parseSelector(value) ?? []
  const namespace = input.objects.findLast(({ kind, metadata }) => kind === 'Namespace' && metadata?.name === name)
  const hasLabels = namespace !== undefined || hasAllOfKind(input, isComplete, 'Namespace')
  const decidable = selector.filter(({ key }) => hasLabels || key === nameLabel)
  if (!matchesSelector(decidable, { ...namespace?.metadata?.labels, [nameLabel]: name })) return false
  const reason = missingObject({ kind: 'Namespace', name }, { name: 'complete' })
  return decidable.length === selector.length || { what, reason, fix: `add Namespace ${name} to the input` }
}
