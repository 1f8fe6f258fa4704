// Fails closed while nginx reloads are failing. If a path has gained an access check that needs a reload, such as
// `auth-url`, nginx would keep serving it unprotected. So the controller *pushes* a list of such paths: it sends the
// list to nginx's Lua code, which needs no reload. The paths then answer 503 until a reload succeeds. Without Lua
// nothing is denied. In both cases, the objects whose changes are waiting are reported.

import { printRef } from '@kubewire/kube-model'
import { hasLua } from '../../read/flags/form.ts'
import { deniedPathsKey } from '../access/denied-paths.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { findPendingAccess } from './pending-access.ts'
import type { SyncPort } from './sync-port.ts'

/**
 * How long reloads must have been failing before paths are denied. Within this time a reload usually succeeds, on a
 * retry or once the invalid object has been removed from the configuration.
 */
const graceMs = 3000

/**
 * Maintains the list of denied paths in the routing table (shared memory) of the running configuration. A reload starts
 * with a new table, which has no such list.
 */
export class AccessGuard {
  /** Translates cluster objects into nginx's configuration, and tracks which changes nginx has not applied yet. */
  readonly #pipeline: Pipeline
  /** The interface for side effects: the clock, pushes to nginx, and reports. */
  readonly #port: SyncPort
  #failingSinceMs: number | undefined
  /** Whether `update` has brought nginx's list up to date since the last `release`, even if no path was denied. */
  #isActive = false
  /** The list that nginx has, as JSON: `null` if it has none, `undefined` if that is unknown. */
  #pushed: string | null | undefined = null
  /** The objects whose changes have already been reported as waiting for a reload. */
  #reported: ReadonlySet<string> = new Set()

  constructor(pipeline: Pipeline, port: SyncPort) {
    this.#pipeline = pipeline
    this.#port = port
  }

  /** Records that updating nginx has failed, or that nginx has rejected a configuration. */
  noteFailure(): void {
    this.#failingSinceMs ??= this.#port.nowMs()
    // A reload that was reported as failed may still have replaced the routing table.
    if (this.#pushed !== null) this.#pushed = undefined
  }

  /** Reports whether `update` is needed: the grace period is over, and the list is not pushed yet or may be lost. */
  isDue(): boolean {
    return this.#isOverdue() && (!this.#isActive || this.#pushed === undefined)
  }

  /**
   * Once the grace period is over, pushes the current list of denied paths. Also reports each Ingress or route whose
   * access change waits for a reload, unless it is already reported. Call it whenever other data has been pushed while
   * a reload is still needed.
   *
   * @param running - the configuration that nginx has loaded
   */
  async update(running: WantedBaseConfig): Promise<void> {
    if (!this.#isOverdue()) return
    const { objects, denied } = findPendingAccess(this.#pipeline, running)
    const canDeny = hasLua(running.model.options)
    await this.#push(denied && canDeny ? JSON.stringify(denied) : null)
    this.#isActive = true
    // `hasGained` is true if a path of the object has gained an access check, and false if one was only edited.
    const pendingByKey = new Map(objects.map((one) => [`${printRef(one.object)} ${one.hasGained}`, one]))
    for (const [key, { object, hasGained }] of pendingByKey)
      if (!this.#reported.has(key))
        this.#port.report({ kind: 'access-pending', object, isDenied: hasGained && canDeny })
    this.#reported = new Set(pendingByKey.keys())
  }

  /** Removes the list of denied paths. Call it once no change is waiting for a reload. */
  async release(): Promise<void> {
    await this.#push(null)
    this.#failingSinceMs = undefined
    this.#isActive = false
    this.#reported = new Set()
  }

  #isOverdue(): boolean {
    return this.#failingSinceMs !== undefined && this.#port.nowMs() - this.#failingSinceMs >= graceMs
  }

  async #push(text: string | null): Promise<void> {
    if (text === this.#pushed) return
    this.#pushed = undefined
    await this.#port.pushChange({ backends: {}, servers: {}, certificates: {}, routes: { [deniedPathsKey]: text } })
    this.#pushed = text
  }
}
