// Keeps nginx in sync with the cluster. ingress-ts creates one `Synchronizer` and dispatches an event for each change.
//
// The state machine in sync-machine.ts decides what to do next, and its header explains the phases. This file executes
// its commands. It updates the pipeline, which computes the configuration incrementally. Through a `SyncPort`, it
// pushes data to shared memory, and tests and reloads nginx. It quarantines (leaves out) the objects that nginx
// rejects.
//
// A *settings class* is a named location that paths with equal settings share. The *base configuration* (`frame`) is
// nginx.conf without its settings classes. To `commit` a pipeline output is to record that its changes are handled.

import { readFrame } from '../../generate/routing/render-routed.ts'
import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import { type DataChange, isEmptyChange, type ReloadCause } from '../../generate/shared-memory/changes.ts'
import type { NamedFile } from '../../read/model/tls.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import type { Quarantined } from '../quarantine/quarantine.ts'
import { AccessGuard } from './access-guard.ts'
import { findExtensionFailure, findRejected, type ServedConfig } from './find-rejected.ts'
import { NextConfig, type RenderedConfig } from './next-config.ts'
import {
  added,
  checkpoint,
  earlyChange,
  newCertificates,
  pendingChange,
  reasonsToReload,
  wholeData,
} from './pending.ts'
import { commitAccess, pendingAccess, pushedAccess } from './pending-access.ts'
import { type RetestableEntry, Retries } from './retries.ts'
import {
  initialSyncState,
  type LoadedConfig,
  type NginxSyncCommand,
  type NginxSyncEvent,
  type NginxSyncState,
  type PushScope,
  syncStep,
} from './sync-machine.ts'
import type { Accepted, SyncPort } from './sync-port.ts'

/** The limits on reloads and on concurrent runs of `nginx -t`. */
export interface SynchronizerOptions {
  readonly reloadsPerSecond: number
  readonly parallelTests: number
  /** Set if an nginx is already running. `config` is the nginx.conf that its workers have loaded, if that is known. */
  readonly found?: { readonly config: string | undefined } | undefined
}

/**
 * How long a change waits for its reload while the running configuration also fails `nginx -t`. After that, served
 * objects may be quarantined.
 */
const outageLimitMs = 120_000

/** Executes the commands of the sync machine, so that nginx runs what the pipeline has computed. */
export class Synchronizer {
  /** The nginx.conf that nginx is running. */
  text: string
  #state: NginxSyncState
  readonly #pipeline: Pipeline
  readonly #port: SyncPort
  readonly #options: SynchronizerOptions
  /** What `text` was rendered from; `undefined` until this controller has loaded or adopted a configuration. */
  #running: RenderedConfig | undefined
  /** The configuration that is being loaded. It is set from its test until the next rendering. */
  #next: NextConfig | undefined
  #reasons: readonly ReloadCause[] = []
  /** Records the last rendered state as accepted. It is called once nginx serves that state. */
  #accept: ReturnType<typeof checkpoint> | undefined
  /** The certificates that were pushed since the last `accepted` report. */
  #certificates: Accepted['certificates'] = []
  /** The commands that are still running. */
  readonly #work = new Set<Promise<void>>()
  readonly #retries: Retries
  readonly #guard: AccessGuard
  #rejectedExtension: Pipeline['extension']
  #testedAtMs = 0
  /** The time since which the running configuration has failed `nginx -t` and blocked a reload. */
  #outageSinceMs: number | undefined
  #isClosed = false

  constructor(pipeline: Pipeline, port: SyncPort, options: SynchronizerOptions) {
    const text = options.found?.config
    // Read the ID of the base configuration and the settings classes from the running nginx.conf. Without a routing
    // table, the whole text is the ID.
    const { frame: baseConfig, classes } = readFrame(text ?? '') ?? { frame: text, classes: [] }
    this.text = text ?? ''
    this.#state = initialSyncState(
      options.found && {
        loaded: baseConfig === undefined ? undefined : { frame: baseConfig, classes: new Set(classes) },
      },
    )
    this.#pipeline = pipeline
    this.#port = port
    this.#options = options
    this.#retries = new Retries(() => port.nowMs(), options.parallelTests)
    this.#guard = new AccessGuard(pipeline, port)
  }

  get state(): NginxSyncState {
    return this.#state
  }

  dispatch(event: NginxSyncEvent): void {
    if (this.#isClosed) return
    if (event.kind === 'failed' || event.kind === 'rejected') this.#guard.noteFailure()
    const { state, commands } = syncStep(this.#state, event, { ...this.#options, nowMs: this.#port.nowMs() })
    this.#state = state
    for (const command of commands) {
      const work: Promise<void> | undefined = this.#execute(command)
        ?.catch((error): NginxSyncEvent => ({ kind: 'failed', error, hasUnpushed: this.#hasUnwrittenFiles() }))
        .then((next) => {
          if (work !== undefined) this.#work.delete(work)
          this.dispatch(next)
        })
      if (work !== undefined) this.#work.add(work)
    }
  }

  /**
   * Starts the retests of quarantined objects that are due, and the denial of unprotected paths if reloads keep
   * failing. Call it every second.
   */
  tick(): void {
    if (this.#isClosed) return
    this.#retries.runDue(() => this.dispatch({ kind: 'changed' }))
    if (this.#running !== undefined && this.#guard.isDue()) this.dispatch({ kind: 'overdue' })
  }

  /** Stops handling events, and waits for the running commands to finish. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#retries.close()
    await Promise.all(this.#work)
  }

  #execute(command: NginxSyncCommand): Promise<NginxSyncEvent> | undefined {
    const port = this.#port
    switch (command.kind) {
      case 'render':
        return this.#render()
      case 'adopt':
        return this.#adopt()
      case 'audit':
        return this.#audit()
      case 'push':
        return this.#push(command.scope)
      case 'push-early':
        return this.#writeNewFiles().then((files) => this.#pushEarly(command.loaded.classes, files))
      case 'push-meanwhile':
        return this.#pushMeanwhile(command.loaded)
      case 'test':
        return this.#test()
      case 'isolate':
        return this.#isolate(command.message)
      case 'reload':
        return this.#reload()
      case 'accept':
        if (this.#accept) port.report({ kind: 'accepted', ...this.#accept(), certificates: this.#certificates })
        this.#certificates = []
        this.#outageSinceMs = undefined
        break
      case 'report-unread':
        port.report({ kind: 'unread-secrets', count: this.#state.wanted?.unreadSecrets ?? 0 })
        break
      case 'report-failure':
        port.report({ ...command, kind: 'failed' })
        break
      case 'wake':
        port.wakeAt(command.atMs)
    }
    return undefined
  }

  async #render(): Promise<NginxSyncEvent> {
    const pipeline = this.#pipeline
    this.#next = undefined
    const hasNewPatterns = await this.#refresh(() => this.#port.beforeUpdate())
    this.#accept = checkpoint(pipeline)
    const wanted = {
      frame: pipeline.frame.id,
      classes: pipeline.outputs.classes.entries().map(([name]) => name),
      hasNewPatterns,
      unreadSecrets: pipeline.view.unreadSecrets().size,
      mustDelayReload: pipeline.settings.model.settings['enable-serial-reloads'] && this.#port.hasOldWorkers(),
    }
    return { kind: 'rendered', wanted }
  }

  /** Updates the pipeline. Resolves to true if there are regexes that nginx has not compiled yet. */
  async #refresh(beforeUpdate?: () => void): Promise<boolean> {
    const { externalNames, patterns } = this.#pipeline.outputs
    // Yield first, so that changes which are dispatched together become one update.
    await undefined
    // `settle` fetches the Secrets that the update looked up. Their content may refer to another Secret, so the update
    // is repeated up to three times.
    for (let rounds = 0, needsUpdate = true; needsUpdate; rounds++) {
      beforeUpdate?.()
      this.#update()
      const names = externalNames.changes().length > 0 ? externalNames.entries().map(([name]) => name) : undefined
      externalNames.commit()
      needsUpdate = (await this.#port.settle(names, this.#state.hasStarted)) && rounds < 3
    }
    if (added(patterns).length > 0) return true
    patterns.commit()
    return false
  }

  #update(): void {
    try {
      this.#pipeline.update()
    } catch (error) {
      if (!this.#giveUpExtension(error instanceof Error ? error.message : String(error))) throw error
      this.#pipeline.update()
    }
  }

  /** Returns the extension if nginx has not accepted it yet. */
  #newExtension(): Pipeline['extension'] {
    const { extension, quarantine } = this.#pipeline
    return extension === quarantine.lastGood.extension ? undefined : extension
  }

  // Reverts to the last `--extension` module that nginx accepted, until `retest` passes. Returns false if that one is
  // already in use.
  #giveUpExtension(message: string, retest?: ConfigCheck): boolean {
    const [pipeline, extension] = [this.#pipeline, this.#newExtension()]
    if (extension === undefined) return false
    const lastGoodExtension = pipeline.quarantine.lastGood.extension
    pipeline.configure({}, { extension: lastGoodExtension })
    this.#rejectedExtension = extension
    const isInForce = (): boolean => pipeline.extension === lastGoodExtension && this.#rejectedExtension === extension
    if (retest) this.#retries.add(retest, { isInForce, end: () => pipeline.configure({}, { extension }) })
    this.#port.report({ kind: 'extension-rejected', file: extension.file, message })
    return true
  }

  async #adopt(): Promise<NginxSyncEvent> {
    const { frame: baseConfig, outputs, settings, quarantine } = this.#pipeline
    await this.#port.takeOver()
    this.#running = {
      frame: baseConfig,
      classes: outputs.classes.values(),
      settings,
      contents: quarantine.usedContents(),
    }
    this.#port.report({ kind: 'adopted', text: this.text })
    return { kind: 'adopted' }
  }

  /**
   * Has the running nginx compile each new regex, and quarantines the objects whose regex fails. `nginx -t` cannot do
   * this, because it never sees the routing table.
   */
  async #audit(): Promise<NginxSyncEvent> {
    const pipeline = this.#pipeline
    const { patterns } = pipeline.outputs
    const invalidPatterns = await this.#port.refusedPatterns(added(patterns).map(([pattern]) => pattern))
    patterns.commit(patterns.changes().flatMap(([pattern]) => (invalidPatterns.has(pattern) ? [] : pattern)))
    if (invalidPatterns.size === 0) return { kind: 'audited' }
    const entryOf = pipeline.quarantiner()
    const entries = [...invalidPatterns].flatMap(([pattern, message]) =>
      patterns
        .all(pattern)
        .flatMap(({ ingress }): readonly Quarantined[] =>
          ingress === undefined
            ? [{ kind: 'content', key: pattern, reason: `nginx rejects the regular expression: ${message}` }]
            : entryOf(ingress.key, `${ingress.field}: the path is not a valid regex: ${message}`),
        )
        .map((entry) => ({ ...entry, retest: this.#retestOfPattern(pattern) })),
    )
    return this.#quarantine(entries) ?? { kind: 'audited' }
  }

  #retestOfPattern(pattern: string): ConfigCheck {
    return async () => {
      const message = (await this.#port.refusedPatterns([pattern])).get(pattern)
      return message === undefined ? undefined : { message }
    }
  }

  #quarantine(entries: readonly RetestableEntry[]): NginxSyncEvent | undefined {
    for (const { retest, ...entry } of new Map(entries.map((one) => [`${one.kind} ${one.key}`, one])).values()) {
      this.#retries.enforce(this.#pipeline.quarantine, entry, retest)
      this.#port.report({ kind: 'quarantined', entry })
    }
    return entries.length > 0 ? { kind: 'quarantined' } : undefined
  }

  async #push(scope: PushScope): Promise<NginxSyncEvent> {
    const { outputs } = this.#pipeline
    const files = await this.#writeNewFiles()
    await (scope === 'changes' ? this.#pushChange(pendingChange(outputs), files) : this.#pushAll(scope))
    // Record that nginx applies the current access rules. Not after a reload (`#next` is set), because the pipeline may
    // have changed since that configuration was rendered.
    if (this.#next === undefined) commitAccess(outputs, pendingAccess(outputs))
    await this.#guard.release()
    return { kind: 'pushed' }
  }

  async #pushAll(scope: PushScope): Promise<void> {
    const { outputs } = this.#pipeline
    const next = this.#next
    const certificates = newCertificates(this.#pipeline)
    const data = next?.data ?? wholeData(outputs)
    const { routes: _, ...withoutRoutes } = data
    await this.#port.pushAll(scope === 'all' ? data : withoutRoutes)
    // Push the routes that the reload did not load, because they changed after its configuration was rendered.
    const routes = scope === 'all' ? {} : (next?.laterRoutes ?? pendingChange(outputs).routes)
    if (Object.keys(routes).length > 0)
      await this.#port.pushChange({ backends: {}, servers: {}, certificates: {}, routes })
    for (const [kind, table] of Object.entries(outputs.data)) table.commitAll(data[kind as keyof DynamicData])
    this.#certificates = [...this.#certificates, ...certificates]
  }

  /** Pushes the changes that the running nginx can serve with only the settings classes in `classes`. */
  async #pushEarly(classes: ReadonlySet<string>, files: readonly NamedFile[]): Promise<NginxSyncEvent> {
    const { outputs } = this.#pipeline
    await this.#pushChange(earlyChange(this.#pipeline, classes), files)
    if (this.#running !== undefined) {
      const access = pushedAccess(outputs, this.#running.frame)
      commitAccess(outputs, access)
      this.#next?.access.push(access)
      await this.#guard.update(this.#running.frame)
    }
    return { kind: 'pushed' }
  }

  async #pushChange(change: DataChange, files: readonly NamedFile[]): Promise<void> {
    const certificates = newCertificates(this.#pipeline)
    this.#next?.amend(change, files)
    this.#port.amendReload(change.routes, files)
    if (!isEmptyChange(change)) await this.#port.pushChange(change)
    for (const [kind, table] of Object.entries(this.#pipeline.outputs.data))
      table.commit(Object.keys(change[kind as keyof DynamicData]))
    this.#certificates = [...this.#certificates, ...certificates]
  }

  #hasUnwrittenFiles(): boolean {
    return added(this.#pipeline.outputs.files).length > 0
  }

  /** Writes the files that are new, such as a password file that a pushed route refers to. */
  async #writeNewFiles(): Promise<readonly NamedFile[]> {
    const { files } = this.#pipeline.outputs
    const newFiles = added(files).map(([, file]) => file)
    await this.#port.writeFiles(newFiles)
    files.commit()
    return newFiles
  }

  /**
   * Pushes the changes that both the running and the next configuration can serve, while a slow step such as a test or
   * reload is in progress.
   */
  async #pushMeanwhile(loaded: LoadedConfig): Promise<NginxSyncEvent> {
    try {
      // Repeat the update until no new regex has to be quarantined.
      while ((await this.#refresh()) && (await this.#audit()).kind === 'quarantined');
      const classes = this.#next?.classes.flatMap(({ name }) => (loaded.classes.has(name) ? name : []))
      // If a file cannot be written, only the routes that refer to it are held back. The next sync reports the error.
      const files = await this.#writeNewFiles().catch(() => [])
      await this.#pushEarly(new Set(classes ?? loaded.classes), files)
    } catch {
      // nginx's data is now unknown, so the next sync sends everything and reports any error.
      this.dispatch({ kind: 'data-lost' })
    }
    return { kind: 'pushed-meanwhile' }
  }

  async #test(): Promise<NginxSyncEvent> {
    const { loaded } = this.#state
    this.#next = new NextConfig(this.#pipeline, this.#running)
    this.#reasons =
      loaded && this.#running
        ? reasonsToReload(this.#pipeline, loaded, this.#running.frame)
        : [{ kind: 'start', text: 'start' }]
    this.#testedAtMs = this.#port.nowMs()
    const rejection = await this.#port.test(this.#next)
    return rejection === undefined ? { kind: 'tested' } : { kind: 'rejected', message: rejection.message }
  }

  async #isolate(message: string): Promise<NginxSyncEvent> {
    const { frame: baseConfig, used, classes, files } = this.#next as NextConfig
    const extension = this.#newExtension()
    const failingTest = extension && (await findExtensionFailure(this.#pipeline, this.#port.test))
    if (failingTest !== undefined) {
      if (this.#pipeline.extension === extension) this.#giveUpExtension(message, failingTest)
      return { kind: 'quarantined' }
    }
    // Try without the unused settings classes, which may read a variable that no snippet defines any more.
    if (
      classes.length > used.length &&
      (await this.#port.test({ text: baseConfig.textWith(used), files })) === undefined
    ) {
      this.#running &&= { ...this.#running, classes: [] }
      return { kind: 'quarantined' }
    }
    this.#port.report({ kind: 'rejected', message })
    const found = this.#quarantine(
      await findRejected(this.#pipeline, this.#port.test, this.#options.parallelTests, this.#runningConfig()),
    )
    // The search uses the current cluster, so finding nothing is an error only if nothing has changed since the test.
    if (found === undefined && !this.#state.isDirty) throw new Error(`nginx rejects the configuration: ${message}`)
    return { kind: 'quarantined' }
  }

  /**
   * Describes the running configuration for `findRejected`. Returns `undefined` while nginx is down or runs another
   * controller's configuration, since there is then none to preserve.
   */
  #runningConfig(): ServedConfig | undefined {
    if (this.#state.loaded === undefined || this.#running === undefined) return undefined
    return {
      contents: this.#running.contents,
      isOverdue: () => this.#port.nowMs() - (this.#outageSinceMs ?? Number.POSITIVE_INFINITY) >= outageLimitMs,
      test: async () => {
        const rejection = await this.#port.test({ text: this.text, files: [] })
        this.#outageSinceMs = rejection && (this.#outageSinceMs ?? this.#testedAtMs)
        return rejection
      },
    }
  }

  async #reload(): Promise<NginxSyncEvent> {
    const { text, frame: baseConfig, classes, settings, contents, files, data, access } = this.#next as NextConfig
    await this.#port.reload({ text, files, data, isForeign: this.#state.isForeign })
    this.#pipeline.outputs.data.routes.commitAll(data.routes)
    for (const update of access) commitAccess(this.#pipeline.outputs, update)
    this.text = text
    this.#running = { frame: baseConfig, classes, settings, contents }
    this.#port.report({
      kind: 'reloaded',
      reasons: this.#reasons.map((one) => one.text),
      causes: this.#reasons.map(({ kind }) => kind),
      text,
    })
    return { kind: 'reloaded', loaded: { frame: baseConfig.id, classes: new Set(classes.map(({ name }) => name)) } }
  }
}
