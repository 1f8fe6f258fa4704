// Finds the changes to access checks that nginx has not applied yet, so that access-guard.ts can deny the affected
// paths.
//
// The pipeline translates cluster objects into nginx's configuration. This file reads two of its output tables:
// `servers` has the hosts of Ingresses, and `routeAttachments` has each Gateway API route on each of its listeners and
// hostnames. For each key, a table has a current value, which nginx should apply, and a *committed* value, which nginx
// does apply. `uncommittedChanges()` lists the keys for which the two differ, with their current values.
//
// A path *gains* a protection (`addsProtection`) if, for example, its Ingress gets `auth-url`. Only such paths are
// denied. In this file, `running` is what nginx has loaded, and `wanted` is what the cluster asks for.

import { type ObjectRef, objectKey, printRef } from '@kubewire/kube-model'
import { parseRulesEntry } from '../../generate/routing/gateway-entries/gateway-entry-json.ts'
import { aliasPatterns } from '../../read/claims/name-pattern.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import {
  buildHostDenialIndex,
  buildRouteDenialIndex,
  type DenialIndex,
  type DeniedPaths,
} from '../access/denied-paths.ts'
import { compareHostAccess } from '../access/host-changes.ts'
import { createAnnotationTest, type HasAnnotation, type SettingsPair } from '../access/inherited-checks.ts'
import { type AccessChange, addsProtection } from '../access/path-access.ts'
import { compareRouteAccess } from '../access/route-changes.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { asRouteTable } from '../pipeline/session-rules.ts'

/** An Ingress or route with a change to its access checks that nginx has not applied. */
export interface PendingAccessObject {
  readonly object: ObjectRef
  /** Whether one of its paths has gained a protection, rather than only had one edited. */
  readonly hasNewAccessCheck: boolean
}

/**
 * Returns the objects whose access checks are waiting for a reload, and the paths to deny until then. `denied` is
 * `undefined` if there are no such paths.
 */
export function findAccessAwaitingReload(
  pipeline: Pipeline,
  running: WantedBaseConfig,
): { readonly objects: readonly PendingAccessObject[]; readonly denied: DeniedPaths | undefined } {
  const settings = { running: running.model.settings, wanted: pipeline.settings.baseModel.settings }
  const objects = new Map<string, PendingAccessObject>()
  const recordChange: RecordChange = (object, change) => {
    if (object === undefined || change === undefined) return
    const key = printRef(object)
    objects.set(key, {
      object,
      hasNewAccessCheck: addsProtection(change) || objects.get(key)?.hasNewAccessCheck === true,
    })
  }
  const hosts = collectHostDenials(pipeline, settings, recordChange)
  const rules = collectRouteDenials(pipeline, settings, recordChange)
  const denied = { hosts: Object.fromEntries(hosts), rules: Object.fromEntries(rules) }
  return { objects: [...objects.values()], denied: hosts.length + rules.length > 0 ? denied : undefined }
}

type RecordChange = (object: ObjectRef | undefined, change: AccessChange | undefined) => void
/** Pairs of a host or routing table key and the paths to deny there. */
type DenialsByKey = readonly (readonly [string, DenialIndex])[]

/**
 * Returns the paths to deny, by host and exact alias, for each Ingress host on which a path has gained a protection.
 * Every access change is also passed to `recordChange`.
 */
function collectHostDenials(
  { outputs, settings: { context } }: Pipeline,
  settings: SettingsPair,
  recordChange: RecordChange,
): DenialsByKey {
  const annotationsOfIngress = (ref: ObjectRef | undefined): HasAnnotation => {
    // The result reports whether the wanted version of the Ingress has a given annotation.
    const ingress = ref && outputs.ingressesToTranslate.get(objectKey(ref.namespace, ref.name))?.inCluster
    return createAnnotationTest(ingress ?? {}, context.options.annotationsPrefix)
  }
  const runningServer = (name: string): Server | undefined => outputs.servers.committed(name)
  return outputs.servers.uncommittedChanges().flatMap(([host, server]) => {
    if (server === undefined) return []
    // Find the server that receives the host's requests now: its own, a wildcard, or the catch-all.
    const running = runningServer(host) ?? runningServer(host.replace(/^[^.]+/, '*')) ?? runningServer(catchAllHost)
    // `changes` has one item for each of `server.locations`, in the same order.
    const changes = compareHostAccess(running, server, settings, annotationsOfIngress)
    for (const [at, { route }] of server.locations.entries()) recordChange(route.ingress, changes[at])
    if (!changes.some(addsProtection)) return []
    const index = buildHostDenialIndex(server, changes)
    const aliases = server.aliases.flatMap(aliasPatterns).filter(({ match }) => match === 'exact')
    return [host, ...aliases.map(({ name }) => name)].map((name) => [name, index] as const)
  })
}

/**
 * Like `collectHostDenials`, for the matches of Gateway API routes. The keys are those of their routing table entries.
 */
function collectRouteDenials({ outputs }: Pipeline, settings: SettingsPair, recordChange: RecordChange): DenialsByKey {
  const gains = outputs.routeAttachments.uncommittedChanges().flatMap(([key, current]) => {
    if (current === undefined) return []
    const changes = compareRouteAccess(outputs.routeAttachments.committed(key), current, settings)
    for (const { change } of changes) recordChange(current.route.ref, change)
    const { route, routingTableKey } = current
    return changes
      .filter(({ change }) => addsProtection(change))
      .map((gain) => ({ ...gain, route, entryKey: routingTableKey }))
  })
  const table = asRouteTable(outputs.sharedDictData.routes)
  return [...Map.groupBy(gains, ({ entryKey }) => entryKey)]
    .filter(([key]) => key in table)
    .map(([key, entryGains]) => [key, buildRouteDenialIndex(parseRulesEntry(key, table), entryGains)] as const)
}
