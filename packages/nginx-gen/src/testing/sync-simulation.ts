// Runs the controller's `Synchronizer` against a simulated cluster, clock and nginx, for the tests of control/sync/.
// Each call to nginx blocks until the test lets it run, so a test controls the order of events. Not exported from the
// package.
//
// The synchronizer brings nginx up to date in two ways. It pushes data (backends, certificates and the routing table,
// `routes`) to the workers' shared memory. For a new nginx.conf, it runs `nginx -t` and then reloads. The running
// nginx.conf must contain the settings class of each route.

import type { KubeObject } from '@kubewire/kube-model'
import type { PipelineChange } from '../control/graph/inputs.ts'
import type { Rejection } from '../control/quarantine/match-error.ts'
import type { CandidateConfig, ReloadRequest, SyncEffects, SyncReport } from '../control/sync/sync-port.ts'
import { Synchronizer } from '../control/sync/synchronizer.ts'
import { readFrame } from '../generate/routing/render-routed.ts'
import type { DynamicData } from '../generate/shared-memory/backends.ts'
import { type DataChange, settingsClassNamesIn } from '../generate/shared-memory/changes.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { SimulatedCluster } from './sync-cluster.ts'

/**
 * The processes whose crash a test can inject. A worker crash fails the next call to nginx, either before or after that
 * call takes effect.
 */
export const crashKinds = ['worker-before', 'worker-after', 'master', 'controller'] as const

type SharedMemoryData = { -readonly [K in keyof DynamicData]: Record<string, string> }

/**
 * A fake `nginx -t`. It rejects timeouts of 13 or 666 seconds, an undefined `$tier`, a duplicate `location /twice`, and
 * a file that contains `REJECTED`.
 */
export function fakeNginxTest({ text, files }: CandidateConfig): Rejection | undefined {
  const badTimeout = /(?:proxy_next_upstream_timeout|client_body_timeout) (?:13|666)s?\b/.exec(text)?.[0]
  if (badTimeout !== undefined) return { message: `${badTimeout} is rejected` }
  if (text.includes('$tier') && !text.includes('map $host $tier')) return { message: '$tier is rejected' }
  if (/(location \/twice)[\s\S]*\1/.test(text)) return { message: 'location /twice is rejected' }
  const usesBadFile = files.some(({ name, content }) => text.includes(name) && String(content).includes('REJECTED'))
  return usesBadFile ? { message: 'a file is rejected' } : undefined
}

function applyChange(entries: Record<string, string>, change: DataChange['routes']): void {
  for (const [key, text] of Object.entries(change))
    if (text === null) delete entries[key]
    else entries[key] = text
}

/** Yields for 60 microtasks, which lets all promises settle except those that are blocked on a call to nginx. */
async function flushMicrotasks(): Promise<void> {
  for (let turn = 0; turn < 60; turn++) await undefined
}

/** A `SimulatedCluster` with a `Synchronizer` and a fake nginx, which checks invariants after every call. */
export class SyncSimulation extends SimulatedCluster {
  /** The nginx.conf and shared memory of the running nginx, or `undefined` if it is not running. */
  nginx: { text: string; data: SharedMemoryData } | undefined
  /** The invariants that were broken: states in which a real nginx would answer wrongly, and false reports. */
  readonly violations: string[] = []
  /** The names of the calls to nginx that have run, such as `test`, `reload` or `push routes:2`. */
  readonly calls: string[] = []
  readonly reports: SyncReport[] = []
  /** The names of the files on disk. */
  readonly files: Set<string> = new Set()
  /** The DNS names of ExternalName Services that the controller keeps resolving. */
  watchedDnsNames: readonly string[] = []
  /** Whether workers from before the last reload are still running. Tests set this. */
  hasOldWorkers = false
  nowMs = 0
  synchronizer!: Synchronizer
  /** The synchronizer's interface to nginx and the clock. A test may replace its functions. */
  readonly port: SyncEffects = this.#createPort()
  #blockedCalls: { readonly name: string; readonly resolve: () => void }[] = []
  /** The routes for the reload in progress, which `amendReload` can still change. */
  #reloadRoutes: Record<string, string> | undefined
  /** The worker crash that fails the next call. */
  #pendingCrash: (typeof crashKinds)[number] | undefined
  /** When the synchronizer has asked to be woken. */
  #wakeMs = 0

  constructor(
    objects: readonly KubeObject[],
    options: Partial<ControllerOptions> = {},
    routes: 'data' | 'static' = 'data',
  ) {
    super(objects, options, { routes })
    this.#start()
  }

  /** Passes a cluster change to the pipeline, which translates objects into configuration, and wakes the sync. */
  override notifyChange(change: PipelineChange): this {
    if (this.pipeline.markChanged(change)) this.synchronizer.dispatch({ kind: 'changed' })
    return this
  }

  /**
   * Lets up to `calls` blocked calls run, or advances the clock while the synchronizer waits. Returns false once it is
   * idle.
   */
  async run(calls: number): Promise<boolean> {
    for (let remaining = calls; remaining > 0; remaining--) {
      await flushMicrotasks()
      const { phase } = this.synchronizer.state
      if (phase === 'idle') return false
      if (phase !== 'waiting') this.#blockedCalls.shift()?.resolve()
      else {
        this.nowMs = this.#wakeMs
        this.synchronizer.dispatch({ kind: 'elapsed' })
      }
    }
    await flushMicrotasks()
    return true
  }

  /** Runs until a call with this name is blocked. */
  async runUntil(name: string): Promise<this> {
    await flushMicrotasks()
    while (!this.#blockedCalls.some((call) => call.name === name))
      if (!(await this.run(1))) throw new Error(`no call ${name}: ${this.calls.slice(-10)}`)
    return this
  }

  /** Lets all data pushes and regex compilations run. Other calls, such as `nginx -t` or a reload, stay blocked. */
  async runPushes(): Promise<this> {
    for (;;) {
      await flushMicrotasks()
      const at = this.#blockedCalls.findIndex(({ name }) => /^(?:push|compile)/.test(name))
      if (at < 0) return this
      this.#blockedCalls.splice(at, 1)[0]?.resolve()
    }
  }

  /** Runs until the synchronizer is idle. Throws after about 400 steps, or more than 8 failures or rejections. */
  async runUntilIdle(): Promise<this> {
    const failureCount = (): number =>
      this.reports.filter(({ kind }) => kind === 'failed' || kind === 'rejected').length
    const before = failureCount()
    for (let calls = 0; await this.run(10); calls += 10) {
      if (calls > 400 || failureCount() > before + 8) throw new Error(`the sync does not end: ${this.calls.slice(-10)}`)
    }
    return this
  }

  /** Injects a crash of a worker, the nginx master or the controller. */
  async injectCrash(crash: (typeof crashKinds)[number]): Promise<void> {
    if (crash === 'master') {
      this.nginx = undefined
      this.synchronizer.dispatch({ kind: 'exited' })
    } else if (crash === 'controller') {
      void this.synchronizer.close()
      await flushMicrotasks()
      this.#blockedCalls = []
      this.#reloadRoutes = undefined
      this.pipeline = this.newPipeline()
      this.#start()
    } else this.#pendingCrash = crash
  }

  #start(): void {
    // A restarted controller finds the nginx of its predecessor still running.
    const existingNginx = this.nginx && { configText: this.nginx.text }
    this.synchronizer = new Synchronizer(this.pipeline, this.port, {
      reloadsPerSecond: 1,
      parallelTests: 2,
      existingNginx,
    })
    this.synchronizer.dispatch({ kind: 'changed' })
  }

  /** Blocks until the test lets this call run, and then applies its effect and any injected crash. */
  async #call<T>(name: string, effect: () => T): Promise<T> {
    await new Promise<void>((resolve) => this.#blockedCalls.push({ name, resolve }))
    const crash = this.#pendingCrash
    this.#pendingCrash = undefined
    this.calls.push(name)
    if (crash === 'worker-before') throw new Error(`${name} failed`)
    const result = effect()
    this.#checkRoutes(name)
    if (crash === 'worker-after') throw new Error(`the answer to ${name} failed`)
    return result
  }

  #callWorker<T>(name: string, effect: (data: SharedMemoryData) => T): Promise<T> {
    return this.#call(name, () => {
      if (this.nginx === undefined) throw new Error(`${name} failed`)
      return effect(this.nginx.data)
    })
  }

  /**
   * Records a violation for each route whose settings class or file the running nginx lacks. `after` is the name of the
   * call that has just run.
   */
  #checkRoutes(after: string): void {
    // The names of the settings classes in the running nginx.conf.
    const loadedSettingsClasses = readFrame(this.nginx?.text ?? '')?.classes ?? []
    // A configuration without settings classes has no Lua router, so nothing reads the routing table.
    if (loadedSettingsClasses.length === 0) return
    for (const [key, text] of Object.entries(this.nginx?.data.routes ?? {})) {
      if (settingsClassNamesIn(text).some((name) => !loadedSettingsClasses.includes(name)))
        this.violations.push(`${after}: ${key} lacks its class`)
      for (const [, file = ''] of text.matchAll(/\/files\/([\w.-]+)/g))
        if (!this.files.has(file)) this.violations.push(`${after}: ${key} lacks its file`)
    }
  }

  /** Reloads in two steps, as nginx does: the master reads the routes, and the new workers take over a moment later. */
  async #reload({ text, data, files }: ReloadRequest): Promise<void> {
    const reloadRoutes = { ...data.routes }
    this.#reloadRoutes = reloadRoutes
    for (const { name } of files) this.files.add(name)
    try {
      const routes = await this.#call('reload', () => ({ ...reloadRoutes }))
      await this.#call('switch', () => {
        if (fakeNginxTest({ text, files })) this.violations.push('reloaded with a rejected configuration')
        this.nginx = { text, data: { backends: {}, servers: {}, certificates: {}, ...this.nginx?.data, routes } }
      })
    } finally {
      this.#reloadRoutes = undefined
    }
  }

  /** Records a report of the synchronizer, and a violation if the report shows a bug or is false. */
  #recordReport(report: SyncReport): void {
    this.reports.push(report)
    // Any error other than an injected one, whose message ends in "failed", or a rejected configuration is a bug.
    if (report.kind === 'failed' && !/failed$|^Error: nginx rejects/.test(String(report.error)))
      this.violations.push(String((report.error as Error).stack))
    if (report.kind === 'accepted' && this.nginx !== undefined && this.nginx.text !== this.synchronizer.text)
      this.violations.push('accepted a configuration that nginx does not run')
  }

  /** Creates the fake nginx and clock that the synchronizer calls. */
  #createPort(): SyncEffects {
    const describeSizes = (change: DataChange): readonly string[] =>
      Object.entries(change).flatMap(([kind, part]) =>
        Object.keys(part).length ? `${kind}:${Object.keys(part).length}` : [],
      )
    return {
      nowMs: () => this.nowMs,
      wakeAt: (atMs) => {
        this.#wakeMs = atMs
      },
      beforeUpdate: () => {},
      // Pretends to resolve the DNS names of ExternalName Services.
      waitForDependencies: async (names) => {
        this.watchedDnsNames = names ?? this.watchedDnsNames
        return false
      },
      writeFiles: async (files) => {
        for (const { name } of files) this.files.add(name)
      },
      hasOldWorkers: () => this.hasOldWorkers,
      report: (report) => this.#recordReport(report),
      takeOver: () => this.#callWorker('take over', () => {}),
      test: (candidate) => {
        const rejection = fakeNginxTest(candidate)
        return this.#call('test', () => rejection)
      },
      // A worker compiles the regexes of new routes. Those that contain `(REJECTED)` fail, with the message `no`.
      refusedPatterns: (patterns) =>
        this.#callWorker(
          'compile',
          () => new Map(patterns.filter((pattern) => pattern.includes('(REJECTED)')).map((pattern) => [pattern, 'no'])),
        ),
      pushAll: (all) =>
        this.#callWorker('push all', (data) => {
          for (const [kind, part] of Object.entries(all)) data[kind as keyof SharedMemoryData] = { ...part }
        }),
      pushChange: (change) =>
        this.#callWorker(`push ${describeSizes(change)}`, (data) => {
          for (const [kind, part] of Object.entries(change)) applyChange(data[kind as keyof SharedMemoryData], part)
        }),
      reload: (request) => this.#reload(request),
      amendReload: (routes) => applyChange(this.#reloadRoutes ?? {}, routes),
    }
  }
}
