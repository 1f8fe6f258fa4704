// Keeps the Kubernetes objects that `kubewire ui` serves to the browser, as one `ClusterDocument`. Files are read again
// when they change, and a cluster whenever a page loads. If a read fails, the document gets the error. Each read, even a
// failed one, increments the document's `generation`.

import type { Input } from '@kubewire/analysis'
import type { Observable } from 'rxjs'
import type { ClusterDocument } from '../cluster-document.ts'

/** The result of one read. The browser asks for the positions of fields, because a list of all would be large. */
export interface ReadDocument {
  readonly document: Omit<ClusterDocument, 'generation'>
  readonly positionOf?: Input['positionOf'] | undefined
}

/** The input that the UI server serves. */
export interface UiSource {
  current(): ReadDocument & { readonly document: ClusterDocument }
  /** Resolves when the input is recent enough for a page that is loading. */
  refresh(): Promise<void>
  close(): void
}

/** How to read the input, and when to read it again. */
export interface UiSourceOptions {
  /** Reads the input. The message of a rejection is shown to the user. */
  readonly read: () => Promise<ReadDocument>
  /** Emits whenever the input has changed. It need not emit for the initial state. */
  readonly changes: Observable<unknown>
  /** Whether every `refresh` but the first reads the input again, for input that does not report changes. */
  readonly rereadsOnRefresh: boolean
}

/** Reads the input once and returns the source. Rejects if that first read fails. */
export async function createUiSource({ read, changes, rereadsOnRefresh }: UiSourceOptions): Promise<UiSource> {
  let latest = await read()
  let generation = 1
  let reading: Promise<void> | undefined
  let isStale = false
  // The first page can use the document that was read above.
  let isFirstRefresh = true
  const readAgain = async (): Promise<void> => {
    try {
      latest = await read()
    } catch (error) {
      latest = { document: { ...latest.document, failure: error instanceof Error ? error.message : String(error) } }
    }
    generation += 1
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
  const subscription = changes.subscribe(() => void requestReread())
  return {
    current: () => ({ ...latest, document: { ...latest.document, generation } }),
    refresh: async () => {
      if (rereadsOnRefresh && !isFirstRefresh) await requestReread()
      isFirstRefresh = false
    },
    close: () => subscription.unsubscribe(),
  }
}
