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
// The *base configuration* is nginx.conf without its settings classes. To `commit` a pipeline output is to record that
// its changes are handled.
//
// The *access checks* of a path are its source ranges, authentication and the like. `commitAccessChanges` records which
// of them nginx applies, so that `#accessGuard` knows which are still waiting for a reload.

import { readFrame } from '../../generate/routing/render-routed.ts'
import type { ReloadCause } from '../../generate/shared-memory/reload-causes.ts'
import type { NamedFile } from '../../read/model/tls.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { AccessGuard } from './access-guard.ts'
import { commitAccessChanges, pushedAccessChanges, uncommittedAccessChanges } from './applied-access.ts'
import { captureCheckpoint } from './checkpoint.ts'
import { DataPusher } from './data-pusher.ts'
import { findEntriesToQuarantine, findExtensionFailure, type RunningConfigProbe } from './find-rejected.ts'
import { buildRegexQuarantineEntries } from './invalid-regexes.ts'
import { NextConfig, type RenderedConfig } from './next-config.ts'
import { addedEntries, preparePreReloadChange, reasonsToReload, unpushedDataChange } from './pending.ts'
import { PipelineUpdater } from './pipeline-updater.ts'
import { type RetestableEntry, RetestScheduler } from './retries.ts'
import { initialSyncState, stepSyncMachine } from './sync-machine.ts'
import type { LoadedConfig, NginxSyncCommand, NginxSyncEvent, NginxSyncState, PushScope } from './sync-machine-types.ts'
import type { SyncEffects } from './sync-port.ts'

/** The limits on reloads and on concurrent runs of `nginx -t`. */
export interface SynchronizerOptions {
  readonly reloadsPerSecond: number
  readonly parallelTests: number
  /**
   * Set if an nginx is already running. `configText` is the nginx.conf that its workers have loaded, if that is known.
   */
  readonly existingNginx?: { readonly configText: string | undefined } | undefined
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
  readonly #effects: SyncEffects
  readonly #options: SynchronizerOptions
  /** What `text` was rendered from; `undefined` until this controller has loaded or adopted a configuration. */
  #runningRenderedConfig: RenderedConfig | undefined
  /** The configuration that is being loaded. `#test` sets it, and the next `#render` clears it. */
  #nextConfig: NextConfig | undefined
  /** Why `#nextConfig` needs a reload, for the report. */
  #reloadCauses: readonly ReloadCause[] = []
  /** Records the last rendered state as accepted. It is called once nginx serves that state. */
  #commitCheckpoint: ReturnType<typeof captureCheckpoint> | undefined
  readonly #runningCommands = new Set<Promise<void>>()
  /** Repeats the `nginx -t` test of each quarantined object, and releases the object once it passes. */
  readonly #retestScheduler: RetestScheduler
  /** While reloads keep failing, makes a path return 503 if its new access check still waits for a reload. */
  readonly #accessGuard: AccessGuard
  readonly #updater: PipelineUpdater
  readonly #pusher: DataPusher
  /** When `#test` last started `nginx -t`. */
  #testedAtMs = 0
  /** The time since which the running configuration has failed `nginx -t` and blocked a reload. */
  #outageSinceMs: number | undefined
  #isClosed = false

  constructor(pipeline: Pipeline, effects: SyncEffects, options: SynchronizerOptions) {
    const text = options.existingNginx?.configText
    this.text = text ?? ''
    this.#state = initialSyncState(
      options.existingNginx && { loaded: text === undefined ? undefined : parseLoadedConfig(text) },
    )
    this.#pipeline = pipeline
    this.#effects = effects
    this.#options = options
    this.#retestScheduler = new RetestScheduler(() => effects.nowMs(), options.parallelTests)
    this.#accessGuard = new AccessGuard(pipeline, effects)
    this.#updater = new PipelineUpdater(pipeline, effects, this.#retestScheduler, () => this.#state.hasSyncedOnce)
    this.#pusher = new DataPusher(pipeline, effects)
  }

  get state(): NginxSyncState {
    return this.#state
  }

  dispatch(event: NginxSyncEvent): void {
    if (this.#isClosed) return
    if (event.kind === 'failed' || event.kind === 'rejected') this.#accessGuard.noteFailure()
    const { state, commands } = stepSyncMachine(this.#state, event, { ...this.#options, nowMs: this.#effects.nowMs() })
    this.#state = state
    for (const command of commands) {
      const result = this.#execute(command)
      if (result === undefined) continue
      const done: Promise<void> = result
        .catch(
          (error): NginxSyncEvent => ({ kind: 'failed', error, hasUnpushedChanges: this.#pusher.hasUnwrittenFiles() }),
        )
        .then((resultEvent) => {
          this.#runningCommands.delete(done)
          this.dispatch(resultEvent)
        })
      this.#runningCommands.add(done)
    }
  }

  /** Runs the timed work of `#retestScheduler`, `#updater` and `#accessGuard`, if any is due. Call it every second. */
  tick(): void {
    if (this.#isClosed) return
    this.#retestScheduler.runDue(() => this.dispatch({ kind: 'changed' }))
    if (this.#updater.retryExtension(this.#effects.nowMs())) this.dispatch({ kind: 'changed' })
    if (this.#runningRenderedConfig !== undefined && this.#accessGuard.needsUpdate()) this.dispatch({ kind: 'overdue' })
  }

  /** Stops handling events, and waits for the running commands to finish. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#retestScheduler.close()
    await Promise.all(this.#runningCommands)
  }

  /** Starts a command. Returns the event that reports its result, or `undefined` if the command has none. */
  #execute(command: NginxSyncCommand): Promise<NginxSyncEvent> | undefined {
    const effects = this.#effects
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
        return this.#pusher.writeNewFiles().then((files) => this.#pushEarly(command.loaded.settingsClasses, files))
      case 'side-push':
        return this.#sidePush(command.loaded)
      case 'test':
        return this.#test()
      case 'isolate':
        return this.#isolate(command.message)
      case 'reload':
        return this.#reload()
      case 'accept':
        if (this.#commitCheckpoint)
          effects.report({
            kind: 'accepted',
            ...this.#commitCheckpoint(),
            certificates: this.#pusher.pushedCertificates,
          })
        this.#pusher.pushedCertificates = []
        this.#outageSinceMs = undefined
        break
      case 'report-unread':
        // Unread Secrets are needed by the configuration, but have not been fetched from the API server yet.
        effects.report({ kind: 'unread-secrets', count: this.#state.wanted?.unreadSecretCount ?? 0 })
        break
      case 'report-failure':
        effects.report({ ...command, kind: 'failed' })
        break
      case 'wake':
        effects.wakeAt(command.atMs)
    }
    return undefined
  }

  async #render(): Promise<NginxSyncEvent> {
    const pipeline = this.#pipeline
    this.#nextConfig = undefined
    const hasUncheckedRegexes = await this.#updater.update(() => this.#effects.afterUpdate())
    this.#commitCheckpoint = captureCheckpoint(pipeline)
    const wanted = {
      baseConfigId: pipeline.baseConfig.id,
      settingsClasses: pipeline.outputs.settingsClasses.entries().map(([name]) => name),
      hasUncheckedRegexes,
      unreadSecretCount: pipeline.view.unfetchedSecrets().size,
      mustDelayReload: pipeline.settings.baseModel.settings['enable-serial-reloads'] && this.#effects.hasOldWorkers(),
    }
    return { kind: 'rendered', wanted }
  }

  /** Takes over, without a reload, an nginx that another controller process started. */
  async #adopt(): Promise<NginxSyncEvent> {
    const { baseConfig, outputs, settings, quarantine } = this.#pipeline
    await this.#effects.takeOver()
    this.#runningRenderedConfig = {
      baseConfig,
      settingsClasses: outputs.settingsClasses.values(),
      settings,
      gatewayContentKeys: quarantine.usedContents(),
    }
    this.#effects.report({ kind: 'adopted', text: this.text })
    return { kind: 'adopted' }
  }

  /**
   * Has the running nginx compile each new regex, and quarantines the objects whose regex fails. `nginx -t` cannot do
   * this, because it never sees the routing table.
   */
  async #checkRegexes(): Promise<NginxSyncEvent> {
    const { regexUses } = this.#pipeline.outputs
    const errors = await this.#effects.refusedPatterns(addedEntries(regexUses).map(([pattern]) => pattern))
    const changedPatterns = regexUses.uncommittedChanges().map(([pattern]) => pattern)
    regexUses.commit(changedPatterns.filter((pattern) => !errors.has(pattern)))
    if (errors.size === 0) return { kind: 'regexes-checked' }
    const entries = buildRegexQuarantineEntries(this.#pipeline, this.#effects, errors)
    this.#quarantine(entries)
    return { kind: entries.length > 0 ? 'quarantined' : 'regexes-checked' }
  }

  #quarantine(entries: readonly RetestableEntry[]): void {
    const uniqueEntries = new Map(entries.map((entry) => [`${entry.kind} ${entry.key}`, entry]))
    for (const { retest, ...entry } of uniqueEntries.values()) {
      this.#retestScheduler.quarantineUntilPasses(this.#pipeline.quarantine, entry, retest)
      this.#effects.report({ kind: 'quarantined', entry })
    }
  }

  async #push(scope: PushScope): Promise<NginxSyncEvent> {
    const { outputs } = this.#pipeline
    const files = await this.#pusher.writeNewFiles()
    if (scope === 'changes') await this.#pusher.pushChange(unpushedDataChange(outputs), files, this.#nextConfig)
    else await this.#pusher.pushAll(scope, this.#nextConfig)
    // Record that nginx now applies the changed access checks. After a reload, `#reload` does that instead, because the
    // pipeline may already differ from what nginx loaded.
    const followsReload = this.#nextConfig !== undefined
    if (!followsReload) commitAccessChanges(outputs, uncommittedAccessChanges(outputs))
    await this.#accessGuard.clearDeniedPaths()
    return { kind: 'pushed' }
  }

  /** Pushes the changes that the running nginx can serve with only the settings classes in `loadedClasses`. */
  async #pushEarly(loadedClasses: ReadonlySet<string>, files: readonly NamedFile[]): Promise<NginxSyncEvent> {
    const { outputs } = this.#pipeline
    await this.#pusher.pushChange(preparePreReloadChange(this.#pipeline, loadedClasses), files, this.#nextConfig)
    if (this.#runningRenderedConfig !== undefined) {
      const access = pushedAccessChanges(outputs, this.#runningRenderedConfig.baseConfig)
      commitAccessChanges(outputs, access)
      // The pushed routes are also added to a reload in progress, so `#reload` commits these access checks again.
      this.#nextConfig?.accessUpdates.push(access)
      await this.#accessGuard.denyPendingPaths(this.#runningRenderedConfig.baseConfig)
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
      const classesInBoth = this.#nextConfig?.settingsClasses
        .map(({ name }) => name)
        .filter((name) => loaded.settingsClasses.has(name))
      // If a file cannot be written, only the routes that refer to it are held back. The next sync reports the error.
      const files = await this.#pusher.writeNewFiles().catch(() => [])
      await this.#pushEarly(new Set(classesInBoth ?? loaded.settingsClasses), files)
    } catch {
      // nginx's data is now unknown, so the next sync sends everything and reports any error.
      this.dispatch({ kind: 'data-lost' })
    }
    return { kind: 'side-pushed' }
  }

  async #test(): Promise<NginxSyncEvent> {
    const { loaded } = this.#state
    this.#nextConfig = new NextConfig(this.#pipeline, this.#runningRenderedConfig)
    this.#reloadCauses =
      loaded && this.#runningRenderedConfig
        ? reasonsToReload(this.#pipeline, loaded, this.#runningRenderedConfig.baseConfig)
        : [{ kind: 'start', text: 'start' }]
    this.#testedAtMs = this.#effects.nowMs()
    const rejection = await this.#effects.test(this.#nextConfig)
    return rejection === undefined ? { kind: 'tested' } : { kind: 'rejected', message: rejection.message }
  }

  /**
   * Finds what made `nginx -t` fail with `message`, and leaves it out. It first suspects a new version of the user's
   * extension module (the `--extension` flag), then the unused settings classes, and then the cluster's objects. The
   * result is always the event `quarantined`, which makes the state machine render again, even if nothing was left out.
   */
  async #isolate(message: string): Promise<NginxSyncEvent> {
    const { baseConfig, usedSettingsClasses, settingsClasses, files } = this.#nextConfig as NextConfig
    const extension = this.#updater.unacceptedExtension()
    const failingTest = extension && (await findExtensionFailure(this.#pipeline, this.#effects.test))
    if (failingTest !== undefined) {
      if (this.#pipeline.extension === extension) this.#updater.revertExtension(message, failingTest)
      return { kind: 'quarantined' }
    }
    // `settingsClasses` also has unused settings classes, kept from the running configuration. Try without them,
    // because they may read a variable that no snippet defines any more.
    if (settingsClasses.length > usedSettingsClasses.length) {
      const rejection = await this.#effects.test({ text: baseConfig.printWithClasses(usedSettingsClasses), files })
      if (rejection === undefined) {
        // The next configuration takes its unused classes from this list, and so will have none.
        this.#runningRenderedConfig &&= { ...this.#runningRenderedConfig, settingsClasses: [] }
        return { kind: 'quarantined' }
      }
    }
    this.#effects.report({ kind: 'rejected', message })
    const entries = await findEntriesToQuarantine(
      this.#pipeline,
      this.#effects.test,
      this.#options.parallelTests,
      this.#createRunningConfigProbe(),
    )
    this.#quarantine(entries)
    // The search uses the current cluster, so finding nothing is an error only if nothing has changed since the test.
    if (entries.length === 0 && !this.#state.isDirty) throw new Error(`nginx rejects the configuration: ${message}`)
    return { kind: 'quarantined' }
  }

  /**
   * Describes the running configuration for `findEntriesToQuarantine`. Returns `undefined` while nginx is down or runs
   * another controller's configuration, since there is then none to preserve.
   */
  #createRunningConfigProbe(): RunningConfigProbe | undefined {
    if (this.#state.loaded === undefined || this.#runningRenderedConfig === undefined) return undefined
    return {
      gatewayContentKeys: this.#runningRenderedConfig.gatewayContentKeys,
      hasFailedTooLong: () =>
        this.#outageSinceMs !== undefined && this.#effects.nowMs() - this.#outageSinceMs >= outageLimitMs,
      test: async () => {
        const rejection = await this.#effects.test({ text: this.text, files: [] })
        if (rejection === undefined) this.#outageSinceMs = undefined
        else this.#outageSinceMs ??= this.#testedAtMs
        return rejection
      },
    }
  }

  async #reload(): Promise<NginxSyncEvent> {
    const nextConfig = this.#nextConfig as NextConfig
    const { text, baseConfig, settingsClasses, settings, gatewayContentKeys, files, data, accessUpdates } = nextConfig
    // `isForeign` means that another controller process started nginx, so its shared-memory data is unknown.
    const waitedMs = await this.#effects.reload({ text, files, data, isForeign: this.#state.isForeign })
    this.#pipeline.outputs.sharedDictData.routes.commitAll(data.routes)
    for (const update of accessUpdates) commitAccessChanges(this.#pipeline.outputs, update)
    this.text = text
    this.#runningRenderedConfig = { baseConfig, settingsClasses, settings, gatewayContentKeys }
    this.#effects.report({
      kind: 'reloaded',
      reasons: this.#reloadCauses.map((reason) => reason.text),
      causes: this.#reloadCauses.map(({ kind }) => kind),
      text,
    })
    return {
      kind: 'reloaded',
      waitedMs,
      loaded: { baseConfigId: baseConfig.id, settingsClasses: new Set(settingsClasses.map(({ name }) => name)) },
    }
  }
}

/** Reads the ID of the base configuration and the names of the settings classes from an nginx.conf. */
function parseLoadedConfig(text: string): LoadedConfig {
  const recorded = readFrame(text)
  // `frame` is the ID. An nginx.conf without a routing table records none, and its whole text serves as one.
  return { baseConfigId: recorded?.frame ?? text, settingsClasses: new Set(recorded?.classes) }
}
