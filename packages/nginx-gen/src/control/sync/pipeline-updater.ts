// Updates the pipeline, which computes nginx's configuration incrementally. The caller, synchronizer.ts, applies the
// result to nginx; one such pass is a "sync".
//
// The "extension" is a user's module that adds to the configuration (flag `--extension`). If an update throws with a
// new extension, or the caller finds that it fails `nginx -t`, the last extension that nginx accepted is restored.

import { isProtective } from '../pipeline/extension-stage.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import type { QuarantineEntry } from '../quarantine/quarantine.ts'
import { addedEntries } from './pending.ts'
import type { RetestScheduler } from './retries.ts'
import { releaseRecoveredIngresses } from './retry-extension.ts'
import type { SyncEffects } from './sync-port.ts'

/** An update can find Secrets to fetch, whose content may refer to further Secrets. Each step needs another update. */
const maxRepeatedUpdates = 3

const extensionRetryMs = 5000

/** Updates the pipeline, and repeats that up to `maxRepeatedUpdates` times for the Secrets and DNS results it needs. */
export class PipelineUpdater {
  readonly #pipeline: Pipeline
  readonly #effects: SyncEffects
  readonly #retestScheduler: RetestScheduler
  readonly #hasSyncedOnce: () => boolean
  /** The Ingresses that updates have quarantined. While updates fail, nginx may still serve them. */
  readonly #unreportedEntries = new Map<string, QuarantineEntry>()
  #rejectedExtension: Pipeline['extension']
  #nextExtensionRetryMs = 0

  /** `effects` performs the side effects, such as reporting. */
  constructor(
    pipeline: Pipeline,
    effects: SyncEffects,
    retestScheduler: RetestScheduler,
    hasSyncedOnce: () => boolean,
  ) {
    this.#pipeline = pipeline
    this.#effects = effects
    this.#retestScheduler = retestScheduler
    this.#hasSyncedOnce = hasSyncedOnce
  }

  /**
   * Updates the pipeline, and calls `afterUpdate` in each round. Resolves to true if there are new regexes. The
   * caller must then have nginx compile them, and commit the table `regexUses` itself.
   */
  async update(afterUpdate?: () => void): Promise<boolean> {
    // These tables hold the host names of ExternalName Services, and the regexes in use. Each table tracks which keys
    // have changed since its last `commit`.
    const { externalNames, regexUses } = this.#pipeline.outputs
    // Yield first, so that changes which are dispatched together become one update.
    await undefined
    for (let round = 0; round <= maxRepeatedUpdates; round++) {
      this.#updateOnce()
      afterUpdate?.()
      const names =
        externalNames.uncommittedChanges().length > 0 ? externalNames.entries().map(([name]) => name) : undefined
      externalNames.commit()
      // This waits for the Secrets that the update looked up, and starts resolving `names` if they have changed.
      // Until the first sync has completed, it also waits for those DNS results.
      const needsUpdate = await this.#effects.waitForDependencies(names, this.#hasSyncedOnce())
      if (!needsUpdate) break
    }
    if (addedEntries(regexUses).length > 0) return true
    regexUses.commit()
    return false
  }

  /**
   * Returns the extension if nginx has not accepted it yet, and it may be reverted. At startup, one with a protective
   * annotation may not, because there is no earlier version and the annotation's paths would be open.
   */
  unacceptedExtension(): Pipeline['extension'] {
    const { extension, quarantine } = this.#pipeline
    if (isProtective(extension) && !this.#hasSyncedOnce()) return undefined
    return extension === quarantine.lastGood.extension ? undefined : extension
  }

  /**
   * Replaces a rejected extension with the last one that nginx accepted. Returns false if there is no new extension to
   * revert. `retest`, if given, is repeated in the background. If it passes, the rejected extension is restored, unless
   * another one is in use or has been rejected since.
   */
  revertExtension(message: string, retest?: ConfigCheck): boolean {
    const pipeline = this.#pipeline
    const extension = this.unacceptedExtension()
    if (extension === undefined) return false
    const lastGoodExtension = pipeline.quarantine.lastGood.extension
    pipeline.configure({}, { extension: lastGoodExtension })
    this.#rejectedExtension = extension
    const isActive = (): boolean => pipeline.extension === lastGoodExtension && this.#rejectedExtension === extension
    if (retest) this.#retestScheduler.schedule(retest, { isActive, lift: () => pipeline.configure({}, { extension }) })
    this.#effects.report({ kind: 'extension-rejected', file: extension.file, message })
    return true
  }

  /**
   * An extension may throw only for a while, as when a file is missing. Returns true if it now accepts a rejected
   * Ingress, so that an update is needed.
   */
  retryExtension(nowMs: number): boolean {
    if (this.#pipeline.extension === undefined || nowMs < this.#nextExtensionRetryMs) return false
    this.#nextExtensionRetryMs = nowMs + extensionRetryMs
    return releaseRecoveredIngresses(this.#pipeline)
  }

  #updateOnce(): void {
    const pipeline = this.#pipeline
    const update = (): void => pipeline.update((entry) => this.#unreportedEntries.set(entry.key, entry))
    try {
      update()
    } catch (error) {
      const isReverted = this.revertExtension(error instanceof Error ? error.message : String(error))
      if (!isReverted) throw error
      update()
    }
    for (const entry of this.#unreportedEntries.values())
      if (pipeline.quarantine.current(entry) === entry) this.#effects.report({ kind: 'quarantined', entry })
    this.#unreportedEntries.clear()
  }
}
