// The entry `@kubewire/informer/testing`. `scriptedSource` is an in-memory `ResourceSource` that a test controls: it
// can change objects, drop watches, fail requests and send arbitrary events. It uses no timers or sockets.

import { type KubeObject, keyOf, type ObjectKey } from '@kubewire/kube-model'
import { isOlder } from '../api/resource-version.ts'
import type { ListOptions, ListPage, ResourceSource, WatchFrame, WatchOptions } from '../api/source.ts'
import type { Status } from '../api/status.ts'
import { errorOfStatus, WatchError } from '../api/watch-error.ts'
import { createFrameQueue, type FrameQueue } from './frame-queue.ts'

export { type FakeClock, fakeClock, settle } from './fake-clock.ts'

/** Options of `scriptedSource`. */
export interface ScriptedSourceOptions {
  /**
   * Supports streamed lists (`sendInitialEvents`). Defaults to false, which rejects them with 422, like API servers
   * before 1.27.
   */
  readonly hasWatchList?: boolean
}

/** A resource source for tests, with methods to change its objects and make it fail. */
export interface ScriptedSource<T extends KubeObject> extends ResourceSource<T> {
  /** Every request so far, such as `list limit=500&resourceVersion=0` or `watch resourceVersion=7&…`. */
  readonly requests: readonly string[]
  /** The current objects, which a list returns. */
  readonly objects: ReadonlyMap<ObjectKey, T>
  /** The latest resourceVersion, as a number. Set it to make versions jump. */
  version: number
  /**
   * Stores the object and sends ADDED to the open watches. The object keeps its own resourceVersion if that is newer
   * than `version`, and otherwise gets `version + 1`.
   */
  add(object: T): void
  /** Like `add`, but sends MODIFIED. */
  modify(object: T): void
  /** Removes the object and sends DELETED to the open watches. */
  delete(object: T): void
  /** Simulates lost events: no watch, open or future, gets an event for what `change` adds, modifies or deletes. */
  silently(change: () => void): void
  /** Sends a BOOKMARK event with the current version to the open watches. */
  bookmark(): void
  /** Sends an arbitrary frame (one event of a watch stream) to the open watches. */
  frame(frame: WatchFrame<T>): void
  /** Makes the next watch request fail with 410. */
  expire(): void
  /** Ends the open watches, with `error` if given. */
  drop(error?: WatchError): void
  /** Makes the next `times` list or watch requests fail with this status or error. `times` defaults to 1. */
  refuse(verb: 'list' | 'watch', answer: Status | WatchError, times?: number): void
  /** Makes new list or watch requests hang until they are aborted. Pass `false` to serve new requests again. */
  stall(verb: 'list' | 'watch', isStalled?: boolean): void
  /** The number of watches that are open. */
  readonly openWatches: number
}

/**
 * Creates a fake source with the given initial objects. Pass it to `createInformer` to test code without an API server.
 */
export function scriptedSource<T extends KubeObject>(
  objects: readonly T[] = [],
  options: ScriptedSourceOptions = {},
): ScriptedSource<T> {
  return new InMemorySource(objects, options)
}

type Verb = 'list' | 'watch'

class InMemorySource<T extends KubeObject> implements ScriptedSource<T> {
  readonly requests: string[] = []
  readonly objects = new Map<ObjectKey, T>()
  version = 0
  readonly #hasWatchList: boolean
  readonly #watches = new Set<FrameQueue<WatchFrame<T>>>()
  readonly #pendingRejections: { readonly verb: Verb; readonly error: WatchError }[] = []
  readonly #stalledVerbs = new Set<Verb>()
  // The changes made outside `silently`, which are replayed to a watch that starts from an older version. The initial
  // objects are not included.
  readonly #history: { readonly version: number; readonly frame: WatchFrame<T> }[] = []
  #isSilent = false

  constructor(objects: readonly T[], { hasWatchList = false }: ScriptedSourceOptions) {
    this.#hasWatchList = hasWatchList
    for (const object of objects) this.#store(object)
  }

  get openWatches(): number {
    return this.#watches.size
  }

  async list(query: ListOptions, signal: AbortSignal): Promise<ListPage<T>> {
    await this.#receiveRequest('list', query, signal)
    const all = [...this.objects.values()]
    // The continue token is the index of the page's first object.
    const from = Number(query.continue ?? 0)
    // kube-apiserver serves version "0" from its watch cache, which does not paginate.
    const size = query.limit === undefined || query.resourceVersion === '0' ? all.length : query.limit
    const items = all.slice(from, from + size)
    const isLast = from + size >= all.length
    return { items, resourceVersion: String(this.version), ...(isLast ? {} : { continue: String(from + size) }) }
  }

  async watch(query: WatchOptions, signal: AbortSignal): Promise<AsyncIterable<WatchFrame<T>>> {
    await this.#receiveRequest('watch', query, signal)
    if (query.sendInitialEvents && !this.#hasWatchList) throw statusError('watch', { code: 422, reason: 'Invalid' })
    const queue = createFrameQueue<WatchFrame<T>>(signal)
    this.#watches.add(queue)
    void queue.closed.then(() => this.#watches.delete(queue))
    if (query.sendInitialEvents) {
      for (const object of this.objects.values()) queue.push({ type: 'ADDED', object })
      queue.push({ type: 'BOOKMARK', resourceVersion: String(this.version), isInitialEventsEnd: true })
    } else {
      const from = query.resourceVersion ?? '0'
      for (const { version, frame } of this.#history) if (isOlder(from, String(version))) queue.push(frame)
    }
    return queue.frames()
  }

  add(object: T): void {
    this.#notify({ type: 'ADDED', object: this.#store(object) })
  }

  modify(object: T): void {
    this.#notify({ type: 'MODIFIED', object: this.#store(object) })
  }

  delete(object: T): void {
    const last = this.objects.get(keyOf(object)) ?? object
    this.objects.delete(keyOf(object))
    this.version++
    this.#notify({
      type: 'DELETED',
      object: { ...last, metadata: { ...last.metadata, resourceVersion: String(this.version) } },
    })
  }

  silently(change: () => void): void {
    this.#isSilent = true
    change()
    this.#isSilent = false
  }

  bookmark(): void {
    this.frame({ type: 'BOOKMARK', resourceVersion: String(this.version), isInitialEventsEnd: false })
  }

  frame(frame: WatchFrame<T>): void {
    for (const watch of this.#watches) watch.push(frame)
  }

  expire(): void {
    this.refuse('watch', { code: 410, reason: 'Expired', message: 'too old resource version' })
  }

  drop(error?: WatchError): void {
    for (const watch of this.#watches) watch.end(error)
  }

  refuse(verb: Verb, failure: Status | WatchError, times = 1): void {
    const error = failure instanceof WatchError ? failure : statusError(verb, failure)
    for (let i = 0; i < times; i++) this.#pendingRejections.push({ verb, error })
  }

  stall(verb: Verb, isStalled = true): void {
    if (isStalled) this.#stalledVerbs.add(verb)
    else this.#stalledVerbs.delete(verb)
  }

  #store(object: T): T {
    const givenVersion = Number(object.metadata?.resourceVersion)
    this.version = Number.isNaN(givenVersion) || givenVersion <= this.version ? this.version + 1 : givenVersion
    const stored = { ...object, metadata: { ...object.metadata, resourceVersion: String(this.version) } }
    this.objects.set(keyOf(stored), stored)
    return stored
  }

  #notify(frame: WatchFrame<T>): void {
    if (this.#isSilent) return
    this.#history.push({ version: this.version, frame })
    this.frame(frame)
  }

  /** Records a request. It then hangs if the verb is stalled, or throws the next error that `refuse` queued for it. */
  async #receiveRequest(verb: Verb, query: object, signal: AbortSignal): Promise<void> {
    this.requests.push(`${verb} ${printOptions(query)}`.trim())
    if (this.#stalledVerbs.has(verb)) {
      await new Promise((_, reject) => signal.addEventListener('abort', () => reject(abortedError(verb))))
    }
    const rejection = this.#pendingRejections.find((candidate) => candidate.verb === verb)
    if (rejection === undefined) return
    this.#pendingRejections.splice(this.#pendingRejections.indexOf(rejection), 1)
    throw rejection.error
  }
}

function statusError(verb: 'list' | 'watch', status: Status): WatchError {
  return errorOfStatus(status, verb, `${verb} of the script`)
}

function abortedError(step: 'list' | 'watch'): WatchError {
  return new WatchError({ code: 'INF_CONNECT', step, message: 'aborted' })
}

function printOptions(options: object): string {
  const entries = Object.entries(options).filter(([, value]) => value !== undefined)
  return entries.map(([name, value]) => `${name}=${value}`).join('&')
}
