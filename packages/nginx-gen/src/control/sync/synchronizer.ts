// Keeps nginx in sync with the cluster. The controller has one `Synchronizer`, and sends it an event for each change.
//
// The state machine in sync-machine.ts decides what to do next, and this file executes its commands:
//
// 1. `render` updates the *pipeline*, which computes the configuration incrementally.
// 2. If nginx.conf can stay as it is, `push` sends the changed data, such as routes, to nginx's shared memory.
// 3. Otherwise `test` runs `nginx -t`, and `reload` follows. If the test fails, `isolate` finds the objects at fault
//    and *quarantines* them, which leaves them out of the configuration.
// 4. Changes that need no reload do not wait for step 3: `push-early` sends them before it, and `side-push` during it.
//
// A *settings class* is a named location that paths with equal settings share. The *base configuration* is nginx.conf
// without its settings classes. To `commit` a pipeline output is to record that its changes are handled.
//
// The *access checks* of a path are its source ranges, authentication and the like. `commitAccess` records which of
// them nginx applies, so that `#guard` knows which are still waiting for a reload.

import { readFrame } from '../../generate/routing/render-routed.ts'
import type { ReloadCause } from '../../generate/shared-memory/changes.ts'
import type { NamedFile } from '../../read/model/tls.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { AccessGuard } from './access-guard.ts'
import { DataPusher } from './data-pusher.ts'
import { findExtensionFailure, findRejected, type ServedConfig } from './find-rejected.ts'
import { entriesOfInvalidRegexes } from './invalid-regexes.ts'
import { NextConfig, type RenderedConfig } from './next-config.ts'
import { added, checkpoint, earlyChange, pendingChange, reasonsToReload } from './pending.ts'
import { commitAccess, pendingAccess, pushedAccess } from './pending-access.ts'
import { PipelineUpdater } from './pipeline-updater.ts'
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
import type { SyncPort } from './sync-port.ts'

/** The limits on reloads and on concurrent runs of `nginx -t`. */
export interface SynchronizerOptions {
  readonly reloadsPerSecond: number
  readonly parallelTests: number
  /** Set if an nginx is already running. `config` is the nginx.conf that its workers have loaded, if that is known. */
  readonly found?: { readonly config: string | undefined } | undefined
}

/**
 * The running configuration can start to fail `nginx -t`, for example when a host name in it no longer resolves. That
 * blocks every reload. Objects that nginx still serves may be quarantined only after it has lasted this long.
 */
const outageLimitMs = 120_000

/** Executes the commands of the sync machine, so that nginx runs what the pipeline has computed. */
export class Synchronizer {
  /** The nginx.conf that nginx is running. */
  text: string
  #state: NginxSyncState
  readonly #pipeline: Pipeline
  /** Performs the side effects, such as running `nginx -t`, reloading and reporting. */
  readonly #port: SyncPort
  readonly #options: SynchronizerOptions
  /** What `text` was rendered from; `undefined` until this controller has loaded or adopted a configuration. */
  #running: RenderedConfig | undefined
  /** The configuration that is being loaded. `#test` sets it, and the next `#render` clears it. */
  #next: NextConfig | undefined
  /** Why `#next` needs a reload, for the report. */
  #reloadCauses: readonly ReloadCause[] = []
  /** Records the last rendered state as accepted. It is called once nginx serves that state. */
  #accept: ReturnType<typeof checkpoint> | undefined
  readonly #runningCommands = new Set<Promise<void>>()
  /** Repeats the `nginx -t` test of each quarantined object, and releases the object once it passes. */
  readonly #retries: Retries
  /** While reloads keep failing, makes a path return 503 if its new access check still waits for a reload. */
  readonly #guard: AccessGuard
  readonly #updater: PipelineUpdater
  readonly #pusher: DataPusher
  /** When `#test` last started `nginx -t`. */
  #testedAtMs = 0
  /** The time since which the running configuration has failed `nginx -t` and blocked a reload. */
  #outageSinceMs: number | undefined
  #isClosed = false

  constructor(pipeline: Pipeline, port: SyncPort, options: SynchronizerOptions) {
    const text = options.found?.config
    this.text = text ?? ''
    this.#state = initialSyncState(options.found && { loaded: text === undefined ? undefined : loadedConfigOf(text) })
    this.#pipeline = pipeline
    this.#port = port
    this.#options = options
    this.#retries = new Retries(() => port.nowMs(), options.parallelTests)
    this.#guard = new AccessGuard(pipeline, port)
    this.#updater = new PipelineUpdater(pipeline, port, this.#retries, () => this.#state.hasStarted)
    this.#pusher = new DataPusher(pipeline, port)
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
      const result = this.#execute(command)
      if (result === undefined) continue
      const done: Promise<void> = result
        .catch((error): NginxSyncEvent => ({ kind: 'failed', error, hasUnpushed: this.#pusher.hasUnwrittenFiles() }))
        .then((resultEvent) => {
          this.#runningCommands.delete(done)
          this.dispatch(resultEvent)
        })
      this.#runningCommands.add(done)
    }
  }

  /** Runs the timed work of `#retries` and `#guard`, if any is due. Call it every second. */
  tick(): void {
    if (this.#isClosed) return
    this.#retries.runDue(() => this.dispatch({ kind: 'changed' }))
    if (this.#running !== undefined && this.#guard.isDue()) this.dispatch({ kind: 'overdue' })
  }

  /** Stops handling events, and waits for the running commands to finish. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#retries.close()
    await Promise.all(this.#runningCommands)
  }

  /** Starts a command. Returns the event that reports its result, or `undefined` if the command has none. */
  #execute(command: NginxSyncCommand): Promise<NginxSyncEvent> | undefined {
    const port = this.#port
    switch (command.kind) {
      case 'render':
        return this.#render()
      case 'adopt':
        return this.#adopt()
      case 'check-regexes':
        return this.#checkRegexes()
      case 'push':
        return this.#push(command.scope)
      case 'push-early':
        return this.#pusher.writeNewFiles().then((files) => this.#pushEarly(command.loaded.classes, files))
      case 'side-push':
        return this.#sidePush(command.loaded)
      case 'test':
        return this.#test()
      case 'isolate':
        return this.#isolate(command.message)
      case 'reload':
        return this.#reload()
      case 'accept':
        if (this.#accept)
          port.report({ kind: 'accepted', ...this.#accept(), certificates: this.#pusher.pushedCertificates })
        this.#pusher.pushedCertificates = []
        this.#outageSinceMs = undefined
        break
      case 'report-unread':
        // Unread Secrets are needed by the configuration, but have not been fetched from the API server yet.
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
    const hasNewPatterns = await this.#updater.update(() => this.#port.beforeUpdate())
    this.#accept = checkpoint(pipeline)
    const wanted = {
      baseConfigId: pipeline.baseConfig.id,
      classes: pipeline.outputs.classes.entries().map(([name]) => name),
      hasNewPatterns,
      unreadSecrets: pipeline.view.unreadSecrets().size,
      mustDelayReload: pipeline.settings.model.settings['enable-serial-reloads'] && this.#port.hasOldWorkers(),
    }
    return { kind: 'rendered', wanted }
  }

  /** Takes over, without a reload, an nginx that another controller process started. */
  async #adopt(): Promise<NginxSyncEvent> {
    const { baseConfig, outputs, settings, quarantine } = this.#pipeline
    await this.#port.takeOver()
    this.#running = {
      baseConfig,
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
  async #checkRegexes(): Promise<NginxSyncEvent> {
    const { patterns } = this.#pipeline.outputs
    const errors = await this.#port.refusedPatterns(added(patterns).map(([pattern]) => pattern))
    const changedPatterns = patterns.changes().map(([pattern]) => pattern)
    patterns.commit(changedPatterns.filter((pattern) => !errors.has(pattern)))
    if (errors.size === 0) return { kind: 'regexes-checked' }
    const entries = entriesOfInvalidRegexes(this.#pipeline, this.#port, errors)
    this.#quarantine(entries)
    return { kind: entries.length > 0 ? 'quarantined' : 'regexes-checked' }
  }

  #quarantine(entries: readonly RetestableEntry[]): void {
    const uniqueEntries = new Map(entries.map((entry) => [`${entry.kind} ${entry.key}`, entry]))
    for (const { retest, ...entry } of uniqueEntries.values()) {
      this.#retries.enforce(this.#pipeline.quarantine, entry, retest)
      this.#port.report({ kind: 'quarantined', entry })
    }
  }

  async #push(scope: PushScope): Promise<NginxSyncEvent> {
    const { outputs } = this.#pipeline
    const files = await this.#pusher.writeNewFiles()
    if (scope === 'changes') await this.#pusher.pushChange(pendingChange(outputs), files, this.#next)
    else await this.#pusher.pushAll(scope, this.#next)
    // Record that nginx now applies the changed access checks. After a reload, `#reload` does that instead, because the
    // pipeline may already differ from what nginx loaded.
    const followsReload = this.#next !== undefined
    if (!followsReload) commitAccess(outputs, pendingAccess(outputs))
    await this.#guard.release()
    return { kind: 'pushed' }
  }

  /** Pushes the changes that the running nginx can serve with only the settings classes in `classes`. */
  async #pushEarly(classes: ReadonlySet<string>, files: readonly NamedFile[]): Promise<NginxSyncEvent> {
    const { outputs } = this.#pipeline
    await this.#pusher.pushChange(earlyChange(this.#pipeline, classes), files, this.#next)
    if (this.#running !== undefined) {
      const access = pushedAccess(outputs, this.#running.baseConfig)
      commitAccess(outputs, access)
      // The pushed routes are also added to a reload in progress, so `#reload` commits these access checks again.
      this.#next?.access.push(access)
      await this.#guard.update(this.#running.baseConfig)
    }
    return { kind: 'pushed' }
  }

  /**
   * Pushes the changes that both the running and the next configuration can serve, while a slow step such as a test or
   * reload is in progress.
   */
  async #sidePush(loaded: LoadedConfig): Promise<NginxSyncEvent> {
    try {
      // `update` resolves to true if there are new regexes. Repeat it until none of them has to be quarantined.
      while (await this.#updater.update()) {
        const result = await this.#checkRegexes()
        if (result.kind !== 'quarantined') break
      }
      const classesInBoth = this.#next?.classes.map(({ name }) => name).filter((name) => loaded.classes.has(name))
      // If a file cannot be written, only the routes that refer to it are held back. The next sync reports the error.
      const files = await this.#pusher.writeNewFiles().catch(() => [])
      await this.#pushEarly(new Set(classesInBoth ?? loaded.classes), files)
    } catch {
      // nginx's data is now unknown, so the next sync sends everything and reports any error.
      this.dispatch({ kind: 'data-lost' })
    }
    return { kind: 'side-pushed' }
  }

  async #test(): Promise<NginxSyncEvent> {
    const { loaded } = this.#state
    this.#next = new NextConfig(this.#pipeline, this.#running)
    this.#reloadCauses =
      loaded && this.#running
        ? reasonsToReload(this.#pipeline, loaded, this.#running.baseConfig)
        : [{ kind: 'start', text: 'start' }]
    this.#testedAtMs = this.#port.nowMs()
    const rejection = await this.#port.test(this.#next)
    return rejection === undefined ? { kind: 'tested' } : { kind: 'rejected', message: rejection.message }
  }

  /**
   * Finds what made `nginx -t` fail with `message`, and leaves it out. It first suspects a new version of the user's
   * extension module (the `--extension` flag), then the unused settings classes, and then the cluster's objects. In
   * each case the result is the event `quarantined`, which makes the state machine render again.
   */
  async #isolate(message: string): Promise<NginxSyncEvent> {
    const { baseConfig, used: usedClasses, classes, files } = this.#next as NextConfig
    const extension = this.#updater.newExtension()
    const failingTest = extension && (await findExtensionFailure(this.#pipeline, this.#port.test))
    if (failingTest !== undefined) {
      if (this.#pipeline.extension === extension) this.#updater.revertExtension(message, failingTest)
      return { kind: 'quarantined' }
    }
    // `classes` also has unused settings classes, kept from the running configuration. Try without them, because they
    // may read a variable that no snippet defines any more.
    if (classes.length > usedClasses.length) {
      const rejection = await this.#port.test({ text: baseConfig.textWith(usedClasses), files })
      if (rejection === undefined) {
        // The next configuration takes its unused classes from this list, and so will have none.
        this.#running &&= { ...this.#running, classes: [] }
        return { kind: 'quarantined' }
      }
    }
    this.#port.report({ kind: 'rejected', message })
    const entries = await findRejected(
      this.#pipeline,
      this.#port.test,
      this.#options.parallelTests,
      this.#runningConfig(),
    )
    this.#quarantine(entries)
    // The search uses the current cluster, so finding nothing is an error only if nothing has changed since the test.
    if (entries.length === 0 && !this.#state.isDirty) throw new Error(`nginx rejects the configuration: ${message}`)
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
      isOverdue: () => this.#outageSinceMs !== undefined && this.#port.nowMs() - this.#outageSinceMs >= outageLimitMs,
      test: async () => {
        const rejection = await this.#port.test({ text: this.text, files: [] })
        if (rejection === undefined) this.#outageSinceMs = undefined
        else this.#outageSinceMs ??= this.#testedAtMs
        return rejection
      },
    }
  }

  async #reload(): Promise<NginxSyncEvent> {
    const { text, baseConfig, classes, settings, contents, files, data, access } = this.#next as NextConfig
    // `isForeign` means that another controller process started nginx, so its shared-memory data is unknown.
    await this.#port.reload({ text, files, data, isForeign: this.#state.isForeign })
    this.#pipeline.outputs.data.routes.commitAll(data.routes)
    for (const update of access) commitAccess(this.#pipeline.outputs, update)
    this.text = text
    this.#running = { baseConfig, classes, settings, contents }
    this.#port.report({
      kind: 'reloaded',
      reasons: this.#reloadCauses.map((reason) => reason.text),
      causes: this.#reloadCauses.map(({ kind }) => kind),
      text,
    })
    return {
      kind: 'reloaded',
      loaded: { baseConfigId: baseConfig.id, classes: new Set(classes.map(({ name }) => name)) },
    }
  }
}

/** Reads the ID of the base configuration and the names of the settings classes from an nginx.conf. */
function loadedConfigOf(text: string): LoadedConfig {
  const recorded = readFrame(text)
  // `frame` is the ID. An nginx.conf without a routing table records none, and its whole text serves as one.
  return { baseConfigId: recorded?.frame ?? text, classes: new Set(recorded?.classes) }
}
