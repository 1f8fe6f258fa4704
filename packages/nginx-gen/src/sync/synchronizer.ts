// Carries out the commands of the sync machine, on the pipeline and through the port.

import type { DynamicData } from '../dynamic/backends.ts'
import { type DataChange, isEmptyChange } from '../dynamic/plan-update.ts'
import { readFrame } from '../routes/render-routed.ts'
import type { SettingsClass } from '../routes/settings-class.ts'
import { findRejected, quarantinedIngress } from './find-rejected.ts'
import type { WantedFrame } from './frame-stages.ts'
import {
  accept,
  added,
  earlyBackends,
  earlyChange,
  newCertificates,
  pendingChange,
  reasonsToReload,
  wholeData,
} from './pending.ts'
import type { Pipeline } from './pipeline.ts'
import type { Quarantined } from './quarantine.ts'
import {
  initialSyncState,
  type PushScope,
  type SyncCommand,
  type SyncEvent,
  type SyncState,
  syncStep,
} from './sync-machine.ts'
import type { Accepted, SyncPort } from './sync-port.ts'

/** The limits, and an nginx that already runs. */
export interface SynchronizerOptions {
  readonly reloadsPerSecond: number
  readonly parallelTests: number
  /** `config` is the text that its workers have read, if that is known. */
  readonly found?: { readonly config: string | undefined } | undefined
}

/** An unused class costs nginx some kilobytes; one that comes back costs a reload. */
const maxUnusedClasses = 64

/** Keeps nginx at what the pipeline wants. */
export class Synchronizer {
  /** The configuration that nginx runs. */
  text: string
  #state: SyncState
  readonly #pipeline: Pipeline
  readonly #port: SyncPort
  readonly #options: SynchronizerOptions
  /** The frame and the classes of `text`, as far as they were rendered here. */
  #running:
    | { readonly frame: WantedFrame; readonly classes: readonly SettingsClass[]; readonly settings: unknown }
    | undefined
  #candidate: { readonly text: string; readonly classes: readonly SettingsClass[] } = { text: '', classes: [] }
  #certificates: Accepted['certificates'] = []
  readonly #work = new Set<Promise<void>>()
  #isClosed = false

  constructor(pipeline: Pipeline, port: SyncPort, options: SynchronizerOptions) {
    const text = options.found?.config
    const { frame, classes } = readFrame(text ?? '') ?? { frame: text, classes: [] }
    this.text = text ?? ''
    this.#state = initialSyncState(
      options.found && { loaded: frame === undefined ? undefined : { frame, classes: new Set(classes) } },
    )
    this.#pipeline = pipeline
    this.#port = port
    this.#options = options
  }

  get state(): SyncState {
    return this.#state
  }

  dispatch(event: SyncEvent): void {
    if (this.#isClosed) return
    const { state, commands } = syncStep(this.#state, event, { ...this.#options, nowMs: this.#port.nowMs() })
    this.#state = state
    for (const command of commands) {
      const work: Promise<void> | undefined = this.#execute(command)
        ?.catch((error): SyncEvent => ({ kind: 'failed', error }))
        .then((next) => {
          if (work !== undefined) this.#work.delete(work)
          this.dispatch(next)
        })
      if (work !== undefined) this.#work.add(work)
    }
  }

  /** Lets the running commands finish. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#work)
  }

  #execute(command: SyncCommand): Promise<SyncEvent> | undefined {
    const port = this.#port
    switch (command.kind) {
      case 'render':
        return this.#render()
      case 'adopt':
        return this.#adopt()
      case 'audit':
        return this.#audit()
      case 'push':
        return this.#push(pendingChange(this.#pipeline.outputs), command.scope)
      case 'push-early':
        return this.#push(earlyChange(this.#pipeline.outputs, command.loaded), 'changes')
      case 'push-endpoints':
        return this.#pushEndpoints()
      case 'test':
        return this.#test()
      case 'isolate':
        return this.#isolate(command.message)
      case 'reload':
        return this.#reload()
      case 'accept':
        port.report({ kind: 'accepted', ...accept(this.#pipeline), certificates: this.#certificates })
        this.#certificates = []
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

  async #render(): Promise<SyncEvent> {
    const pipeline = this.#pipeline
    const { outputs } = pipeline
    // The changes of one turn of the event loop are one rendering.
    await undefined
    // Looking up a Secret has it read, and its content may name another.
    for (let rounds = 0, isDue = true; isDue; rounds++) {
      this.#update()
      const names =
        outputs.externalNames.changes().length > 0 ? outputs.externalNames.entries().map(([name]) => name) : undefined
      outputs.externalNames.commit()
      isDue = (await this.#port.settle(names, this.#state.hasStarted)) && rounds < 3
    }
    const wanted = {
      frame: pipeline.frame.id,
      classes: outputs.classes.entries().map(([name]) => name),
      hasNewPatterns: added(outputs.patterns).length > 0,
      unreadSecrets: pipeline.view.unreadSecrets().size,
      mustDelayReload: pipeline.settings.model.settings['enable-serial-reloads'] && this.#port.hasOldWorkers(),
    }
    if (!wanted.hasNewPatterns) outputs.patterns.commit()
    return { kind: 'rendered', wanted }
  }

  #update(): void {
    this.#port.beforeUpdate()
    try {
      this.#pipeline.update()
    } catch (error) {
      if (!this.#giveUpExtension(error instanceof Error ? error.message : String(error))) throw error
      this.#pipeline.update()
    }
  }

  #giveUpExtension(message: string): boolean {
    const { extension, quarantine } = this.#pipeline
    if (extension === undefined || extension === quarantine.lastGood.extension) return false
    this.#pipeline.configure({}, quarantine.lastGood)
    this.#port.report({ kind: 'extension-rejected', file: extension.file, message })
    return true
  }

  async #adopt(): Promise<SyncEvent> {
    const { frame, outputs, settings } = this.#pipeline
    await this.#port.takeOver()
    this.#running = { frame, classes: outputs.classes.values(), settings }
    this.#port.report({ kind: 'adopted', text: this.text })
    return { kind: 'adopted' }
  }

  /** A regex in the routing table does not pass `nginx -t`, so the running nginx compiles each new one first. */
  async #audit(): Promise<SyncEvent> {
    const pipeline = this.#pipeline
    const { patterns } = pipeline.outputs
    const refused = await this.#port.refusedPatterns(added(patterns).map(([pattern]) => pattern))
    patterns.commit(patterns.changes().flatMap(([pattern]) => (refused.has(pattern) ? [] : pattern)))
    const entries = [...refused].flatMap(([pattern, message]) =>
      patterns
        .all(pattern)
        .flatMap(({ ingress }): readonly Quarantined[] =>
          ingress === undefined
            ? [{ kind: 'content', key: pattern, reason: `nginx rejects the regular expression: ${message}` }]
            : quarantinedIngress(pipeline, ingress.key, `${ingress.field}: the path is not a valid regex: ${message}`),
        ),
    )
    return this.#quarantine(entries) ?? { kind: 'audited' }
  }

  #quarantine(entries: readonly Quarantined[]): SyncEvent | undefined {
    for (const entry of new Map(entries.map((one) => [`${one.kind} ${one.key}`, one])).values()) {
      this.#pipeline.quarantine.add(entry)
      this.#port.report({ kind: 'quarantined', entry })
    }
    return entries.length > 0 ? { kind: 'quarantined' } : undefined
  }

  async #push(change: DataChange, scope: PushScope): Promise<SyncEvent> {
    const { outputs } = this.#pipeline
    const certificates = newCertificates(this.#pipeline)
    // A route may name a password file.
    await this.#port.writeFiles(added(outputs.files).map(([, file]) => file))
    outputs.files.commit()
    if (scope === 'all') await this.#port.pushAll(wholeData(outputs))
    if (scope === 'all-but-routes') {
      const { routes: _, ...rest } = wholeData(outputs)
      await this.#port.pushAll(rest)
    }
    const left =
      scope === 'changes'
        ? change
        : { backends: {}, servers: {}, certificates: {}, routes: scope === 'all' ? {} : change.routes }
    if (!isEmptyChange(left)) await this.#port.pushChange(left)
    for (const [kind, table] of Object.entries(outputs.data))
      table.commit(this.#state.phase === 'pushing' ? undefined : Object.keys(change[kind as keyof DynamicData]))
    this.#certificates = [...this.#certificates, ...certificates]
    return { kind: 'pushed' }
  }

  async #pushEndpoints(): Promise<SyncEvent> {
    const { outputs } = this.#pipeline
    // The changes of one turn of the event loop are one push.
    await undefined
    try {
      this.#pipeline.updateEndpoints()
      const change = earlyBackends(outputs)
      if (!isEmptyChange(change)) await this.#port.pushChange(change)
      outputs.data.backends.commit(Object.keys(change.backends))
    } catch {
      // Whether nginx has them is unknown, so the sync that is under way sends everything and reports what fails.
      this.dispatch({ kind: 'data-lost' })
    }
    return { kind: 'endpoints-pushed' }
  }

  async #test(): Promise<SyncEvent> {
    const { frame, outputs, settings } = this.#pipeline
    const { filesDir } = this.#pipeline.options
    // Under other settings, or once its file is removed, an unused class would be invalid.
    const unused = (this.#running?.settings === settings ? this.#running.classes : [])
      .filter((one) => outputs.classes.get(one.name) === undefined && !JSON.stringify(one).includes(filesDir))
      .slice(0, maxUnusedClasses)
    const classes = [...outputs.classes.values(), ...unused]
    this.#candidate = { text: frame.textWith(classes), classes }
    const rejection = await this.#port.test({ text: this.#candidate.text, files: outputs.files.values() })
    return rejection === undefined ? { kind: 'tested' } : { kind: 'rejected', message: rejection.message }
  }

  async #isolate(message: string): Promise<SyncEvent> {
    if (this.#giveUpExtension(message)) return { kind: 'quarantined' }
    // An unused class may read a variable that a snippet no longer defines.
    if (
      this.#running !== undefined &&
      this.#candidate.classes.length > this.#pipeline.outputs.classes.entries().length
    ) {
      const withUnused = this.#running
      this.#running = { ...withUnused, classes: [] }
      if ((await this.#test()).kind === 'tested') return { kind: 'tested' }
      this.#running = withUnused
    }
    this.#port.report({ kind: 'rejected', message })
    const found = this.#quarantine(await findRejected(this.#pipeline, this.#port.test, this.#options.parallelTests))
    // The search reads the cluster as it is now.
    if (found === undefined && !this.#state.isDirty) throw new Error(`nginx rejects the configuration: ${message}`)
    return { kind: 'quarantined' }
  }

  async #reload(): Promise<SyncEvent> {
    const { frame, outputs, settings } = this.#pipeline
    const { text, classes } = this.#candidate
    const { loaded, isForeign } = this.#state
    const reasons = loaded && this.#running ? reasonsToReload(this.#pipeline, loaded, this.#running.frame) : ['start']
    await this.#port.reload({
      text,
      files: outputs.files.values(),
      data: wholeData(outputs),
      isForeign,
    })
    outputs.data.routes.commit()
    this.text = text
    this.#running = { frame, classes, settings }
    this.#port.report({ kind: 'reloaded', reasons, text })
    return {
      kind: 'reloaded',
      loaded: { frame: frame.id, classes: new Set(classes.map(({ name }) => name)) },
    }
  }
}
