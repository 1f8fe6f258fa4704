// Fails closed while reloads are failing. If a path has gained an access check that needs a reload, nginx would keep
// serving it unprotected, so this makes it answer 503 until a reload succeeds, provided that nginx has Lua. It also
// reports the objects whose changes are waiting. synchronizer.ts calls it.

import { printRef } from '@kubewire/kube-model'
import { hasLua } from '../../read/flags/form.ts'
import { deniedPathsKey } from '../access/denied-paths.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { findPendingAccess } from './pending-access.ts'
import type { SyncPort } from './sync-port.ts'

/**
 * How long reloads must have been failing before paths are denied. A retry or a quarantine usually succeeds within this
 * time.
 */
const graceMs = 3000

/**
 * Maintains the list of denied paths in the routing table (shared memory) of the running configuration. A reload starts
 * with a new table, which has no such list.
 */
export class AccessGuard {
  readonly #pipeline: Pipeline
  /** The synchronizer's interface for side effects: the clock, pushes to nginx, and reports. */
  readonly #port: SyncPort
  #failingSinceMs: number | undefined
  /** Whether `update` has pushed a list since the last `release`. */
  #isActive = false
  /** The list that nginx has, as JSON: `null` if it has none, `undefined` if that is unknown. */
  #pushed: string | null | undefined = null
  /** The objects whose changes have already been reported as waiting for a reload. */
  #reported: ReadonlySet<string> = new Set()

  constructor(pipeline: Pipeline, port: SyncPort) {
    this.#pipeline = pipeline
    this.#port = port
  }

  /** Records that a sync has failed or that nginx has rejected a configuration. */
  noteFailure(): void {
    this.#failingSinceMs ??= this.#port.nowMs()
    // A reload that was reported as failed may still have replaced the routing table.
    if (this.#pushed !== null) this.#pushed = undefined
  }

  /** Reports whether the grace period is over and the list has not been pushed yet, or may have been lost. */
  isDue(): boolean {
    return this.#isOverdue() && (!this.#isActive || this.#pushed === undefined)
  }

  /**
   * Once the grace period is over, pushes the current list of denied paths. Also reports each Ingress or route whose
   * access change waits for a reload, unless it is already reported. Call it after each push that leaves changes for a
   * reload.
   */
  async update(running: WantedBaseConfig): Promise<void> {
    if (!this.#isOverdue()) return
    const { objects, denied } = findPendingAccess(this.#pipeline, running)
    const canDeny = hasLua(running.model.options)
    await this.#push(denied && canDeny ? JSON.stringify(denied) : null)
    this.#isActive = true
    // `hasGained` is true if a path of the object has gained an access check, and false if one was only edited.
    const keyed = new Map(objects.map((one) => [`${printRef(one.object)} ${one.hasGained}`, one]))
    for (const [key, { object, hasGained }] of keyed)
      if (!this.#reported.has(key))
        this.#port.report({ kind: 'access-pending', object, isDenied: hasGained && canDeny })
    this.#reported = new Set(keyed.keys())
  }

  /** Removes the list of denied paths. Call it once nginx has everything that was rendered. */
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
