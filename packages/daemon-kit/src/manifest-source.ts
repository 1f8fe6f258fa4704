// Implements the deprecated `manifestCluster`: a read-only substitute for an API server connection, backed by a
// directory of manifests. Informers list and watch it, and receive file edits as events. Objects are matched to a
// resource by kind and API group; the version is ignored except in the core group.

import {
  type Cluster,
  type ListOptions,
  type Resource,
  type ResourceSource,
  type Scope,
  WatchError,
  type WatchFrame,
  type WatchOptions,
} from '@kubewire/informer'
import { type KubeObject, matchesSelector, type Problem, parseSelector, type Selector } from '@kubewire/kube-model'
import { decodeText, isManifestName } from '@kubewire/kube-model/manifest'
import { Subject } from 'rxjs'
import { emptyManifestDirectory, type ManifestChange, readManifestDirectory } from './manifest-directory.ts'
import { type WatchFileOptions, watchDirectory } from './watch-file.ts'

/** Options of `manifestCluster`. */
export interface ManifestClusterOptions extends WatchFileOptions {
  /** Called with all problems, such as syntax errors and duplicates, after the first scan and whenever they change. */
  readonly onProblems?: (problems: readonly Problem[]) => void
}

/**
 * Reads every `*.yaml`, `*.yml` and `*.json` file below `directory` and watches for changes. Resolves after the first
 * scan, so the first list is complete.
 *
 * @deprecated Since 0.3.0. Use `followManifests` of `@kubewire/mini-apiserver`, which also validates and takes writes.
 */
export async function manifestCluster(directory: string, options: ManifestClusterOptions = {}): Promise<Cluster> {
  const state: DirectoryState = { directory: emptyManifestDirectory, history: [], changed: new Subject() }
  let reportedProblems = ''
  let resolveFirstScan: () => void = () => {}
  const firstScan = new Promise<void>((resolve) => {
    resolveFirstScan = resolve
  })
  const subscription = watchDirectory(directory, { ...options, match: isManifestName }).subscribe((files) => {
    const texts = new Map([...files].map(([name, bytes]) => [name, decodeText(bytes)]))
    const scan = readManifestDirectory(state.directory, texts)
    state.directory = scan.directory
    state.history = [...state.history, ...scan.changes].slice(-historySize)
    const problems = JSON.stringify(scan.directory.problems)
    if (problems !== reportedProblems) options.onProblems?.(scan.directory.problems)
    reportedProblems = problems
    resolveFirstScan()
    state.changed.next()
  })
  await firstScan
  return {
    source: (resource, scope) => manifestSource(state, resource, scope ?? {}),
    request: ({ method, path }) =>
      Promise.reject(
        new WatchError({
          code: 'INF_SERVER',
          step: 'request',
          message: `${method} ${path}: a manifest directory is read-only`,
          status: { code: 405, reason: 'MethodNotAllowed' },
        }),
      ),
    close: async () => {
      subscription.unsubscribe()
      state.changed.complete()
    },
  }
}

// The number of changes kept. A watch that needs an older change gets a 410 error, and the informer relists.
const historySize = 2000

interface DirectoryState {
  directory: typeof emptyManifestDirectory
  history: readonly ManifestChange[]
  readonly changed: Subject<void>
}

/** Matches one term of a field selector: `a.b.c=x`, `a.b.c==x` or `a.b.c!=x`. */
const fieldSelectorTerm = /^([^=!]+)(==|=|!=)(.*)$/

function manifestSource<T extends KubeObject>(
  state: DirectoryState,
  resource: Resource<T>,
  scope: Scope,
): ResourceSource<T> {
  const labels = parseSelector(scope.labelSelector ?? '')
  if (labels === undefined) return rejectingSource(`invalid label selector ${JSON.stringify(scope.labelSelector)}`)
  const fields = (scope.fieldSelector ?? '').split(',').filter((part) => part !== '')
  if (!fields.every((field) => fieldSelectorTerm.test(field))) {
    return rejectingSource(`invalid field selector ${JSON.stringify(scope.fieldSelector)}`)
  }
  const matches = scopeFilter(resource, scope, labels, fields)
  // Returns the object after the resource's optional `transform` function. Returns `undefined` if the object is absent,
  // is outside the resource or scope, or is dropped by `transform`.
  const select = (object: KubeObject | undefined): T | undefined => {
    if (object === undefined || !matches(object)) return undefined
    const transform = resource.transform as ((raw: KubeObject) => T | undefined) | undefined
    return transform === undefined ? (object as T) : transform(object)
  }
  const currentObjects = (): T[] =>
    [...state.directory.objects.values()].map(select).filter((object) => object !== undefined)
  return {
    list: async (_options: ListOptions) => ({
      items: currentObjects(),
      resourceVersion: String(state.directory.version),
    }),
    watch: async (options: WatchOptions, signal) =>
      cancellable(signal, (end) => watchEvents(state, select, currentObjects, options, end)),
  }
}

/** Returns a source that fails every list and watch with 400, as an API server does for an invalid selector. */
function rejectingSource<T extends KubeObject>(message: string): ResourceSource<T> {
  const status = { code: 400, reason: 'BadRequest', message }
  const reject = (step: 'list' | 'watch'): Promise<never> =>
    Promise.reject(new WatchError({ code: 'INF_SERVER', step, message: `${step}: 400 ${message}`, status }))
  return { list: () => reject('list'), watch: () => reject('watch') }
}

// Makes a generator cancellable. A generator's own `return` cannot interrupt a pending `await`, so this wrapper first
// aborts the signal that the generator waits on.
function cancellable<T>(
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
 * @param current - Returns all objects of the watch that exist now.
 */
async function* watchEvents<T extends KubeObject>(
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

/** Returns a test for whether an object belongs to the resource and matches the scope's namespace and selectors. */
function scopeFilter<T extends KubeObject>(
  resource: Resource<T>,
  scope: Scope,
  labels: Selector,
  fields: readonly string[],
): (object: KubeObject) => boolean {
  // The core group has no prefix: its `apiVersion` is just the version.
  const apiVersionPrefix = resource.group === '' ? resource.version : `${resource.group}/`
  return (object) =>
    object.kind === resource.kind &&
    (object.apiVersion ?? '').startsWith(apiVersionPrefix) &&
    (scope.namespace === undefined || object.metadata?.namespace === scope.namespace) &&
    matchesSelector(labels, object.metadata?.labels) &&
    fields.every((field) => matchesField(field, object))
}

/** Evaluates one `fieldSelectorTerm`. Any path to a string or a number is supported. */
function matchesField(field: string, object: KubeObject): boolean {
  const [, path = '', operator, expectedValue] = fieldSelectorTerm.exec(field) ?? []
  let fieldValue: unknown = object
  for (const key of path.split('.')) fieldValue = (fieldValue as { [key: string]: unknown } | undefined)?.[key]
  const isEqual = String(fieldValue ?? '') === expectedValue
  return operator === '!=' ? !isEqual : isEqual
}
