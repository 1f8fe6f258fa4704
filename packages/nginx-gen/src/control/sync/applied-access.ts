// Records which versions of the Ingress hosts and Gateway API routes nginx applies, and thus which access checks are
// active. synchronizer.ts calls it after a push or a reload, and pending-access.ts finds the changes that remain.
//
// The pipeline, which translates cluster objects into nginx's configuration, has two tables for this: `servers` has the
// hosts of Ingresses, and `routeAttachments` has each route on each of its listeners and hostnames. For each key, a
// table has a current value, which nginx should apply, and a *committed* value, which nginx does apply. `running` is
// the configuration that nginx has loaded.

import { deepEqual } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { routerPortKey } from '../../read/model/gateway-keys.ts'
import type { Server } from '../../read/model/server.ts'
import type { RouteAttachment } from '../access/route-changes.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { PipelineOutputs } from '../pipeline/outputs.ts'

/** Changed entries of the tables `servers` and `routeAttachments`. `undefined` means that the entry was removed. */
export interface AccessUpdate {
  readonly servers: readonly (readonly [string, Server | undefined])[]
  readonly attachments: readonly (readonly [string, RouteAttachment | undefined])[]
}

/** Returns all uncommitted changes of `servers` and `routeAttachments`. */
export function uncommittedAccessChanges({ servers, routeAttachments }: PipelineOutputs): AccessUpdate {
  return { servers: servers.uncommittedChanges(), attachments: routeAttachments.uncommittedChanges() }
}

/**
 * Returns the uncommitted changes that are already in effect without a reload, because their entries have been pushed
 * to the routing table in nginx's shared memory.
 */
export function pushedAccessChanges(
  { servers, routeAttachments, sharedDictData }: PipelineOutputs,
  running: WantedBaseConfig,
): AccessUpdate {
  // `sharedDictData.routes` is the routing table, so its uncommitted changes have not been pushed yet. An entry that is
  // stored in parts counts as unpushed while any of its parts is.
  const unpushed = new Set(sharedDictData.routes.uncommittedChanges().map(([key]) => withoutPartPrefix(key)))
  const isServerPushed = (host: string, current: Server | undefined): boolean => {
    if (unpushed.has(host) || hostsWithServerBlocks(running).has(host)) return false
    const isRemoved = current === undefined
    // `getAllUntracked` lists the values that the routing table has for this key.
    return isRemoved || sharedDictData.routes.getAllUntracked(host).length > 0
  }
  const isAttachmentPushed = (key: string, current: RouteAttachment | undefined): boolean => {
    // A removed attachment has only its committed value.
    const { routingTableKey = '' } = current ?? routeAttachments.committed(key) ?? {}
    if (unpushed.has(routingTableKey)) return false
    if (current === undefined) return true
    // Client certificate validation is part of nginx.conf, so a change to it needs a reload.
    const runningPort = running.model.gateway?.ports.find((port) => routerPortKey(port) === current.socket)
    return deepEqual(runningPort?.clientValidation, current.clientValidation)
  }
  return {
    servers: servers.uncommittedChanges().filter(([host, current]) => isServerPushed(host, current)),
    attachments: routeAttachments.uncommittedChanges().filter(([key, current]) => isAttachmentPushed(key, current)),
  }
}

/** A large routing table entry is stored in parts, with keys such as `P3 KEY`. Returns the entry's own `KEY`. */
function withoutPartPrefix(key: string): string {
  return key.replace(/^P\d+ /, '')
}

/** Returns the lower-case hosts that have their own server block, and so change only with a reload. */
const hostsWithServerBlocks = memoizeByIdentity(
  ({ model, routingTableHosts }: WantedBaseConfig): ReadonlySet<string> =>
    new Set(model.servers.flatMap(({ host }) => (routingTableHosts.has(host) ? [] : host.toLowerCase()))),
)

/** Records that nginx now applies these values. */
export function commitAccessChanges(outputs: PipelineOutputs, { servers, attachments }: AccessUpdate): void {
  outputs.servers.commitValues(servers)
  outputs.routeAttachments.commitValues(attachments)
}
