// Keeps the Kubernetes objects that `kubewire ui` serves to the browser, as one `ClusterDocument`. Files are read again
// when they change, and a cluster whenever the page loads. If a read fails, the last good document is kept, with the
// error added. Each read, even a failed one, increments the document's `generation`.

import { type Observable, Subject, Subscription } from 'rxjs'
import type { ClusterDocument } from '../cluster-document.ts'

/** The input that the UI server serves. */
export interface UiSource {
  read(): Promise<ClusterDocument>
  /**
   * Resolves with the current `generation`: at once if it exceeds `afterGeneration`, or else on a read, `close` or
   * timeout.
   */
  waitForChange(afterGeneration: number, waitMs: number): Promise<number>
  close(): void
}

/** How to read the input, and when to read it again. */
export interface UiSourceOptions {
  /** Reads the input. The message of a rejection is shown to the user. */
  readonly read: () => Promise<Omit<ClusterDocument, 'generation'>>
  /** Emits whenever the input has changed. It need not emit for the initial state. */
  readonly changes: Observable<unknown>
  /** Whether every `UiSource.read()` but the first reads the input again, for input that does not report changes. */
  readonly rereadsOnEveryRequest: boolean
}

/** Reads the input once and returns the source. Rejects if that first read fails. */
export async function createUiSource({
  read: readInput,
  changes,
  rereadsOnEveryRequest,
}: UiSourceOptions): Promise<UiSource> {
  let document: ClusterDocument = { ...(await readInput()), generation: 1 }
  let reading: Promise<void> | undefined
  let isStale = false
  // The first `UiSource.read()` can use the document that was read above.
  let isFirstRead = true
  const newGenerations = new Subject<number>()
  const readAgain = async (): Promise<void> => {
    const generation = document.generation + 1
    try {
      document = { ...(await readInput()), generation }
    } catch (error) {
      document = { ...document, generation, failure: error instanceof Error ? error.message : String(error) }
    }
    newGenerations.next(generation)
  }
  // Any number of changes during a read cause exactly one more read.
  const readWhileStale = async (): Promise<void> => {
    while (isStale) {
      isStale = false
      await readAgain()
    }
    reading = undefined
  }
  const requestReread = async (): Promise<void> => {
    isStale = true
    reading ??= readWhileStale()
    await reading
  }
  const subscription: Subscription = changes.subscribe(() => void requestReread())
  return {
    read: async () => {
      if (rereadsOnEveryRequest && !isFirstRead) await requestReread()
      isFirstRead = false
      return document
    },
    waitForChange: (afterGeneration, waitMs) => {
      if (document.generation > afterGeneration) return Promise.resolve(document.generation)
      return new Promise((resolve) => {
        const end = (): void => {
          clearTimeout(timer)
          waiting.unsubscribe()
          resolve(document.generation)
        }
        const timer = setTimeout(end, waitMs)
        const waiting = new Subscription()
        waiting.add(newGenerations.subscribe({ next: end, complete: end }))
      })
    },
    close: () => {
      subscription.unsubscribe()
      newGenerations.complete()
    },
  }
}
