// Sends routes, endpoints and certificates to nginx's shared memory, and writes the files that they refer to.
//
// The pipeline, which computes this data from the cluster's objects, keeps it in tables that track their changes. After
// a push, the pushed values are *committed*, so a table's uncommitted changes are what nginx has not received yet.

import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import { type DataChange, isEmptyChange } from '../../generate/shared-memory/changes.ts'
import type { NamedFile } from '../../read/model/tls.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { NextConfig } from './next-config.ts'
import { addedEntries, allDynamicData, changedCertificates, unpushedDataChange } from './pending.ts'
import type { AcceptedChanges, SyncEffects } from './sync-port.ts'

/** Pushes the pipeline's data to nginx. */
export class DataPusher {
  /**
   * The hosts whose certificate a push has changed, each with its new certificate. The caller reports them for Events
   * and metrics, and then clears the list.
   */
  pushedCertificates: AcceptedChanges['certificates'] = []
  readonly #pipeline: Pipeline
  readonly #effects: SyncEffects

  constructor(pipeline: Pipeline, effects: SyncEffects) {
    this.#pipeline = pipeline
    this.#effects = effects
  }

  /**
   * Replaces nginx's data. Use the scope `all-but-routes` after a reload, which loads the routes itself. That scope
   * sends only the routes that changed after nginx.conf was rendered, and all the other data.
   *
   * @param reloadedConfig - the configuration that nginx has just loaded, if any. Its data is pushed instead of the
   * pipeline's, which may have changed since.
   */
  async pushAll(scope: 'all' | 'all-but-routes', reloadedConfig: NextConfig | undefined): Promise<void> {
    const { outputs } = this.#pipeline
    const certificates = changedCertificates(this.#pipeline)
    const data = reloadedConfig?.data ?? allDynamicData(outputs)
    if (scope === 'all') await this.#effects.pushAll(data)
    else {
      const { routes: _, ...withoutRoutes } = data
      await this.#effects.pushAll(withoutRoutes)
      // `routesPushedSinceRender` were pushed to the old workers during the reload, so the new workers may have missed
      // them.
      const routes = reloadedConfig?.routesPushedSinceRender ?? unpushedDataChange(outputs).routes
      if (Object.keys(routes).length > 0)
        await this.#effects.pushChange({ backends: {}, servers: {}, certificates: {}, routes })
    }
    for (const [kind, table] of Object.entries(outputs.sharedDictData)) table.commitAll(data[kind as keyof DynamicData])
    this.pushedCertificates = [...this.pushedCertificates, ...certificates]
  }

  /**
   * Pushes a change to the running workers. If a reload is in progress, the change and its `files` (the result of
   * `writeNewFiles`) are also added to `nextConfig`, the configuration that is being loaded, so that the reload keeps
   * them.
   */
  async pushChange(change: DataChange, files: readonly NamedFile[], nextConfig: NextConfig | undefined): Promise<void> {
    const certificates = changedCertificates(this.#pipeline)
    nextConfig?.addPushedChange(change, files)
    // `nextConfig` is only the controller's copy, so the reload that is under way must be given the routes and files
    // too.
    this.#effects.amendReload(change.routes, files)
    if (!isEmptyChange(change)) await this.#effects.pushChange(change)
    for (const [kind, table] of Object.entries(this.#pipeline.outputs.sharedDictData))
      table.commit(Object.keys(change[kind as keyof DynamicData]))
    this.pushedCertificates = [...this.pushedCertificates, ...certificates]
  }

  hasUnwrittenFiles(): boolean {
    return addedEntries(this.#pipeline.outputs.files).length > 0
  }

  /** Writes and returns the files that are new, such as a password file that a pushed route refers to. */
  async writeNewFiles(): Promise<readonly NamedFile[]> {
    const { files } = this.#pipeline.outputs
    const newFiles = addedEntries(files).map(([, file]) => file)
    await this.#effects.writeFiles(newFiles)
    files.commit()
    return newFiles
  }
}
