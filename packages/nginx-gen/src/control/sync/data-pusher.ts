// Sends routes, endpoints and certificates to nginx's shared memory, and writes the files that they refer to. Used by
// synchronizer.ts.
//
// The pipeline, which computes this data from the cluster's objects, keeps it in tables that track their changes. After
// a push, the pushed values are *committed*, so a table's uncommitted changes are what nginx has not received yet.

import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import { type DataChange, isEmptyChange } from '../../generate/shared-memory/changes.ts'
import type { NamedFile } from '../../read/model/tls.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { NextConfig } from './next-config.ts'
import { added, newCertificates, pendingChange, wholeData } from './pending.ts'
import type { Accepted, SyncPort } from './sync-port.ts'

/** Pushes the pipeline's data to nginx. */
export class DataPusher {
  /**
   * The hosts whose certificate a push has changed, each with its new certificate. The caller reports them for Events
   * and metrics, and then clears the list.
   */
  pushedCertificates: Accepted['certificates'] = []
  readonly #pipeline: Pipeline
  readonly #port: SyncPort

  constructor(pipeline: Pipeline, port: SyncPort) {
    this.#pipeline = pipeline
    this.#port = port
  }

  /**
   * Replaces nginx's data. Use the scope `all-but-routes` after a reload, which loads the routes itself. That scope
   * sends only the routes that changed after nginx.conf was rendered, and all the other data.
   *
   * @param reloaded - the configuration that nginx has just loaded, if any. Its data is pushed instead of the
   * pipeline's, which may have changed since.
   */
  async pushAll(scope: 'all' | 'all-but-routes', reloaded: NextConfig | undefined): Promise<void> {
    const { outputs } = this.#pipeline
    const certificates = newCertificates(this.#pipeline)
    const data = reloaded?.data ?? wholeData(outputs)
    if (scope === 'all') await this.#port.pushAll(data)
    else {
      const { routes: _, ...withoutRoutes } = data
      await this.#port.pushAll(withoutRoutes)
      // `laterRoutes` were pushed to the old workers during the reload, so the new workers may have missed them.
      const routes = reloaded?.laterRoutes ?? pendingChange(outputs).routes
      if (Object.keys(routes).length > 0)
        await this.#port.pushChange({ backends: {}, servers: {}, certificates: {}, routes })
    }
    for (const [kind, table] of Object.entries(outputs.data)) table.commitAll(data[kind as keyof DynamicData])
    this.pushedCertificates = [...this.pushedCertificates, ...certificates]
  }

  /**
   * Pushes a change to the running workers. If a reload is in progress, the change and its `files` (the result of
   * `writeNewFiles`) are also added to `next`, the configuration that is being loaded, so that the reload keeps them.
   */
  async pushChange(change: DataChange, files: readonly NamedFile[], next: NextConfig | undefined): Promise<void> {
    const certificates = newCertificates(this.#pipeline)
    next?.amend(change, files)
    // `next` is only the controller's copy, so the reload that is under way must be given the routes and files too.
    this.#port.amendReload(change.routes, files)
    if (!isEmptyChange(change)) await this.#port.pushChange(change)
    for (const [kind, table] of Object.entries(this.#pipeline.outputs.data))
      table.commit(Object.keys(change[kind as keyof DynamicData]))
    this.pushedCertificates = [...this.pushedCertificates, ...certificates]
  }

  hasUnwrittenFiles(): boolean {
    return added(this.#pipeline.outputs.files).length > 0
  }

  /** Writes and returns the files that are new, such as a password file that a pushed route refers to. */
  async writeNewFiles(): Promise<readonly NamedFile[]> {
    const { files } = this.#pipeline.outputs
    const newFiles = added(files).map(([, file]) => file)
    await this.#port.writeFiles(newFiles)
    files.commit()
    return newFiles
  }
}
