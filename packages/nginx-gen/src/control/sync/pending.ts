// Computes what the controller has not yet pushed to nginx's shared memory, and why the rest needs a reload.
//
// The pipeline translates the cluster's objects into key-value tables (see ../graph/graph.ts). To *commit* a value is
// to record it as delivered, and a table's `uncommittedChanges()` lists the entries that differ from their committed
// value. Here, only `preparePreReloadChange` commits values.
//
// The keys of the routing table, `sharedDictData.routes`, have these forms (see generate/routing/gateway-entries/gateway-keys.ts):
//
// - `shop.example`: an Ingress host. `_` is the catch-all host.
// - `Rhttp *.example shop.example`: Gateway API rules, by scheme or port, listener hostname and route hostname.
// - `P3 Rhttp *.example shop.example`: part 3 of such an entry, if it is large enough to be split.
// - `S` and a hash: a value that several routes share.
// - Another capital first: other Gateway API data, such as the listener `Lhttp *.example`.

import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import { type DataChange, settingsClassNamesIn } from '../../generate/shared-memory/changes.ts'
import { type ReloadCause, reloadCauses } from '../../generate/shared-memory/reload-causes.ts'
import { backendLabel } from '../../read/model/backend.ts'
import { defaultCertificateId } from '../../read/model/tls.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { PipelineOutputs } from '../pipeline/outputs.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { LoadedConfig } from './sync-machine-types.ts'
import type { AcceptedChanges } from './sync-port.ts'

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
function mapDataTables<T>(
  { sharedDictData }: PipelineOutputs,
  entriesOf: (table: PipelineTable<string>) => Iterable<readonly [string, T]>,
): { [K in keyof DynamicData]: Record<string, T> } {
  return {
    backends: Object.fromEntries(entriesOf(sharedDictData.backends)),
    servers: Object.fromEntries(entriesOf(sharedDictData.servers)),
    certificates: Object.fromEntries(entriesOf(sharedDictData.certificates)),
    routes: Object.fromEntries(entriesOf(sharedDictData.routes)),
  }
}

/** Returns all data for nginx's shared memory, whether or not it has changed. */
export function allDynamicData(outputs: PipelineOutputs): { [K in keyof DynamicData]: Record<string, string> } {
  return mapDataTables(outputs, (table) => table.entries())
}

/** Returns the data that has changed since the last push, with `null` for a removed key. */
export function unpushedDataChange(outputs: PipelineOutputs): DataChange {
  return mapDataTables(outputs, (table) => table.uncommittedChanges().map(([key, text]) => [key, text ?? null]))
}

/**
 * Returns the part of the pending change that can be pushed before a reload. It omits:
 *
 * - routes that need a settings class (a named location shared by routes with equal settings) that is not among the
 *   `loadedSettingsClasses`;
 * - entries that refer to a file that is not written yet, or to one of the `reassignedBackends`;
 * - removals of anything that the running configuration may still use.
 *
 * As a side effect, it commits the new entries of `outputs.backends`.
 */
export function preparePreReloadChange(
  { outputs, gateway }: Pipeline,
  loadedSettingsClasses: ReadonlySet<string>,
): DataChange {
  // This push may deliver the new backends to nginx. Commit them now, so that a later call notices if one of their
  // names has moved to a Service in another namespace.
  outputs.backends.commitValues(addedEntries(outputs.backends))
  // An entry is JSON text, so it refers to a backend or a file if it contains that name.
  const reassigned = reassignedBackends(outputs).map((name) => JSON.stringify(backendLabel(name)))
  const unavailableNames = [...reassigned, ...addedEntries(outputs.files).map(([name]) => name)]
  const isServableBeforeReload = (text: string): boolean =>
    settingsClassNamesIn(text).every((name) => loadedSettingsClasses.has(name)) &&
    !unavailableNames.some((name) => text.includes(name))
  // Remove a route entry early only if its host is really gone. An entry also disappears when its host moves to a
  // server block, or when a large entry is split into different parts. Those removals must wait for the reload.
  const isHostRemoved = (key: string): boolean => {
    if (isGatewayRulesKey(key)) return gateway.hostnames.get(hostnameOf(key)) === undefined
    return isNamedIngressHostKey(key) && outputs.ingressByHost.get(key) === undefined
  }
  return mapDataTables(outputs, (table) => {
    const entries: (readonly [string, string | null])[] = []
    for (const [key, text] of table.uncommittedChanges()) {
      const isRemoval = text === undefined
      const mayPush = isRemoval
        ? table === outputs.sharedDictData.routes && isHostRemoved(key)
        : isServableBeforeReload(text)
      if (mayPush) entries.push([key, text ?? null])
    }
    return entries
  })
}

/**
 * Returns the backend names that now refer to a Service in another namespace: `a-b-c-80` can mean `a/b-c` or `a-b/c`.
 * Such a backend must not be pushed while old routes still use the name.
 */
function reassignedBackends({ backends }: PipelineOutputs): readonly string[] {
  return backends.uncommittedChanges().flatMap(([name, backend]) => {
    const before = backends.committed(name)?.service
    const after = backend?.service
    if (before === undefined || after === undefined) return []
    return after.namespace === before.namespace ? [] : name
  })
}

/** Returns the entries whose key had no value at its last commit. */
export function addedEntries<V>(table: PipelineTable<V>): readonly (readonly [string, V])[] {
  const entries: (readonly [string, V])[] = []
  for (const [key, value] of table.uncommittedChanges())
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
  const hosts = outputs.sharedDictData.routes
    .uncommittedChanges()
    .filter(([key]) => !isSharedValueOrPartKey(key))
    .filter(([, text = '']) => settingsClassNamesIn(text).some((name) => !loaded.settingsClasses.has(name)))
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
export function changedCertificates({ outputs, settings }: Pipeline): AcceptedChanges['certificates'] {
  // `sharedDictData.servers` maps a host to the id of its certificate. A removed host has no id, and is skipped.
  return outputs.sharedDictData.servers.uncommittedChanges().flatMap(([key, id = '']) => {
    const certificate =
      id === defaultCertificateId ? settings.baseModel.tls.defaultCertificate : outputs.certificates.get(id)
    return certificate === undefined ? [] : [[hostnameOf(key), certificate]]
  })
}
