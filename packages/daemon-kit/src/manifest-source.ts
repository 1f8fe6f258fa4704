// Implements the deprecated `manifestCluster`: a read-only substitute for an API server connection, backed by a
// directory of manifests. Informers list and watch it, and receive file edits as events.

import {
  type Cluster,
  type ListOptions,
  type Resource,
  type ResourceSource,
  type Scope,
  WatchError,
  type WatchOptions,
} from '@kubewire/informer'
import { type KubeObject, type Problem, parseSelector } from '@kubewire/kube-model'
import { decodeText, isManifestName } from '@kubewire/kube-model/manifest'
import { Subject } from 'rxjs'
import { emptyManifestDirectory, readManifestDirectory } from './manifest-directory.ts'
import { fieldSelectorTerm, scopeFilter } from './manifest-scope.ts'
import { cancellable, type DirectoryState, watchEvents } from './manifest-watch.ts'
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
