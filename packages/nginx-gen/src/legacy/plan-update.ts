// Compares two complete states of nginx, and decides whether the change needs nothing, a push of shared memory data, or
// a reload. Deprecated, and kept for library users; ingress-ts uses its incremental pipeline instead.
//
// Lua serves most hosts from a routing table in shared memory. A route needs a reload if the running nginx lacks its
// settings class.
//
// Besides `data`, the contents of shared memory, these fields of a state (`NginxState`) are compared:
//
// - `frame`: identifies the base configuration, which is nginx.conf without its settings classes
// - `rendered`: the settings classes in nginx.conf
// - `classes`: those of them that routes use
// - `routed`: the hosts that are served from the routing table
//
// The routing table (`data.routes`) has these keys, among others:
//
// - `shop.example`: the routes of an Ingress host
// - `Rhttps * shop.example`: the Gateway API routes of one port, listener hostname and route hostname
// - `P1 Rhttps * shop.example`: one part of such an entry, if it is large
// - `S` and a hash: a value that entries share, such as the backends of a Gateway API rule

import type { DynamicData } from '../generate/shared-memory/backends.ts'
import {
  type DataChange,
  isEmptyChange,
  type NginxState,
  settingsClassNamesIn,
} from '../generate/shared-memory/changes.ts'
import { reloadReasons } from '../generate/shared-memory/reload-causes.ts'
import type { Model } from '../read/model/model.ts'
import type { Server } from '../read/model/server.ts'

const maxReasons = 10

const noChange: DataChange = { backends: {}, servers: {}, certificates: {}, routes: {} }

/** The action that brings a running nginx to the wanted state. */
export type UpdatePlan =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'data'; readonly change: DataChange }
  /**
   * After a reload, push all data again: shared dictionaries survive a reload, but are empty after a start. `early` is
   * the part of the change that can be pushed before the reload. It removes nothing, and sends no request to a settings
   * class that the running nginx lacks.
   */
  | { readonly kind: 'reload'; readonly reasons: readonly string[]; readonly early: DataChange }

/**
 * Compares the running state with the wanted one, and returns the action needed.
 *
 * @param running - the last state that nginx accepted; `undefined` before the first start
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function planUpdate(running: NginxState | undefined, wanted: NginxState): UpdatePlan {
  if (running === undefined) return { kind: 'reload', reasons: ['start'], early: noChange }
  const change: DataChange = {
    backends: changedEntries(running.data.backends, wanted.data.backends),
    servers: changedEntries(running.data.servers, wanted.data.servers),
    certificates: changedEntries(running.data.certificates, wanted.data.certificates),
    routes: changedEntries(running.data.routes, wanted.data.routes),
  }
  const classesInRunningConfig = new Set(running.rendered)
  const isNewSettingsClass = (name: string): boolean => !classesInRunningConfig.has(name)
  if (hasBaseConfigChanged(running, wanted) || wanted.classes.some(isNewSettingsClass)) {
    return {
      kind: 'reload',
      reasons: listReloadReasons(running, wanted, isNewSettingsClass),
      early: changeSafeBeforeReload(change, running, wanted, isNewSettingsClass),
    }
  }
  return isEmptyChange(change) ? { kind: 'nothing' } : { kind: 'data', change }
}

/**
 * Returns the running state after the data of `wanted` has been pushed without a reload. The fields that describe
 * nginx.conf stay those of `running`.
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function withDataOf<S extends NginxState>(running: S, wanted: S): S {
  return { ...wanted, text: running.text, frame: running.frame, rendered: running.rendered }
}

/**
 * Returns the running state after a change has been pushed, such as the `early` change of a reload plan.
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function withChange<S extends NginxState>(running: S, change: DataChange): S {
  const { backends, servers, certificates, routes } = running.data
  const data: DynamicData = {
    backends: withEntriesChanged(backends, change.backends),
    servers: withEntriesChanged(servers, change.servers),
    certificates: withEntriesChanged(certificates, change.certificates),
    routes: withEntriesChanged(routes, change.routes),
  }
  return { ...running, data }
}

/** Returns the new text of each added or updated entry, and `null` for each removed one. */
function changedEntries(
  running: { readonly [key: string]: string },
  wanted: { readonly [key: string]: string },
): { readonly [key: string]: string | null } {
  const change: { [key: string]: string | null } = {}
  for (const key of Object.keys(wanted)) {
    const value = wanted[key]
    if (value !== undefined && running[key] !== value) change[key] = value
  }
  for (const key of Object.keys(running)) if (wanted[key] === undefined) change[key] = null
  return change
}

/** Reports whether nginx.conf differs in anything but its settings classes. */
function hasBaseConfigChanged(running: NginxState, wanted: NginxState): boolean {
  return running.frame !== wanted.frame
}

/** Reports whether the state does not serve a host from the routing table. */
function isOutsideRoutingTable({ routed: hostsInTable }: NginxState, { host }: Server): boolean {
  return !hostsInTable.has(host)
}

/**
 * Lists the reasons for a reload. A change to a host in the routing table counts only if the host needs a new settings
 * class.
 */
function listReloadReasons(
  running: NginxState,
  wanted: NginxState,
  isNewSettingsClass: (name: string) => boolean,
): readonly string[] {
  const classReasons = newClassReasons(running, wanted, isNewSettingsClass)
  if (!hasBaseConfigChanged(running, wanted))
    return classReasons.length > 0 ? classReasons : ['settings of routes are new']
  const withOnlyServerBlocks = ({ model }: NginxState): Model => ({
    ...model,
    servers: model.servers.filter(
      (server) => isOutsideRoutingTable(running, server) || isOutsideRoutingTable(wanted, server),
    ),
  })
  const baseConfigReasons = reloadReasons(withOnlyServerBlocks(running), withOnlyServerBlocks(wanted))
  // `reloadReasons` returns up to ten reasons and then the line "and N more", for which the extra 1 leaves room.
  return [...classReasons, ...baseConfigReasons].slice(0, maxReasons + 1)
}

/** Returns a reason for each changed entry of the routing table that uses a new class, up to `maxReasons`. */
function newClassReasons(
  running: NginxState,
  wanted: NginxState,
  isNewSettingsClass: (name: string) => boolean,
): readonly string[] {
  const reasons: string[] = []
  for (const [key, text] of Object.entries(wanted.data.routes)) {
    // The parts of an entry would only repeat its host.
    if (isPartKey(key) || running.data.routes[key] === text) continue
    if (!settingsClassNamesIn(text).some(isNewSettingsClass)) continue
    const host = key.split(' ').at(-1)
    reasons.push(`host ${host} has settings that are new`)
  }
  return reasons.slice(0, maxReasons)
}

/** Reports whether a key names one part of a large entry, as `P1 Rhttps * shop.example` does. */
function isPartKey(key: string): boolean {
  return key.startsWith('P')
}

/**
 * Returns the part of a change that is safe before the reload. It removes nothing, because the old nginx.conf may still
 * refer to those entries.
 */
function changeSafeBeforeReload(
  change: DataChange,
  running: NginxState,
  wanted: NginxState,
  isNewSettingsClass: (name: string) => boolean,
): DataChange {
  // Old routes still use the backend's name, and would reach the Service of the other namespace.
  if (hasBackendChangedNamespace(running, wanted)) return noChange
  const serverBlockHosts = new Set(
    running.model.servers.filter((server) => isOutsideRoutingTable(running, server)).map(({ host }) => host),
  )
  const mustWaitForReload = (key: string, text: string): boolean => {
    // nginx does not read the entry of an Ingress host while that host still has a server block.
    if (serverBlockHosts.has(key)) return false
    return settingsClassNamesIn(text).some(isNewSettingsClass)
  }
  return {
    backends: addedOrUpdatedEntries(change.backends),
    servers: addedOrUpdatedEntries(change.servers),
    certificates: addedOrUpdatedEntries(change.certificates),
    routes: addedOrUpdatedEntries(change.routes, mustWaitForReload),
  }
}

/**
 * Reports whether a backend name now means a Service in another namespace. For example, `a-b-c-80` can mean the Service
 * `a/b-c` or `a-b/c`.
 */
function hasBackendChangedNamespace(running: NginxState, wanted: NginxState): boolean {
  const runningNamespaces = new Map(running.model.backends.map(({ name, service }) => [name, service?.namespace]))
  return wanted.model.backends.some(({ name, service }) => {
    const runningNamespace = runningNamespaces.get(name)
    if (service === undefined || runningNamespace === undefined) return false
    return service.namespace !== runningNamespace
  })
}

/** Returns the added and updated entries, without removals (`null`) and those that `mustWait`. */
function addedOrUpdatedEntries(
  entries: { readonly [key: string]: string | null },
  mustWait: (key: string, text: string) => boolean = () => false,
): { readonly [key: string]: string } {
  const result: { [key: string]: string } = {}
  for (const [key, text] of Object.entries(entries)) if (text !== null && !mustWait(key, text)) result[key] = text
  return result
}

function withEntriesChanged(
  entries: { readonly [key: string]: string },
  change: { readonly [key: string]: string | null },
): { readonly [key: string]: string } {
  if (Object.keys(change).length === 0) return entries
  const all = Object.entries({ ...entries, ...change })
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== null))
}
