// Fails closed while nginx reloads are failing. If a path has gained an access check that needs a reload, such as
// `auth-url`, nginx would keep serving it unprotected. So the controller *pushes* a list of such paths: it sends the
// list to nginx's Lua code, which needs no reload. The paths then answer 503 until a reload succeeds. Without Lua
// nothing is denied. In both cases, the objects whose changes are waiting are reported.

import { printRef } from '@kubewire/kube-model'
import { hasLua } from '../../read/flags/form.ts'
import { deniedPathsKey } from '../access/denied-paths.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { findAccessAwaitingReload } from './pending-access.ts'
import type { SyncEffects } from './sync-port.ts'

/**
 * How long reloads must have been failing before paths are denied. Within this time a reload usually succeeds, on a
 * retry or once the invalid object has been removed from the configuration.
 */
const graceMs = 3000

/** Means that it is not known which list of denied paths nginx has, for example after a failed push. */
const unknownList: unique symbol = Symbol('unknown list')

/**
 * Maintains the list of denied paths in the routing table of the running configuration. A reload starts with a new
 * table, which has no such list.
 */
export class AccessGuard {
  /** Translates cluster objects into nginx's configuration, and tracks which changes nginx has not applied yet. */
  readonly #pipeline: Pipeline
  /** The interface for side effects: the clock, pushes to nginx, and reports. */
  readonly #effects: SyncEffects
  #failingSinceMs: number | undefined
  /**
   * Whether `denyPendingPaths` has brought nginx's list up to date since the last `clearDeniedPaths`, even if no path
   * was denied.
   */
  #hasUpdatedList = false
  /** The list that nginx has, as JSON, or `null` if it has none. */
  #pushedDeniedPaths: string | null | typeof unknownList = null
  /** The objects whose changes have already been reported as waiting for a reload. */
  #reportedObjectKeys: ReadonlySet<string> = new Set()

  constructor(pipeline: Pipeline, effects: SyncEffects) {
    this.#pipeline = pipeline
    this.#effects = effects
  }

  /** Records that updating nginx has failed, or that nginx has rejected a configuration. */
  noteFailure(): void {
    this.#failingSinceMs ??= this.#effects.nowMs()
    // A reload that was reported as failed may still have replaced the routing table.
    if (this.#pushedDeniedPaths !== null) this.#pushedDeniedPaths = unknownList
  }

  /**
   * Reports whether `denyPendingPaths` is needed: the grace period is over, and the list is not pushed yet or may be
   * lost.
   */
  needsUpdate(): boolean {
    return this.#isGracePeriodOver() && (!this.#hasUpdatedList || this.#pushedDeniedPaths === unknownList)
  }

  /**
   * Once the grace period is over, pushes the current list of denied paths. Also reports each Ingress or route whose
   * access change waits for a reload, unless it is already reported. Call it whenever other data has been pushed while
   * a reload is still needed.
   *
   * @param running - the configuration that nginx has loaded
   */
  async denyPendingPaths(running: WantedBaseConfig): Promise<void> {
    if (!this.#isGracePeriodOver()) return
    const { objects, denied } = findAccessAwaitingReload(this.#pipeline, running)
    const canDeny = hasLua(running.model.options)
    await this.#push(denied && canDeny ? JSON.stringify(denied) : null)
    this.#hasUpdatedList = true
    // `hasNewAccessCheck` is true if a path of the object has gained an access check, and false if one was only edited.
    const pendingByKey = new Map(objects.map((one) => [`${printRef(one.object)} ${one.hasNewAccessCheck}`, one]))
    for (const [key, { object, hasNewAccessCheck }] of pendingByKey)
      if (!this.#reportedObjectKeys.has(key))
        this.#effects.report({ kind: 'access-pending', object, isDenied: hasNewAccessCheck && canDeny })
    this.#reportedObjectKeys = new Set(pendingByKey.keys())
  }

  /** Removes the list of denied paths. Call it once no change is waiting for a reload. */
  async clearDeniedPaths(): Promise<void> {
    await this.#push(null)
    this.#failingSinceMs = undefined
    this.#hasUpdatedList = false
    this.#reportedObjectKeys = new Set()
  }

  #isGracePeriodOver(): boolean {
    return this.#failingSinceMs !== undefined && this.#effects.nowMs() - this.#failingSinceMs >= graceMs
  }

  async #push(text: string | null): Promise<void> {
    if (text === this.#pushedDeniedPaths) return
    this.#pushedDeniedPaths = unknownList
    await this.#effects.pushChange({ backends: {}, servers: {}, certificates: {}, routes: { [deniedPathsKey]: text } })
    this.#pushedDeniedPaths = text
  }
}
