// Computes what the controller has not yet pushed to nginx's shared memory, or reported in statuses and Events.
//
// The pipeline translates the cluster's objects into key-value tables (see ../graph/graph.ts). To *commit* a value is
// to record it as delivered, and a table's `changes()` lists the entries that differ from their committed value. Here,
// only `earlyChange` and the function that `checkpoint` returns commit values.
//
// The keys of the routing table, `data.routes`, have these forms (see generate/routing/gateway-entry.ts):
//
// - `shop.example`: an Ingress host. `_` is the catch-all host.
// - `Rhttp *.example shop.example`: Gateway API rules, by scheme or port, listener hostname and route hostname.
// - `P3 Rhttp *.example shop.example`: part 3 of such an entry, if it is large enough to be split.
// - `S` and a hash: a value that several routes share.
// - Another capital first: other Gateway API data, such as the listener `Lhttp *.example`.

import type { Ingress } from '@kubewire/kube-model'
import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import { classesIn, type DataChange, type ReloadCause, reloadCauses } from '../../generate/shared-memory/changes.ts'
import { backendLabel } from '../../read/model/backend.ts'
import { defaultCertificateId } from '../../read/model/tls.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { Outputs } from '../pipeline/outputs.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import type { LoadedConfig } from './sync-machine.ts'
import type { Accepted } from './sync-port.ts'

const isGatewayRulesKey = (key: string): boolean => key.startsWith('R')
const isNamedIngressHostKey = (key: string): boolean => !/^[A-Z_]/.test(key)
const isSharedValueOrPartKey = (key: string): boolean => /^[SP]/.test(key)
/** Returns the hostname in a key, which is its last word. */
const hostnameOf = (key: string): string => key.slice(key.lastIndexOf(' ') + 1)

/** The maximum number of hosts that are logged as reasons for one reload. */
const maxLoggedHosts = 10

/**
 * Applies a function to each of the four tables of shared-memory data, and returns its entries as one object for each
 * table.
 */
function byKind<T>(
  { data }: Outputs,
  entriesOf: (table: PipelineTable<string>) => Iterable<readonly [string, T]>,
): { [K in keyof DynamicData]: Record<string, T> } {
  return {
    backends: Object.fromEntries(entriesOf(data.backends)),
    servers: Object.fromEntries(entriesOf(data.servers)),
    certificates: Object.fromEntries(entriesOf(data.certificates)),
    routes: Object.fromEntries(entriesOf(data.routes)),
  }
}

/** Returns all data for nginx's shared memory, whether or not it has changed. */
export function wholeData(outputs: Outputs): { [K in keyof DynamicData]: Record<string, string> } {
  return byKind(outputs, (table) => table.entries())
}

/** Returns the data that has changed since the last push, with `null` for a removed key. */
export function pendingChange(outputs: Outputs): DataChange {
  return byKind(outputs, (table) => table.changes().map(([key, text]) => [key, text ?? null]))
}

/**
 * Returns the part of the pending change that can be pushed before a reload. It omits:
 *
 * - routes that need a settings class (a named location shared by routes with equal settings) that is not among the
 *   `classes` that nginx has loaded;
 * - entries that refer to a file that is not written yet, or to one of the `reassignedBackends`;
 * - removals of anything that the running configuration may still use.
 *
 * As a side effect, it commits the new entries of `outputs.backends`.
 */
export function earlyChange({ outputs, gateway }: Pipeline, classes: ReadonlySet<string>): DataChange {
  // This push may deliver the new backends to nginx. Commit them now, so that a later call notices if one of their
  // names has moved to a Service in another namespace.
  outputs.backends.commitValues(added(outputs.backends))
  // An entry is JSON text, so it refers to a backend or a file if it contains that name.
  const reassigned = reassignedBackends(outputs).map((name) => JSON.stringify(backendLabel(name)))
  const unavailableNames = [...reassigned, ...added(outputs.files).map(([name]) => name)]
  const isReady = (text: string): boolean =>
    classesIn(text).every((name) => classes.has(name)) && !unavailableNames.some((name) => text.includes(name))
  // Remove a route entry early only if its host is really gone. An entry also disappears when its host moves to a
  // server block, or when a large entry is split into different parts. Those removals must wait for the reload.
  const isGone = (key: string): boolean => {
    if (isGatewayRulesKey(key)) return gateway.hostnames.get(hostnameOf(key)) === undefined
    return isNamedIngressHostKey(key) && outputs.hosts.get(key) === undefined
  }
  return byKind(outputs, (table) => {
    const entries: (readonly [string, string | null])[] = []
    for (const [key, text] of table.changes()) {
      const isRemoval = text === undefined
      const mayPush = isRemoval ? table === outputs.data.routes && isGone(key) : isReady(text)
      if (mayPush) entries.push([key, text ?? null])
    }
    return entries
  })
}

/**
 * Returns the backend names that now refer to a Service in another namespace: `a-b-c-80` can mean `a/b-c` or `a-b/c`.
 * Such a backend must not be pushed while old routes still use the name.
 */
function reassignedBackends({ backends }: Outputs): readonly string[] {
  return backends.changes().flatMap(([name, backend]) => {
    const before = backends.committed(name)?.service
    const after = backend?.service
    if (before === undefined || after === undefined) return []
    return after.namespace === before.namespace ? [] : name
  })
}

/** Returns the entries whose key had no value at its last commit. */
export function added<V>(table: PipelineTable<V>): readonly (readonly [string, V])[] {
  const entries: (readonly [string, V])[] = []
  for (const [key, value] of table.changes())
    if (value !== undefined && table.committed(key) === undefined) entries.push([key, value])
  return entries
}

/**
 * Returns the reasons for a reload, for the log: the hosts that need a settings class that nginx has not `loaded`, and
 * the changes since `before` in the base configuration, which is the rest of nginx.conf.
 */
export function reasonsToReload(
  { outputs, baseConfig }: Pipeline,
  loaded: LoadedConfig,
  before: WantedBaseConfig,
): readonly ReloadCause[] {
  const hosts = outputs.data.routes
    .changes()
    .filter(([key]) => !isSharedValueOrPartKey(key))
    .filter(([, text = '']) => classesIn(text).some((name) => !loaded.classes.has(name)))
    .map(([key]): ReloadCause => ({ kind: 'host', text: `host ${hostnameOf(key)} has settings that are new` }))
    .slice(0, maxLoggedHosts)
  if (baseConfig.id === before.id)
    return hosts.length > 0 ? hosts : [{ kind: 'other', text: 'settings of routes are new' }]

  // The hosts in the routing table have no server block, and are covered by `hosts` above.
  const withOnlyServerBlocks = ({ model, routingTableHosts }: WantedBaseConfig): typeof model => ({
    ...model,
    servers: model.servers.filter(({ host }) => !routingTableHosts.has(host)),
  })
  const baseConfigCauses = reloadCauses(withOnlyServerBlocks(before), withOnlyServerBlocks(baseConfig))
  // Leave room for at least one cause in the base configuration.
  return [...hosts, ...baseConfigCauses].slice(0, maxLoggedHosts + 1)
}

/** Returns the hosts whose certificate changes with the pending data, each with its new certificate. */
export function newCertificates({ outputs, settings }: Pipeline): Accepted['certificates'] {
  // `data.servers` maps a host to the id of its certificate. A removed host has no id, and is skipped.
  return outputs.data.servers.changes().flatMap(([key, id = '']) => {
    const certificate =
      id === defaultCertificateId ? settings.model.tls.defaultCertificate : outputs.certificates.get(id)
    return certificate === undefined ? [] : [[hostnameOf(key), certificate]]
  })
}

/**
 * Captures the pipeline's current state, and returns a function to call once nginx serves that state, even if the
 * pipeline has changed since. That function:
 *
 * - records the captured Ingresses and settings as the last good versions, the fallback if later ones are rejected;
 * - commits the captured changes;
 * - returns the changed Ingresses and routes and the new problems (`Accepted`), for statuses, Events and metrics.
 */
export function checkpoint(pipeline: Pipeline): () => Omit<Accepted, 'certificates'> {
  const { outputs, quarantine, gateway, settings } = pipeline
  const { lastGood } = quarantine
  const tables = [
    outputs.served,
    outputs.problems,
    outputs.backends,
    ...pipeline.statusTables(),
  ] as PipelineTable<unknown>[]
  const captured = tables.map((table) => ({ table, changes: table.changes() }))
  // `outputs.served` has each Ingress that is served, in its current or its last good version.
  const served = outputs.served.changes()
  const accepted = {
    problems: added(outputs.problems).map(([, problem]) => problem),
    routes: gateway.routes.changes().map(([key]) => key),
    haveGatewaysChanged:
      gateway.gateways.changes().length + gateway.policies.changes().length > 0 || pipeline.hasNewBaseConfig(),
  }
  return () => {
    const ingresses: Ingress[] = []
    for (const [key, entry] of served) {
      if (entry === undefined) {
        lastGood.ingresses.delete(key)
        continue
      }
      const { ingress } = entry
      const before = lastGood.ingresses.get(key)
      lastGood.ingresses.set(key, ingress)
      const isUnchanged = before?.metadata?.uid === ingress.metadata?.uid && isSameIngress(before ?? {}, ingress)
      if (!isUnchanged) ingresses.push(ingress)
    }
    lastGood.settings = settings.texts
    lastGood.extension = settings.extension
    for (const { table, changes } of captured) table.commitValues(changes)
    return { ...accepted, ingresses }
  }
}
