// A simulated controller whose machine has outages, such as a full disk. It is for the tests of the synchronizer
// (control/sync/), which checks each new configuration with `nginx -t` and then applies it. If nginx rejects one, the
// synchronizer searches for the invalid Ingress or ConfigMap key and leaves it out ("quarantines" it). Time advances in
// steps of 250 ms. Not exported from the package.

import type { KubeObject } from '@kubewire/kube-model'
import type { Rejection } from '../control/quarantine/match-error.ts'
import type { CandidateConfig } from '../control/sync/sync-port.ts'
import { fakeNginxTest, SyncSimulation } from './sync-simulation.ts'

const stepMs = 250

/**
 * The kinds of outage:
 *
 * - `names`: no `*.example.test` name resolves.
 * - `memory`: every `nginx -t` exits with 1.
 * - `fork`: `nginx -t` cannot start.
 * - `disk`: no new file can be written, so `nginx -t` and reloads fail too.
 * - `socket`: reloads fail, and no data can be pushed to nginx.
 */
export const outageKinds = ['names', 'memory', 'fork', 'disk', 'socket'] as const

/**
 * A `SyncSimulation` with the outages in `activeOutages`. Each `nginx -t` takes one step, so an outage can begin or end
 * at any point of the search for an invalid object.
 */
export class FailingMachine extends SyncSimulation {
  readonly activeOutages: Set<(typeof outageKinds)[number]> = new Set()
  /** How often the synchronizer has called `nginx -t`. */
  configTestCount = 0
  /** The time at which the synchronizer has asked to be woken. */
  #wakeMs = 0
  /** Resolvers that let the waiting `nginx -t` calls finish. */
  readonly #pendingTests: (() => void)[] = []

  constructor(objects: readonly KubeObject[]) {
    super(objects)
    // `port` is the synchronizer's interface to nginx and the clock. Its functions are replaced with ones that can
    // fail.
    const { port } = this
    const { writeFiles, reload, pushAll, pushChange } = port
    const failIfDown = async (...parts: readonly (typeof outageKinds)[number][]): Promise<void> => {
      for (const part of parts) if (this.activeOutages.has(part)) throw new Error(`${part} failed`)
    }
    const replaced: Partial<typeof port> = {
      wakeAt: (atMs) => {
        this.#wakeMs = atMs
      },
      test: async (candidate) => {
        this.configTestCount++
        await new Promise<void>((resolve) => this.#pendingTests.push(resolve))
        await failIfDown('disk', 'fork')
        return this.#rejectionOf(candidate)
      },
      writeFiles: async (files) => {
        if (files.some(({ name }) => !this.files.has(name))) await failIfDown('disk')
        await writeFiles(files)
      },
      reload: (request) => failIfDown('disk', 'socket').then(() => reload(request)),
      pushAll: (data) => failIfDown('socket').then(() => pushAll(data)),
      pushChange: (change) => failIfDown('socket').then(() => pushChange(change)),
    }
    Object.assign(port, replaced)
  }

  /** Advances the clock by this many seconds, and lets the synchronizer work in each step. */
  async advanceSeconds(seconds: number): Promise<this> {
    for (let elapsedMs = 0; elapsedMs < 1000 * seconds; elapsedMs += stepMs) {
      // The base class blocks the synchronizer's calls. `runPushes` releases those that send data to nginx, and
      // `run(1)` releases the next call of any kind.
      await this.runPushes()
      this.nowMs += stepMs
      if (this.synchronizer.state.phase === 'reloading') await this.run(1)
      for (const resolve of this.#pendingTests.splice(0)) resolve()
      if (this.nowMs >= this.#wakeMs) this.synchronizer.dispatch({ kind: 'elapsed' })
      this.synchronizer.tick()
    }
    return this.runPushes()
  }

  /** Returns the sorted keys of the quarantined Ingresses and ConfigMap settings. */
  quarantinedKeys(): readonly string[] {
    const { quarantine } = this.pipeline
    return [...quarantine.list('ingress'), ...quarantine.list('setting')].map(({ key }) => key).sort()
  }

  /** Returns the error of `nginx -t`, if any. An outage takes precedence over an error in the configuration itself. */
  #rejectionOf(candidate: CandidateConfig): Rejection | undefined {
    if (this.activeOutages.has('memory')) return { message: 'out of memory' }
    const name = this.activeOutages.has('names') ? /\w+\.example\.test/.exec(candidate.text) : null
    return name === null ? fakeNginxTest(candidate) : { message: `host not found in "${name}"` }
  }
}
