// Compares two complete states of nginx, and decides whether the change needs nothing, a push of shared memory data, or
// a reload. Deprecated, and kept for library users; ingress-ts uses its incremental pipeline instead.
//
// Lua serves most hosts from a routing table in shared memory. Routes with equal settings share one named location in
// nginx.conf, called a *settings class*, so a route needs a reload if the running nginx lacks its class.

import type { DynamicData } from '../generate/shared-memory/backends.ts'
import {
  classesIn,
  type DataChange,
  isEmptyChange,
  type NginxState,
  reloadReasons,
} from '../generate/shared-memory/changes.ts'
import type { Backend } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import type { Server } from '../read/model/server.ts'

const maxReasons = 10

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
  // `rendered` lists the settings classes in nginx.conf, and `classes` those that routes use. `frame` identifies the
  // rest of nginx.conf. `routed` has the hosts that Lua serves from the routing table in shared memory.
  const runningClasses = new Set(running.rendered)
  const isNewClass = (name: string): boolean => !runningClasses.has(name)
  if (running.frame !== wanted.frame || wanted.classes.some(isNewClass)) {
    return {
      kind: 'reload',
      reasons: reasonsOf(running, wanted, isNewClass),
      early: earlyChange(change, isNewClass, running, wanted),
    }
  }
  return isEmptyChange(change) ? { kind: 'nothing' } : { kind: 'data', change }
}

/**
 * Returns the running state after the data of `wanted` has been pushed without a reload. The text of nginx.conf stays
 * that of `running`.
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

const noChange: DataChange = { backends: {}, servers: {}, certificates: {}, routes: {} }

// Returns the part of a change that is safe before the reload. It removes nothing, because the old nginx.conf may still
// refer to those entries.
function earlyChange(
  change: DataChange,
  isNewClass: (name: string) => boolean,
  { model: before, routed: routingTableHosts }: NginxState,
  { model: after }: NginxState,
): DataChange {
  // The backend name `a-b-c-80` can mean the Service `a/b-c` or `a-b/c`. If a name has moved to another namespace, push
  // nothing early, because old routes still use it.
  const namespaces = new Map(before.backends.map(({ name, service }) => [name, service?.namespace]))
  const hasChangedNamespace = ({ name, service }: Backend): boolean => {
    const oldNamespace = namespaces.get(name)
    if (service === undefined || oldNamespace === undefined) return false
    return service.namespace !== oldNamespace
  }
  if (after.backends.some(hasChangedNamespace)) return noChange
  // A host that still has a server block does not read its route until the reload. Its route can therefore be pushed
  // now, even if it needs a new class.
  const serverBlockHosts = new Set(
    before.servers.map(({ host }) => host).filter((host) => !routingTableHosts.has(host)),
  )
  const needsNewClass = (text: string, host: string): boolean =>
    !serverBlockHosts.has(host) && classesIn(text).some(isNewClass)
  return {
    backends: additions(change.backends),
    servers: additions(change.servers),
    certificates: additions(change.certificates),
    routes: additions(change.routes, needsNewClass),
  }
}

/** Returns the added and updated entries, without removals (`null`) and those that `mustWait`. */
function additions(
  entries: { readonly [key: string]: string | null },
  mustWait: (text: string, key: string) => boolean = () => false,
): { readonly [key: string]: string } {
  const result: { [key: string]: string } = {}
  for (const [key, text] of Object.entries(entries)) if (text !== null && !mustWait(text, key)) result[key] = text
  return result
}

function withEntriesChanged(
  before: { readonly [key: string]: string },
  change: { readonly [key: string]: string | null },
): { readonly [key: string]: string } {
  if (Object.keys(change).length === 0) return before
  const all = Object.entries({ ...before, ...change })
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== null))
}

// Lists the reasons for a reload. A change to a host in the routing table counts only if the host needs a new settings
// class.
function reasonsOf(running: NginxState, wanted: NginxState, isNewClass: (name: string) => boolean): readonly string[] {
  const hasServerBlock = ({ host }: Server): boolean => !running.routed.has(host) || !wanted.routed.has(host)
  const withOnlyServerBlocks = (state: NginxState): Model => ({
    ...state.model,
    servers: state.model.servers.filter(hasServerBlock),
  })
  const changedRoutes = Object.entries(wanted.data.routes).filter(([key, text]) => running.data.routes[key] !== text)
  const hostReasons = changedRoutes
    // A large entry is split into parts with the keys `P1 KEY`, `P2 KEY` and so on. Skip them, so that the host is
    // listed only once.
    .filter(([key, text]) => !key.startsWith('P') && classesIn(text).some(isNewClass))
    .slice(0, maxReasons)
    // The last word of a key is its host.
    .map(([key]) => `host ${key.split(' ').at(-1)} has settings that are new`)
  if (running.frame === wanted.frame) return hostReasons.length > 0 ? hostReasons : ['settings of routes are new']
  return [...hostReasons, ...reloadReasons(withOnlyServerBlocks(running), withOnlyServerBlocks(wanted))].slice(
    0,
    maxReasons + 1,
  )
}

function changedEntries(
  before: { readonly [key: string]: string },
  after: { readonly [key: string]: string },
): { readonly [key: string]: string | null } {
  const change: { [key: string]: string | null } = {}
  for (const key of Object.keys(after)) {
    const value = after[key]
    if (value !== undefined && before[key] !== value) change[key] = value
  }
  for (const key of Object.keys(before)) if (after[key] === undefined) change[key] = null
  return change
}
