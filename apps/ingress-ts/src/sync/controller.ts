// The loop: a change marks dirty, a run takes a snapshot and brings nginx there. Endpoint changes go at once, reloads
// keep to the rate limit and fold in what came meanwhile.

import { createSyncLoop, type Log } from '@kubewire/daemon-kit'
import type { ObjectKey } from '@kubewire/kube-model'
import { externalNames } from '@kubewire/nginx-gen'
import type { ClusterState, StateChange } from '../cluster/cluster-state.ts'
import type { NameResolver } from '../names/name-resolver.ts'
import type { NginxProcess } from '../nginx/nginx-process.ts'
import type { Synchronizer, SyncScope } from './sync.ts'

/** What the loop works with. */
export interface ControllerParts {
  readonly state: ClusterState
  readonly synchronizer: Synchronizer
  readonly resolver: NameResolver
  readonly nginx: NginxProcess
  readonly log: Log
  /** Called after each run that left nothing waiting; says whether more than endpoints was looked at. */
  readonly onSynced: (isFull: boolean) => void
}

/** How far it has come; shown at `/syncz`. */
export interface Progress {
  readonly syncs: number
  /** Resource versions that the running nginx reflects, by plural name. */
  readonly versions: { readonly [plural: string]: string }
  readonly pid: number | undefined
  readonly quarantined: readonly string[]
}

/** The running loop. */
export interface Controller {
  /** Notes a change; without one, everything is looked at again. */
  markDirty(change?: StateChange): void
  progress(): Progress
  /** Lets the run under way finish. */
  close(): Promise<void>
}

// A burst of endpoint changes is one push.
const leastIntervalMs = 50

// About ten times what a full sync takes, so that those use a bounded share of the CPU at any size.
const deferralPerIngressMs = 0.2
const longestDeferralMs = 2000

/** Creates the loop; nothing runs before the first `markDirty`. */
export function createController(parts: ControllerParts): Controller {
  const { state, synchronizer, resolver, log } = parts
  let syncs = 0
  let versions: Progress['versions'] = {}
  let waiting: NodeJS.Timeout | undefined
  let scope: SyncScope = 'all'
  let ingresses = new Set<ObjectKey>()
  let hostnames = new Set<string>()
  /** Runs while a full sync is owed for changes that were applied by a shortcut, or that cannot affect traffic. */
  let deferred: NodeJS.Timeout | undefined
  const markDirty = (change?: StateChange): void => {
    if (change?.kind === 'status') return
    const { running } = synchronizer
    const size = (running?.served.size ?? 0) + (running?.model.gateway?.resolution.routes.length ?? 0)
    const canWait =
      change?.kind === 'ingress' ||
      change?.kind === 'routes' ||
      (change?.kind === 'new-service' &&
        !running?.model.backends.some(({ name }) => name.startsWith(`${change.namespace}-${change.name}-`)))
    if (change?.kind === 'ingress') ingresses.add(change.key)
    if (change?.kind === 'routes') for (const hostname of change.hostnames) hostnames.add(hostname)
    if (canWait) deferred ??= setTimeout(() => markDirty(), Math.min(size * deferralPerIngressMs, longestDeferralMs))
    else scope = widen(scope, change)
    loop.markDirty()
  }
  const settleDeferred = (): void => {
    clearTimeout(deferred)
    deferred = undefined
  }
  const followNames = (): void => {
    const model = synchronizer.running?.model
    if (model === undefined) return
    void resolver.follow(externalNames(model))
  }
  const loop = createSyncLoop({
    minIntervalMs: leastIntervalMs,
    snapshot: () => {
      const taken = { snapshot: state.snapshot(), versions: state.seenVersions(), scope, ingresses, hostnames }
      hostnames = new Set()
      ingresses = new Set()
      scope = new Set()
      return taken
    },
    plan: (taken) => taken,
    apply: async (taken) => {
      if (taken.scope !== 'all' && deferred !== undefined) {
        const isApplied =
          (await synchronizer.add(taken.snapshot, taken.ingresses)) &&
          (await synchronizer.changeRoutes(taken.snapshot, taken.hostnames))
        if (!isApplied) taken.scope = 'all'
        else if (taken.scope.size === 0) return
      }
      if (taken.scope === 'all') settleDeferred()
      const isComplete = deferred === undefined
      const waitMs = await synchronizer.sync(taken.snapshot, taken.scope)
      clearTimeout(waiting)
      if (waitMs !== undefined) {
        scope = 'all'
        waiting = setTimeout(() => loop.markDirty(), waitMs)
        return
      }
      syncs++
      if (isComplete) versions = taken.versions
      if (taken.scope === 'all') {
        state.sweep()
        followNames()
      }
      parts.onSynced(taken.scope === 'all')
    },
    onFailure: (error, failures) => {
      scope = 'all'
      log.error('sync failed, retrying; nginx keeps its current configuration', {
        error: error instanceof Error ? error.message : String(error),
        failures,
      })
    },
  })
  return {
    markDirty,
    progress: () => ({ syncs, versions, pid: parts.nginx.pid, quarantined: [...synchronizer.quarantined.keys()] }),
    close: () => {
      settleDeferred()
      clearTimeout(waiting)
      return loop.close()
    },
  }
}

function widen(scope: SyncScope, change: StateChange | undefined): SyncScope {
  if (scope === 'all' || change?.kind !== 'endpoints') return 'all'
  return new Set([...scope, ...change.services])
}
