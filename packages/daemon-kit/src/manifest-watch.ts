// Serves a Kubernetes watch from the recent changes to a directory of manifests.

import type { WatchFrame, WatchOptions } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'
import type { Subject } from 'rxjs'
import type { ManifestChange, ManifestDirectory } from './manifest-directory.ts'

/** The state that all watches of one directory read. Each scan of the directory updates it. */
export interface DirectoryState {
  directory: ManifestDirectory
  /** The most recent changes, oldest first. */
  history: readonly ManifestChange[]
  /** Emits after each scan, and completes when the cluster is closed. */
  readonly changed: Subject<void>
}

// Makes a generator cancellable. A generator's own `return` cannot interrupt a pending `await`, so this wrapper first
// aborts the signal that the generator waits on.
export function cancellable<T>(
  signal: AbortSignal,
  generate: (end: AbortSignal) => AsyncGenerator<T, void, undefined>,
): AsyncIterable<T> {
  return {
    [Symbol.asyncIterator]: () => {
      const ended = new AbortController()
      const generator = generate(AbortSignal.any([signal, ended.signal]))
      return {
        next: () => generator.next(),
        return: () => {
          ended.abort()
          return generator.return()
        },
      }
    },
  }
}

/**
 * Yields the events of one watch until it times out, is aborted or needs a change that is no longer in the history, or
 * until the cluster is closed.
 *
 * @param select - Returns an object as the watch delivers it, or `undefined` if it is outside the watch.
 * @param currentObjects - Returns all objects of the watch that exist now.
 */
export async function* watchEvents<T extends KubeObject>(
  state: DirectoryState,
  select: (object: KubeObject | undefined) => T | undefined,
  currentObjects: () => readonly T[],
  options: WatchOptions,
  signal: AbortSignal,
): AsyncGenerator<WatchFrame<T>, void, undefined> {
  // The version up to which the consumer has seen all changes.
  let seenVersion = Number(options.resourceVersion ?? state.directory.version)
  if (options.sendInitialEvents === true) {
    seenVersion = state.directory.version
    for (const object of currentObjects()) yield { type: 'ADDED', object }
    yield { type: 'BOOKMARK', resourceVersion: String(seenVersion), isInitialEventsEnd: true }
  }
  const untilMs = Date.now() + (options.timeoutSeconds ?? 300) * 1000
  while (!signal.aborted && Date.now() < untilMs) {
    // Versions are consecutive, so the history must reach back to the one after `seenVersion`.
    const oldestKept = state.history[0]?.version ?? state.directory.version + 1
    const isHistoryIncomplete = seenVersion < state.directory.version && seenVersion + 1 < oldestKept
    if (isHistoryIncomplete) {
      yield { type: 'ERROR', status: { code: 410, reason: 'Expired', message: 'too old resource version' } }
      return
    }
    for (const change of state.history.filter((entry) => entry.version > seenVersion)) {
      seenVersion = change.version
      const event = eventOf(select(change.before), select(change.after), seenVersion)
      if (event !== undefined) yield event
    }
    // If more changes arrived while the consumer was reading, send them without waiting.
    if (state.directory.version > seenVersion) continue
    const hasChanged = await nextChange(state.changed, signal, untilMs - Date.now())
    if (!hasChanged) return
  }
}

/** Converts a change to a watch event. `before` and `after` are undefined if the object is absent or not selected. */
function eventOf<T>(before: T | undefined, after: T | undefined, version: number): WatchFrame<T> | undefined {
  if (after !== undefined) return { type: before === undefined ? 'ADDED' : 'MODIFIED', object: after }
  if (before === undefined) return undefined
  const object = before as T & KubeObject
  return { type: 'DELETED', object: { ...object, metadata: { ...object.metadata, resourceVersion: String(version) } } }
}

/** Resolves with true on the next change, and with false on timeout, on abort or when the cluster is closed. */
function nextChange(changed: Subject<void>, signal: AbortSignal, timeoutMs: number): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false)
  return new Promise((resolve) => {
    const end = (isChanged: boolean): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
      subscription.unsubscribe()
      resolve(isChanged)
    }
    const abort = (): void => end(false)
    const timer = setTimeout(() => end(false), Math.max(timeoutMs, 0))
    signal.addEventListener('abort', abort)
    const subscription = changed.subscribe({ next: () => end(true), complete: () => end(false) })
  })
}
